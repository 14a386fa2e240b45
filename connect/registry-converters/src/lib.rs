//! Confluent's converters for Avro, JSON Schema and Protobuf, and Apicurio's for Avro.
//!
//! `schemas` has the codecs, and `registry-client` fetches them. This crate adds, for each language, the text of a Connect schema,
//! and the *shape* of a registered schema. The reader and the writer follow a shape between a codec and Connect's values.

mod apicurio;
mod avro;
mod converter;
mod error;
mod json_schema;
mod keys;
mod labels;
mod numbering;
mod protobuf;
mod reading;
#[cfg(test)]
mod round_trip_test;
mod scalars;
mod shape;
#[cfg(test)]
mod through_json_test;
#[cfg(test)]
mod unchanged_test;
mod writing;

pub use apicurio::{APICURIO_CONVERTERS, ApicurioConverter};
pub use avro::AvroWriter;
pub use converter::RegistryConverter;
pub use error::ConversionError;
pub use json_schema::json_schema_of;
pub use keys::CONVERTERS;
pub use registry_client::{Encoded, Part};
