//! Where a lock may take the program's mutex: only where the code shows that its memory can be read.

use model::address::Address;
use model::ids::{LockId, NodeId};
use model::pair::Rw;
use model::plan::{Key, Lock, LockedAccess, PLAN_SCHEMA, Plan};
use model::program::{Node, NodeKind};

use super::support::bitcode_of;

const HEAD: &str = "#include <pthread.h>
#define LOCK pthread_mutex_lock
struct item { long count; pthread_mutex_t *pointed, own; struct item *next; _Atomic int done; };
struct other { long count; };
void unknown(void *);
int flag;
";

/// Whether the first access or call behind `AT` in `f` can take the mutex at an address.
fn takes(address: &Address, code: &str) -> bool {
    let bitcode = bitcode_of(&format!("{HEAD}{}", code.replace("AT ", "\n#line 100\n")), "t.c", &[]);
    let module = passes::extract::extract(&bitcode).expect("a module");
    let function = module.functions.iter().find(|function| function.name == "f").expect("the function");
    let is_meant =
        |node: &Node| node.source.0.iter().any(|at| at.line == 100) && matches!(node.kind, NodeKind::Access(_) | NodeKind::Call(_));
    let (node, _) = (0..).map(NodeId::new).zip(&function.nodes).find(|(_, node)| is_meant(node)).expect("a marked node");
    let (id, mut plan) = (LockId::new(0), Plan::default());
    plan.schema = PLAN_SCHEMA;
    plan.locks.push(Lock { accesses: vec![LockedAccess { function: function.key, node, rw: Rw::Write }], ..Lock::empty(id, Key::Mutex) });
    plan.locks[id.index()].address = Some(address.clone());
    passes::transform(&bitcode, &passes::Transform { plan: Some(&plan), hooks: None, own: &std::collections::BTreeSet::new() })
        .inspect_err(|error| assert!(error.to_string().contains("reaches no mutex"), "{error}"))
        .is_ok()
}

fn field(offset: u64) -> Address {
    Address::Field { record: "item".to_owned(), offset }
}

#[test]
fn a_mutex_behind_a_pointer_is_taken_only_if_the_next_call_uses_it() {
    let address = Address::Behind { offset: 0, pointer: Box::new(field(8)) };
    let wrappers = "static void enter(pthread_mutex_t *m) { if (m) LOCK(m); } static void maybe(pthread_mutex_t *m) { if (flag) LOCK(m); }";
    for (body, is_taken) in [
        ("{ AT x->count = 1; LOCK(x->pointed); }", true),
        ("{ AT x->count = 1; enter(x->pointed); }", true),
        ("{ AT x->count = 1; }", false),
        ("{ AT x->count = 1; maybe(x->pointed); }", false),
        ("{ AT x->count = 1; unknown(x->pointed); }", false),
        ("{ AT x->count = 1; if (flag) LOCK(x->pointed); }", false),
        ("{ pthread_mutex_unlock(x->pointed); AT x->count = 1; }", false),
    ] {
        assert_eq!(takes(&address, &format!("{wrappers} void f(struct item *x) {body}")), is_taken, "{body}");
    }
}

#[test]
fn the_mutex_of_an_argument_is_taken_only_if_the_callee_always_uses_that_object() {
    for (body, is_taken) in [
        ("unknown(0); x->count++;", true),
        ("if (!x) return; x->count++;", true),
        ("if (x == (void *)-1) return; x->count++;", false),
        ("if (flag) x->count++; else ((struct other *)x)->count++;", false),
    ] {
        let code = format!("static void g(struct item *x) {{ {body} }} void f(void *x) {{ AT g(x); }}");
        assert_eq!(takes(&field(16), &code), is_taken, "{body}");
    }
}

#[test]
fn an_object_may_be_gone_after_an_atomic_store() {
    for (between, is_taken) in [("", true), ("x->done = 1;", false)] {
        let code = format!("void f(struct item *x) {{ struct other *o = (void *)x->next; {between} ; AT o->count = 1; }}");
        assert_eq!(takes(&field(16), &code), is_taken, "{between}");
    }
}
