//! Tests through the public API.

mod calls;
mod disturbed;
mod failures;
mod joins;
mod outlines;
mod panics;
mod patterns;
mod programs;
mod refused_rows;
mod sources;
mod tables;
mod tasks;
mod undecodable_rows;
mod windows;
