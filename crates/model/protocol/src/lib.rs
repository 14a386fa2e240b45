//! Frames, headers and every message of the Kafka protocol, generated from tables of facts.
//!
//! Entry points: [`frame`] for headers, [`api`] for the table of APIs, [`messages`] and [`records`] for the structs,
//! each with `decode` and `encode`; [`Reader`] and [`Writer`] for primitive types; [`layout`] shows records of any type. The
//! tables are in `schemas/`, the generator is the crate `protocol-generator`.
//!
//! *Invariant:* for all input, decoding ends in a value or a [`DecodeError`], never in a panic, and allocates at most
//! [`DecodeBudget::PER_BYTE`] times the length of the input; [`layout`] has a fixed limit.
//! *Boundary:* no IO, no clock, no randomness; wire types stay in the crates that translate between wire and domain.

mod any_request;
pub mod api;
mod budget;
mod codec;
mod error;
mod error_counts;
mod field_value;
pub mod frame;
pub mod group_tags;
pub mod layout;
pub mod link_codes;
pub mod load_tags;
mod message;
mod older_nodes;
mod reader;
mod records_field;
pub mod restore_codes;
pub mod service_tags;
mod tagged_fields;
mod writer;

pub use any_request::{AnyRequest, AnyResponse, RequestType};
pub use budget::DecodeBudget;
pub use error::{DecodeError, EncodeError};
pub use error_counts::ErrorCounts;
pub use field_value::FieldValue;
pub use message::{Message, Request};
pub use reader::Reader;
pub use records_field::Records;
pub use tagged_fields::TaggedFields;
pub use writer::{Gap, Writer};

/// Requests, responses and headers, a module for each.
#[allow(clippy::all, unused_parens, unused_variables, reason = "generated; simplicity of the generator counts")]
#[rustfmt::skip]
pub mod messages {
    include!(concat!(env!("OUT_DIR"), "/messages.rs"));
}

/// The content of logs, snapshots and byte fields of other messages, a module for each.
#[allow(clippy::all, unused_parens, unused_variables, reason = "generated; simplicity of the generator counts")]
#[rustfmt::skip]
pub mod records {
    include!(concat!(env!("OUT_DIR"), "/records.rs"));
}

/// Requests and responses of our own APIs ([`api::private`]), a module for each.
#[allow(clippy::all, unused_parens, unused_variables, reason = "generated; simplicity of the generator counts")]
#[rustfmt::skip]
pub mod private_messages {
    include!(concat!(env!("OUT_DIR"), "/private_messages.rs"));
}

include!(concat!(env!("OUT_DIR"), "/list.rs"));
include!(concat!(env!("OUT_DIR"), "/private_list.rs"));
