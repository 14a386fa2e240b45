//! A file as a `FileDescriptorProto`, which serializers register and deserializers ask for.
//!
//! The numbers of fields in these modules are those of `google/protobuf/descriptor.proto`, which is among the built-in files.

mod read;
mod read_options;
mod write;
mod write_options;

use super::built_in::POOL;
use super::pool::{Id, ROOT};
pub(super) use read::read;
pub(super) use write::write;

/// The values of `FieldDescriptorProto.Type` that are not scalars.
const GROUP: i64 = 10;
const MESSAGE: i64 = 11;
const ENUM: i64 = 14;

/// The syntax of every edition.
const EDITIONS: &str = "editions";
/// A value of `Edition`. The edition 2024 has the same defaults for data.
const EDITION_2023: i64 = 1000;

/// The built-in message with the options of a `File`, a `Field` and so on.
fn options_of(owner: &str) -> Id {
    POOL.inside(ROOT, &format!("google.protobuf.{owner}Options"))
}
