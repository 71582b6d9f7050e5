//! What the engine knows of the process: its variables, the functions of its libraries, its streams and its output. Nothing here knows `Engine`.

pub(crate) mod expected;
pub(crate) mod outsiders;
pub(crate) mod own_variables;
pub(crate) mod printed;
pub(crate) mod streams;
