//! The tests of `event-rules`. The suite `event-patterns` compares the verdicts with those of AWS's matcher.
#![allow(clippy::unwrap_used, reason = "a helper of a test fails as the test does")]

mod bad_input;
mod events;
mod patterns;
mod transforms;
#[path = "../../../model/json-reader/tests/reader/unusual.rs"]
mod unusual;
