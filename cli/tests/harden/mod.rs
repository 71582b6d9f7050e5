//! `harden` as its user meets it: what it refuses, and that it then leaves everything as it was.
//!
//! Not here: what the plans are worth, which `kernels` checks, and damaged programs and link records, which `capture` does.

mod bad_input;
mod blocking;
mod bypasses;
mod certificate;
mod claims;
mod collisions;
mod containers;
mod copies;
mod correct;
mod discipline;
mod discipline_library;
mod discipline_stripes;
mod early;
mod explain;
mod extent;
mod footprint;
mod given_back;
mod guards;
mod guesses;
mod harm;
mod host;
mod idioms;
mod idle;
mod kept_repairs;
mod measure;
mod mechanisms;
mod memory_kinds;
mod merged;
mod misaligned;
mod needless;
mod overlap;
mod own_files;
mod package;
mod pins;
mod privacy;
mod released;
mod sandbox;
mod split;
mod tried;
mod whole;
