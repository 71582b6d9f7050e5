//! Tests of `config`.

use super::*;

#[test]
fn names_read_back_and_loops_need_acquisitions() {
    for one in Optimization::ALL {
        assert_eq!(one.to_string().parse(), Ok(one));
        assert!(Optimizations::default().has(one));
        assert!(!Optimizations::default().without([one]).has(one));
    }
    assert!("unroll".parse::<Optimization>().is_err());
    assert!(!Optimizations::default().without([Optimization::Acquisitions]).has(Optimization::Loops));
    assert!(Optimizations::default().without([Optimization::Loops]).has(Optimization::Acquisitions));
}
