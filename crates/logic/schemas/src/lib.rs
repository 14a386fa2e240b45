//! The schemas of records: parsing, the canonical text that decides whether two schemas are the same, and compatibility.
//! [`Codec`] turns the data of records into JSON or into a program's own values, and back.
//!
//! *Invariant:* no schema causes a panic, and the time, memory and stack for each are bounded.
//! *Boundary:* the caller passes the text of every referenced schema. Nothing is ever fetched.

pub mod avro;
mod codec;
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

pub use codec::Codec;
pub use data::{DataError, Datum, Fault, InputRules, Named, Note, Source, Writer};
pub use schema::{Format, Schema, SchemaType};
pub use source::{Referenced, SchemaError, Strictness};
pub use verdict::{Direction, Incompatibility};

// The files that the fuzz targets include use the crate by its name.
#[cfg(test)]
extern crate self as schemas;

#[cfg(test)]
mod codec_test;
#[cfg(test)]
mod hard_values_test;
#[cfg(test)]
mod mutations;
#[cfg(test)]
mod payload_test;
