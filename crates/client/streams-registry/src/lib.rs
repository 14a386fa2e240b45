//! Codecs of Kafka Streams for Avro, Protobuf and JSON Schema. Programs use them as `milena_streams::registry`, and the tests are
//! in that package.
//!
//! | module | content |
//! |---|---|
//! | `registry` | the handle from which applications get codecs |
//! | `codec` | serde's types as JSON, and the encoder of each topic |
//! | `remote`, `requests` | a real registry, whose requests run on a thread of their own |
//! | `memory` | the registry of tests |
//!
//! *Invariant:* only a fault of the record is `CodecError::Invalid`, so no policy drops a record because of the registry.

mod backend;
mod codec;
mod memory;
mod registry;
mod remote;
mod requests;

pub use codec::SchemaCodec;
pub use registry::Registry;
pub use registry_client::{
    Reference, RegistryError, SchemaChoice, SchemaSource, SchemaText, SchemaType, SubjectStrategy, Version,
};
