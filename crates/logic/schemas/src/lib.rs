//! The schemas of records: parsing, the canonical text that decides whether two schemas are the same, and compatibility.
//!
//! *Invariant:* no schema causes a panic, and the time, memory and stack for each are bounded.
//! *Boundary:* the caller passes the text of every referenced schema. Nothing is ever fetched.

pub mod avro;
pub mod json;
pub mod json_schema;
mod schema;
mod source;
mod verdict;

pub use schema::{Schema, SchemaType};
pub use source::{Referenced, SchemaError, Strictness};
pub use verdict::{Direction, Incompatibility};
