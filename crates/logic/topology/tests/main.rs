//! Tests through the public API.

mod calls;
mod disturbed;
mod failures;
mod joins;
mod outlines;
mod patterns;
mod programs;
mod sources;
mod tables;
mod tasks;
mod windows;
