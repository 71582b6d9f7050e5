//! `check` and `replay` as their user meets them: real programs, compiled, explored and replayed.
//!
//! `ui` explores the programs of `tests/ui`, sorted by outcome, and compares what is printed with golden files;
//! `litmus` counts schedules exactly; `primitives` looks at one way to wait for others each; `bad_input` asks for what cannot be done; `libraries` links what has no hooks;
//! `compare` hardens a program first; `blocks` explores orders of atomic blocks; `races` looks for data races, and for names of
//! what went wrong; `ends` has steps that end the process.

mod bad_input;
mod blocks;
mod builds;
mod cargo;
mod causality;
mod causes;
mod changes;
mod cluster;
mod compare;
mod coroutines;
mod ends;
mod enforce;
mod environment;
mod evidence;
mod files;
mod fix;
mod generated;
mod hangs;
mod injected;
mod judge;
mod kernel_patches;
mod libraries;
mod litmus;
mod long_runs;
mod mechanisms;
mod memory;
mod memory_orders;
mod migrate;
mod parts;
mod patch_sources;
mod patches;
mod prediction;
mod primitives;
mod projects;
mod races;
mod released;
mod released_repairs;
mod released_traces;
mod renaming;
mod repairs;
mod reports;
mod rulings;
mod rust;
mod sandbox;
mod seeds;
mod settings;
mod stored;
mod suites;
mod test_schedules;
mod trust;
mod ui;
mod verdicts;
