//! The schemas of records: parsing, the canonical text that decides whether two schemas are the same, and compatibility.
//!
//! *Invariant:* no schema causes a panic, and the time, memory and stack for each are bounded.
//! *Boundary:* the caller passes the text of every referenced schema. Nothing is ever fetched.

pub mod avro;
mod data;
mod entity;
pub mod json;
pub mod json_schema;
pub mod payload;
pub mod protobuf;
mod schema;
mod source;
pub mod tags;
mod verdict;

pub use data::DataError;
pub use schema::{Format, Schema, SchemaType};
pub use source::{Referenced, SchemaError, Strictness};
pub use verdict::{Direction, Incompatibility};

#[cfg(test)]
mod payload_test;
