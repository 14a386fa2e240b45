//! Tests through the public API.

mod calls;
mod disturbed;
mod failures;
mod joins;
mod outlines;
mod programs;
mod tables;
mod tasks;
mod windows;
