# `make demo` shows what atomfix does; `make test` runs the checks of CI. Both install what they need (as root; otherwise they
# print the command). `install`, `dist` and `deb` need only a toolchain (docs/install.md).
# The `bench` targets reproduce the published numbers, except those that are marked as by hand.

RELEASE = $${CARGO_TARGET_DIR:-target}/release
# Always the whole workspace with one profile: another selection changes the features of dependencies, and builds them again.
# One test more than there are cores, since many wait for their child processes.
NEXTEST = cargo nextest run --cargo-profile verify --workspace --test-threads $$(($$(nproc) + 1))
LOOM = cargo test --profile verify -p atomfix-rt-lock --features loom --test protocol --
LONG_LOOM = a_parked_waiter_is_always_woken

.PHONY: all setup build demo test test-quick test-long test-dist test-lock-memory bench bench-real bench-repair bench-search bench-soak bench-suites bench-planted bench-stress bench-shipped bench-shipped-real bench-packages bench-servers bench-whole bench-judge bench-libraries bench-api bench-rust bench-sct products install dist deb fuzz
all: build

setup:
	@scripts/setup.sh

build: setup
	cargo build --release -p atomfix -p atomfix-benchmarks

# The demo builds what each part needs, when it comes to that part.
demo: setup
	@scripts/demo.sh "$(RELEASE)" --build

