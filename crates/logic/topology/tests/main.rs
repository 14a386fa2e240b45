//! Tests through the public API.

mod failures;
mod programs;
mod tables;
mod tasks;
