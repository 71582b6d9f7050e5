//! A hardened library leaves its host's descriptors, log files and secrets alone, and costs private objects no instruction that is always on.

use crate::check::sandbox::Sandbox;

const SHELF: &str = "static int shelf[64], top;
void push(int value) { shelf[top & 63] = value; top++; }
int pop(void) { top--; return shelf[top & 63]; }";
const SHELF_TEST: &str = "void push(int); int pop(void); int main(void) { push(1); push(2); return pop() != 2; }";

/// Hardens a library into `hard` by its test, and builds a host that is not linked with it. Returns what `harden` says.
fn hardened(library: &str, test: &str, host: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new();
    for (name, text) in [("lib.c", library), ("test.c", test), ("host.c", host)] {
        sandbox.write(name, text);
    }
    let build = "mkdir build hard && atomfix cc -g -O2 -fPIC -shared lib.c -o build/libpart.so &&
        atomfix cc -g -O2 -pthread test.c -o build/test -Lbuild -lpart -Wl,-rpath,$PWD/build && cc -D_GNU_SOURCE -pthread host.c -o host &&
        atomfix profile --project build --seed 1 -- build/test";
    sandbox.shell(build).has(0, &[]);
    let said = sandbox.shell("atomfix harden build/libpart.so -o hard/libpart.so").has(0, &[]).out;
    (sandbox, said)
}

#[test]
fn a_closed_library_gives_back_the_descriptor_of_its_log() {
    let host = r#"#include <dlfcn.h>
        #include <fcntl.h>
        int main(void) {
            void *library = dlopen("hard/libpart.so", RTLD_NOW);
            return fcntl(200, F_GETFD) < 0 || dlclose(library) || fcntl(200, F_GETFD) >= 0;
        }"#;
    hardened(SHELF, SHELF_TEST, host).0.shell("ATOMFIX_OPTIONS=log=log ./host").good();
}

#[test]
fn a_line_goes_to_the_new_file_after_the_log_was_rotated() {
    let host = r#"#include <dlfcn.h>
        #include <stdlib.h>
        int main(int count, char **words) { return !dlopen("hard/libpart.so", RTLD_NOW) || system(words[1]); }"#;
    let (sandbox, _) = hardened(SHELF, SHELF_TEST, host);
    for (rotation, file) in [("mv log old; : >log", "log"), ("rm log", "log"), ("mv log old", "old")] {
        sandbox
            .shell(&format!("rm -f log old; ATOMFIX_OPTIONS=stats=1:log=log ./host '{rotation}'; cat {file}"))
            .has(0, &["1 lock, 0 events"]);
    }
}

#[test]
fn a_wiped_secret_is_in_no_copy_of_its_buffer() {
    let library = r#"#include <stdio.h>
        #include <string.h>
        static char salted[128];
        int check(const char *password, const char *stored) { snprintf(salted, sizeof salted, "salt$%s", password); return !strcmp(salted, stored); }
        void wipe(void) { memset(salted, 0, sizeof salted); }"#;
    let test = r#"int check(const char *, const char *); void wipe(void);
        int main(void) { int is_wrong = !check("a", "salt$a") || check("b", "salt$a"); wipe(); return is_wrong; }"#;
    let host = r#"#include <dlfcn.h>
        #include <link.h>
        #include <pthread.h>
        #include <string.h>
        static void *log_in(void *library) { return ((int (*)(char *, char *))dlsym(library, "check"))("hunter2", ""), library; }
        static int has_it(struct dl_phdr_info *file, size_t size, void *unused) {
            for (const ElfW(Phdr) *one = file->dlpi_phdr; one < file->dlpi_phdr + file->dlpi_phnum; one++)
                if (one->p_type == PT_LOAD && one->p_flags & PF_W && memmem((char *)file->dlpi_addr + one->p_vaddr, one->p_memsz, "salt$hunter2", 12)) return 1;
            return 0;
        }
        int main(void) {
            void *library = dlopen("hard/libpart.so", RTLD_NOW);
            pthread_t thread;
            pthread_create(&thread, 0, log_in, library), pthread_join(thread, 0);
            ((void (*)(void))dlsym(library, "wipe"))();
            return dl_iterate_phdr(has_it, 0);
        }"#;
    let (sandbox, _) = hardened(library, test, host);
    sandbox.shell("grep -q 'mechanism = \"copies\"' build/libpart.so.atomfix/plan.toml && ./host").good();
}

#[test]
fn a_guess_that_threads_share_an_object_can_pause() {
    let library = "struct generator { unsigned long state; };
        unsigned next(struct generator *own) { own->state = own->state * 6364136223846793005 + 1; return own->state >> 33; }";
    let test = "unsigned next(unsigned long *); int main(void) { static unsigned long own = 1; unsigned first = next(&own); return next(&own) == first; }";
    let (_, said) = hardened(library, test, "int main(void) {}");
    assert!(said.contains("1 precaution,") && !said.contains("always on"), "{said}");
}

#[test]
fn a_library_loads_with_a_glibc_that_lacks_the_newer_functions_of_the_runtime() {
    let (sandbox, _) = hardened(SHELF, SHELF_TEST, "int main(void) {}");
    let imports = sandbox.shell("nm -D --undefined-only hard/libpart.so").has(0, &["v __libc_single_threaded"]).out;
    assert!(!imports.contains("stat@"), "{imports}");
}
