//! The sinks for Redis. Their classes differ only in their keys.

pub(crate) mod classes;
mod layout;
mod target;
mod task;
