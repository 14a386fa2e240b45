//! Tests that count allocations.

mod bad_records;
mod members;
