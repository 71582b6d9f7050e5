//! The experiments that end `profile`: short searches that turn suspicions into failures, and failures into stored repairs.

mod coincidences;

pub(crate) mod forced;

pub(crate) mod witnesses;

pub(crate) mod overlapped;

pub(crate) mod recorded;

pub(crate) mod served;
