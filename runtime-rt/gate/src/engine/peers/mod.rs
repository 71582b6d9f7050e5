//! A server's world in a replay: its network, its recorded clients, and the peers that it calls. Nothing here knows `Engine`.

mod backends;
pub(crate) mod clients;
pub(crate) mod files;
pub(crate) mod network;
pub(crate) mod player;
