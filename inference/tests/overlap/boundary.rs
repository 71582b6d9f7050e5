//! Which code is the test, and which is under test.

use inference::overlap::boundary::{Boundary, Objects};
use model::program::{Call, Callee, NodeKind};

use crate::support::{key_of, parse, site};

/// Whether the one call that enters the library `lib.c` is that of the test's case, given its module and its file.
fn is_found(main: &str, [module, file]: [&str; 2], objects: Objects) -> bool {
    let text = format!("fn main\n1: {main} -> 2\n2: return\nfn case\n1: call work -> 2\n2: return\nfn work\n1: write x -> 2\n2: return");
    let (mut program, runner) = (parse(&text).program, if objects.has_archive { "runner.c" } else { module });
    for (function, [module, file]) in program.functions.iter_mut().zip([[runner; 2], [module, file], ["lib.c"; 2]]) {
        module.clone_into(&mut function.module);
        function.nodes.iter_mut().flat_map(|node| &mut node.source.0).for_each(|position| file.clone_into(&mut position.file));
    }
    program.functions[1].local = !file.ends_with(".template");
    let name = program.functions[1].call_name();
    if let NodeKind::Call(Call { callee: Callee::Direct(own), .. }) = &mut program.functions[0].nodes[1].kind {
        *own = name;
    }
    let objects =
        Objects { modules: [runner, module].map(str::to_owned).into(), functions: ["main", "case"].map(key_of).into(), ..objects };
    Boundary::of(&program, &objects).calls.into_iter().filter(|(_, callee)| callee.is_some()).eq([(site("case", 1), Some(2))])
}

fn shared() -> Objects {
    Objects { has_shared_library: true, ..Objects::default() }
}

#[test]
fn a_test_is_told_from_its_library_whatever_its_files_are_called() {
    assert!(is_found("call case", ["lib.c", "lib.c"], shared()));
    assert!(is_found("call case", ["test.c", "cases/all.template"], shared()));
}

#[test]
fn a_source_that_the_runner_includes_is_part_of_the_test() {
    assert!(is_found("call case", ["test.c", "cases/all.c"], shared()));
    assert!(!is_found("call case", ["test.c", "include/all.h"], shared()));
}

#[test]
fn a_unity_build_includes_cases_that_have_another_extension() {
    assert!(is_found("call case", ["unity.cxx", "cases/all.cc"], shared()));
}

#[test]
fn a_case_that_a_runner_lists_in_a_table_calls_a_static_library() {
    assert!(is_found("icall case", ["cases/test.c"; 2], Objects { has_archive: true, ..Objects::default() }));
}
