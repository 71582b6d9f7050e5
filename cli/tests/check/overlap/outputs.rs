//! Results that calls hand over through their parameters.

use super::{HARDEN, OVERLAP, PROFILE, written};

const LOCKED: &str = "static pthread_mutex_t m;\n#define LOCKED(work) (pthread_mutex_lock(&m), work, pthread_mutex_unlock(&m))";

#[test]
fn a_new_address_the_time_and_an_output_that_one_order_leaves_alone_are_no_difference() {
    let library = format!(
        "#include <time.h>\n{LOCKED}\nstatic int left = 1, calls;
void take(void **block, long *when, long *item) {{ struct timespec now; LOCKED(calls++), clock_gettime(CLOCK_MONOTONIC, &now);
  *block = malloc(8), *when = now.tv_nsec, LOCKED(left ? *item = left-- : 0); }}"
    );
    let test = "void take(void **, long *, long *); int main(void) { void *block; long when, item; take(&block, &when, &item); }";
    written(&library, test).shell(OVERLAP).has(0, &["1 pair overlapped"]);
}

mod whole {
    use super::*;

    #[test]
    fn two_calls_must_not_take_the_same_item() {
        let items = "static long items[] = {1, 2, 3}; static volatile int first;";
        for read in ["*out = items[first]", "*out = (long)(items + first)", "memcpy(out, items + first, 8)"] {
            let library = format!("{LOCKED}\n{items} void pop(long *out) {{ LOCKED({read}), LOCKED(first++); }}");
            let sandbox = written(&library, "void pop(long *); int main(void) { long item; pop(&item); }");
            sandbox.shell(&format!("{PROFILE}; {HARDEN}")).has(0, &["  repair: output", "beside pop (", "by keeping the program's mutex"]);
        }
    }

    #[test]
    fn two_calls_may_both_miss_a_cache_though_a_mock_counts_them() {
        let library = format!(
            "{LOCKED}\nstatic int kept; int get(int (*fetch)(void)) {{ int n; LOCKED(n = kept); if (!n) n = fetch(), LOCKED(kept = n); return n; }}"
        );
        let test = "int get(int (*)(void)); static int fetched; static int fetch(void) { return fetched++, 7; }
int main(void) { get(fetch); if (fetched != 1) abort(); get(fetch); }";
        written(&library, test).shell(OVERLAP).has(0, &["overlapped", "0 distinct bugs"]);
    }
}
