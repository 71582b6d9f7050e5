//! Compiled properties, as the runtime reads them. Both sides are of one build of atomfix, so the form has no version.

use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

use serde::{Deserialize, Serialize};

use crate::machine::Machine;
use crate::monitor::{Event, Verdict};

/// An event binds at most this many values.
pub const VALUES: usize = 8;

/// What happens to an event that would violate a property.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mode {
    /// Its thread waits until the event is allowed.
    #[default]
    Enforce,
    /// It happens, and is reported.
    Report,
}

/// A piece of the properties' C code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Code(pub usize);

/// All properties of a program.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Specification {
    /// For all of them.
    pub mode: Mode,
    /// In the order of their files.
    pub properties: Vec<Property>,
    /// One for each pointcut.
    pub triggers: Vec<Trigger>,
}

/// One property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Property {
    /// For messages.
    pub name: String,
    /// The names of its parameters.
    pub parameters: Vec<String>,
    /// The names of its events.
    pub events: Vec<String>,
    /// The events that start an instance.
    pub creation: Vec<Event>,
    /// Whether every event binds every parameter.
    pub is_uniform: bool,
    /// Its formula.
    pub machine: Machine,
    /// The category that must hold after every event.
    pub keep: Vec<Verdict>,
    /// After how long a held event counts as a deadlock.
    pub timeout: Option<Duration>,
    /// The handler of deadlocks.
    pub on_deadlock: Option<Code>,
    /// The handler of violations.
    pub on_violation: Option<Code>,
}

/// What happens at the places of one pointcut.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trigger {
    /// The index of its property.
    pub property: usize,
    /// `None` retires the instances of the bound parameters.
    pub event: Option<Event>,
    /// `FILE:LINE` of its declaration.
    pub declared: String,
    /// One for each value of the pointcut.
    pub values: Vec<Value>,
    /// It applies only in threads of this name.
    pub thread_name: Option<String>,
    /// It applies only if this returns true.
    pub condition: Option<Code>,
    /// The event also waits until these threads are blocked.
    pub blocked: Option<Threads>,
    /// Runs when the event happens.
    pub action: Option<Code>,
}

/// What the runtime does with a value of a pointcut.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Value {
    /// The index of the parameter that it binds.
    pub parameter: Option<usize>,
    /// Where it comes from.
    pub origin: Origin,
}

/// Where a value comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// An argument, which the call may free.
    Argument,
    /// The runtime's number for the calling thread.
    Thread,
    /// Anything else.
    Other,
}

/// The threads that `thread_blocked` names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Threads {
    /// Any other thread of this name.
    Named(String),
    /// The thread that had this event last.
    Performer(Event),
    /// All other threads.
    Others,
}
