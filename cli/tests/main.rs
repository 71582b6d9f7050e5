//! The command as its user meets it, and the rules of the workspace. One executable, so that the crate is linked once.

mod capture;
mod check;
mod command;
mod fixture;
mod harden;
mod interposed;
mod kernels;
mod layers;
mod licenses;
mod manual;
mod paper;
mod patterns;
mod plans;
mod profile;
mod sandbox;
mod sandboxed;
mod tidy;
