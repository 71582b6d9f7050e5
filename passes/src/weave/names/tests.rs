//! Tests of names.

use super::*;

#[test]
fn functions_are_named_as_in_the_source() {
    for (symbol, plain, parameters) in [
        ("f", "f", ""),
        ("_ZNSt6vectorIiSaIiEE9push_backERKi", "std::vector::push_back", "(int const&)"),
        ("_ZN12_GLOBAL__N_15Queue3putEPFviE", "Queue::put", "(void (*)(int))"),
        ("_ZNK1A4nameB5cxx11Ev", "A::name", "() const"),
        ("_ZN2ns3maxIjEERKT_S3_", "ns::max", "(unsigned int const&)"),
        ("_ZN1AlsEi", "A::operator<<", "(int)"),
        ("_ZN1AlsIiEEvT_", "A::operator<<", "(int)"),
        ("_ZN1AIiEptEv", "A::operator->", "()"),
        ("_ZN1AclEv", "A::operator()", "()"),
        ("_Znwm", "operator new", "(unsigned long)"),
    ] {
        let names = Names::of(symbol);
        assert_eq!((&*names.plain, &*names.parameters), (plain, parameters), "{symbol}");
    }
}
