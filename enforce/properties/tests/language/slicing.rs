//! Parametric instances against the definition of a trace slice.

use fastrand::Rng;
use monitors::binding::Binding;
use monitors::instances::{Instance, Instances};
use monitors::machine::State;
use monitors::monitor::Event;
use monitors::rewriting::Text;
use monitors::specification::Mode;

use crate::support::compile;

/// The parameters that each event binds.
const BINDS: [&[usize]; 5] = [&[0, 1], &[0], &[1, 2], &[2], &[]];

/// Its only rule never applies, so the state of an instance is its slice.
fn property(creation: &[usize]) -> String {
    let declaration = |(event, binds): (usize, &&[usize])| {
        let arguments: String = binds.iter().map(|parameter| format!(", p{parameter}")).collect();
        format!("{} event e{event} before call \"f\" args(_{arguments});", if creation.contains(&event) { "creation" } else { "" })
    };
    format!("property P(p0, p1, p2) {{ {} srs {{ x x -> x }} }}", BINDS.iter().enumerate().map(declaration).collect::<String>())
}

/// The instances that see the last event, with their slices. An instance exists if its slice binds all its parameters.
fn slices(trace: &[(usize, Binding)], creation: &[usize]) -> Vec<(Binding, Vec<usize>)> {
    let all = (0..27).map(|n| [n % 3, n / 3 % 3, n / 9].into_iter().enumerate().filter(|(_, value)| *value > 0).collect::<Binding>());
    let slice = |whole: Binding| {
        let sees = |(_, part): &&(usize, Binding)| part.iter().all(|value| whole.iter().any(|own| own == value));
        let slice: Vec<_> = trace.iter().filter(sees).skip_while(|(event, _)| !creation.contains(event)).collect();
        let exists = slice.iter().flat_map(|(_, part)| part.iter()).collect::<Binding>() == whole;
        (exists && slice.last().copied() == trace.last()).then(|| (whole, slice.iter().map(|(event, _)| *event).collect()))
    };
    let mut found: Vec<_> = all.filter_map(slice).collect();
    found.sort();
    found
}

#[test]
fn each_instance_sees_its_slice_from_its_first_creation_event() {
    let mut random = Rng::with_seed(1);
    for creation in [&[0][..], &[1, 3], &[0, 2], &[0, 1, 2, 3, 4]].repeat(50) {
        let compiled = compile(&property(creation), Mode::Report).expect("a property");
        let (mut instances, mut trace) = (Instances::new(&compiled.specification.properties[0]), Vec::new());
        for _ in 0..16 {
            let event = random.usize(..BINDS.len());
            let binding = BINDS[event].iter().map(|&parameter| (parameter, random.u64(1..=2))).collect();
            trace.push((event, binding));
            let mut seen = Vec::new();
            for change in instances.trial(Event(event), binding) {
                let Some(Instance::Running(State::Rewriting(Text::Symbols(slice)))) = &change.to else { panic!("an instance ended") };
                seen.push((change.binding, slice.clone()));
                instances.set(change.binding, change.to);
            }
            assert_eq!(seen, slices(&trace, creation), "{trace:?}");
        }
    }
}
