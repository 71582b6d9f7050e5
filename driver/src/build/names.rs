//! What the source calls a function.

use crate::base::wording::readable;

pub(crate) fn source_name(symbol: &str) -> String {
    let options = cpp_demangle::DemangleOptions::new().no_params().no_return_type();
    let demangled = cpp_demangle::Symbol::new(symbol).ok().filter(|_| symbol.starts_with("_Z"));
    demangled.and_then(|symbol| symbol.demangle_with_options(&options).ok()).unwrap_or_else(|| symbol.to_owned())
}

/// The name in the source without the arguments of templates.
pub(crate) fn plain_name(symbol: &str) -> String {
    // The angle brackets of an operator's own name enclose nothing.
    let name = readable(&source_name(symbol));
    let operator = ["operator<", "operator>", "operator->"].iter().filter_map(|word| name.rfind(word)).max().unwrap_or(name.len());
    outline::without_arguments(&name[..operator]) + name[operator..].split(' ').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    #[test]
    fn instances_of_a_template_with_a_constraint_have_one_name() {
        for element in ["i", "l"] {
            let symbol = format!("_ZN3BagI{element}E4takeIiTnNSt9enable_ifIXntsr3std7is_sameIT_cEE5valueEiE4typeELi0EEEvv");
            assert_eq!(super::plain_name(&symbol), "Bag::take");
        }
    }
}