test: setup
	@scripts/setup.sh --tests
	cargo fmt --all --check
	cargo fmt --manifest-path fuzz/Cargo.toml --check
	shellcheck .ci/run scripts/*.sh packaging/*.sh fuzz/*.sh benchmarks/clients/servers/*.sh
	flake8 --max-line-length 140 driver/src benchmarks/libraries cli/tests/prebuilt cli/tests/servers
	mypy --strict --cache-dir target/tmp/mypy driver/src/build/support/*.py
	cargo clippy --profile verify --workspace --all-targets -- -D warnings
	cargo clippy --manifest-path fuzz/Cargo.toml --no-default-features -- -D warnings
	$(NEXTEST)
	cargo test --profile verify --workspace --doc
	$(LOOM) --skip $(LONG_LOOM)

# For the edit loop: the tests that .config/nextest.toml selects, or those whose name matches ONLY=REGEX.
test-quick: setup
	@scripts/setup.sh --tests
	$(NEXTEST) $(if $(ONLY),--ignore-default-filter -E 'test(/$(ONLY)/)',--profile quick)

# The long tests, which .config/nextest.toml lists.
test-long: setup
	@scripts/setup.sh --tests
	$(NEXTEST) --ignore-default-filter -E 'not default()'
	$(LOOM) $(LONG_LOOM)

# What `make test` leaves out, since it needs more than stable Rust: the injected locks under Miri (`rustup component add miri rust-src
# --toolchain nightly`) and their build for aarch64 (`rustup target add aarch64-unknown-linux-gnu`).
test-lock-memory:
	cargo build --profile runtime -p atomfix-rt-lock --target aarch64-unknown-linux-gnu
	MIRIFLAGS="-Zmiri-ignore-leaks -Zmiri-permissive-provenance" cargo +nightly miri test -p atomfix-rt-lock --lib --test stress

bench: build test-long
	"$(RELEASE)/atomfix-bench" check-speed
	"$(RELEASE)/atomfix-bench" migration
	"$(RELEASE)/atomfix-bench" properties
	"$(RELEASE)/atomfix-bench" kernels
	"$(RELEASE)/atomfix-bench" sandbox

# What hardening costs. PROGRAMS="leveldb zstd" selects among the real programs.
bench-real: build
	"$(RELEASE)/atomfix-bench" cost $(PROGRAMS)

# Published and injected bugs in real programs.
bench-repair: build
	"$(RELEASE)/atomfix-bench" memcached-reload
	"$(RELEASE)/atomfix-bench" debian-bugs
	"$(RELEASE)/atomfix-bench" mutants
	"$(RELEASE)/atomfix-bench" mutants --fix

# Prediction and change-aware search, beside their papers.
bench-search: build
	for part in bugs adherence scale; do "$(RELEASE)/atomfix-bench" prediction $$part || exit; done
	"$(RELEASE)/atomfix-bench" changes
	"$(RELEASE)/atomfix-bench" mutants --long

# Hardened programs under their own test suites and long loads.
bench-soak: build
	"$(RELEASE)/atomfix-bench" real
	"$(RELEASE)/atomfix-bench" test-suites

# `atomfix test` on the suites of Debian's source packages. PROGRAMS="nng libuv" selects among them.
bench-suites: build
	"$(RELEASE)/atomfix-bench" explore-suites $(PROGRAMS)

# Planted bugs, beside ThreadSanitizer. PROGRAMS=--suspects ranks them among the suspects.
bench-planted: build
	"$(RELEASE)/atomfix-bench" planted $(PROGRAMS)

# The same in stress tests. PROGRAMS="xenium ck" selects among them.
bench-stress: build
	"$(RELEASE)/atomfix-bench" stress $(PROGRAMS)

# Planted bugs under load, in files that were hardened by their packages' own tests. PROGRAMS="libuv memcached" selects among them.
bench-shipped: build
	"$(RELEASE)/atomfix-bench" shipped --held-out $(PROGRAMS)

# The same for real bugs that Debian's packages still have.
bench-shipped-real: build
	"$(RELEASE)/atomfix-bench" shipped-real $(PROGRAMS)

# Five Debian packages, built hardened by the manual's recipe. PROGRAMS="pixz wayland" selects among them.
bench-packages: build
	"$(RELEASE)/atomfix-bench" packages $(PROGRAMS)

# Three servers under their real clients, with planted bugs. PROGRAMS="unbound" selects among them.
bench-servers: build
	"$(RELEASE)/atomfix-bench" servers $(PROGRAMS)

# Whole programs with every lock on, and planted bugs. PROGRAMS="httpd redis" selects among them.
bench-whole: build
	"$(RELEASE)/atomfix-bench" whole $(PROGRAMS)

# Bugs in programs on prebuilt libraries. Without PYTHON, a free-threaded one with pytest, it needs micromamba to install one.
PYTHON ?= target/tmp/python/bin/python
bench-libraries: build
	@scripts/setup.sh --libraries
	test -x "$(PYTHON)" || micromamba create -y -p "$(CURDIR)/target/tmp/python" -c conda-forge python-freethreading pytest
	"$(RELEASE)/atomfix-bench" libraries --python "$(PYTHON)" $(PROGRAMS)

# `fix --try` on right and damaged patches. PROGRAMS="quota channel" selects among the libraries.
bench-judge: build
	"$(RELEASE)/atomfix-bench" damaged-patches $(PROGRAMS)

# `atomfix api` on ten libraries of Debian. PROGRAMS="critnib xenium" selects among them.
bench-api: build
	"$(RELEASE)/atomfix-bench" api $(PROGRAMS)

# `cargo atomfix` on crates of crates.io: published bugs, their own tests, and beside loom and Shuttle.
bench-rust: build
	status=0; for part in bugs suites compared tasks; do "$(RELEASE)/atomfix-bench" rust $$part || status=1; done; exit $$status

# DIR holds SCTBench's programs, already built with `atomfix cc` (docs/internals/search-benchmarks.md).
bench-sct: build
	"$(RELEASE)/atomfix-bench" sct --dir "$(DIR)"
	"$(RELEASE)/atomfix-bench" sct-harden --dir "$(DIR)"
	"$(RELEASE)/atomfix-bench" sct-speed --dir "$(DIR)"

# Ten minutes for each reader of a stored file.
fuzz: build
	cargo fuzz --version || cargo install --locked cargo-fuzz
	fuzz/run.sh "$(RELEASE)/atomfix"

products:
	@scripts/prerequisites.sh
	LLVM_SYS_221_PREFIX=$$(scripts/llvm-prefix.sh) cargo build --release -p atomfix -p atomfix-passes-plugin

# Beside cargo's own commands, unless PREFIX says otherwise.
PREFIX ?= $${CARGO_INSTALL_ROOT:-$${CARGO_HOME:-$$HOME/.cargo}}
install: products
	packaging/install.sh "$(RELEASE)" "$(DESTDIR)$(PREFIX)"

dist: products
	packaging/dist.sh "$(RELEASE)" "$${CARGO_TARGET_DIR:-target}/dist"

# As root, with micromamba.
test-dist: products
	scripts/test-dist.sh "$$(packaging/dist.sh "$(RELEASE)" "$${CARGO_TARGET_DIR:-target}/dist")"

deb: products
	cargo deb --version || cargo install --locked cargo-deb
	rm -rf "$(RELEASE)/staged"
	packaging/install.sh "$(RELEASE)" "$(RELEASE)/staged"
	cargo deb -p atomfix --no-build
