//! One strategy a file, on simulated programs.

mod aim;
mod classes;
mod frontier;
mod iterative;
mod minimize;
mod pairs;
mod part;
mod pauses;
mod portfolio;
mod pos;
mod prefix;
mod reads_from;
mod replay;
mod selective;
mod subtree;
mod trunk;
