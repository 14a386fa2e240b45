//! Protobuf schemas in proto2, proto3 and the editions, with the texts and verdicts of Confluent's registry.
//!
//! Texts differ where Confluent's would lose meaning: weak imports, escaped bytes, and a descriptor's groups and options such as `lazy`
//! are kept. The normal form rounds no number, and keeps zero first in an open enum. Groups are compared like messages. A new schema
//! must import the types that it uses, and must keep the rules in `checks`.
//!
//! The indexes of a payload count the statements `message` of the stored text, and so neither `map` nor `group`. Serializers
//! disagree on this, which `indexes` accounts for.

mod built_in;
mod checks;
mod compare;
mod data;
mod descriptor;
mod escapes;
mod features;
mod files;
mod indexes;
mod linker;
mod normal_form;
mod outline;
mod parser;
mod pool;
mod printer;
mod scalar;
mod setting;
mod tagging;
mod tree;
mod wire;

use std::collections::BTreeSet;
use std::sync::OnceLock;

use types::base64;

use crate::data::{Notes, Source};
use crate::{Direction, Incompatibility, Referenced, SchemaError, Strictness};
pub use data::{DataError, List, Message, Unread};
use indexes::pick;
use linker::Linked;
pub use outline::{FieldOutline, FieldType};
use pool::{Id, Kind, ROOT};
use printer::Extensions;
pub(crate) use tagging::visit_tags;

type Checked<T> = Result<T, SchemaError>;

/// The limit for the lines of a schema times its longest full name. The normal form and the descriptor repeat full names.
const EXPANDED_BYTES_MAX: usize = 32 << 20;
/// About the bytes of text that declare a field.
const BYTES_PER_FIELD: usize = 30;

/// The imports of a schema that are not built in, and so need a reference. Each is listed once, in the order of the text.
///
/// # Errors
/// If the text is neither a `.proto` file nor a `FileDescriptorProto` in base64.
pub fn imports(text: &str) -> Result<Vec<String>, SchemaError> {
    let mut seen = BTreeSet::new();
    let names = files::read(text)?.imports.into_iter().map(|(_, name)| name);
    Ok(names.filter(|name| built_in::find(name).is_none() && seen.insert(name.clone())).collect())
}

/// A parsed Protobuf file, with the types of the files that it imports.
#[derive(Debug)]
pub struct ProtobufSchema {
    linked: Box<Linked>,
    canonical: String,
    top_level_fields: OnceLock<BTreeSet<String>>,
}

impl ProtobufSchema {
    /// Parses a `.proto` file, or a `FileDescriptorProto` in base64. The name of a reference is the name in an `import`.
    ///
    /// # Errors
    /// If the text or an imported reference is invalid, or exceeds a limit: 32 levels of nesting, 1,000 bytes in a full
    /// name, or 32 MiB for the lines times the longest full name.
    pub fn parse(
        text: &str,
        references: &[Referenced<'_>],
        strictness: Strictness,
    ) -> Result<Self, SchemaError> {
        let linked = Box::new(files::load(text, references, strictness)?);
        let canonical = printer::print(&linked.file, Extensions::Printed);
        let longest_name = linked.pool.symbols.iter().map(|symbol| symbol.full_name_bytes).max().unwrap_or(0);
        if canonical.matches(['\n', '(']).count() * longest_name > EXPANDED_BYTES_MAX {
            return Err(SchemaError::invalid(
                "schema",
                "the schema would be too large with full names: shorten the longest name",
            ));
        }
        if canonical.is_empty() {
            return Err(SchemaError::invalid("schema", "the schema has no statement"));
        }
        if strictness == Strictness::New {
            linked.check()?;
            descriptor::write(&linked).1.map_or(Ok(()), Err)?;
        }
        Ok(Self { linked, canonical, top_level_fields: OnceLock::new() })
    }

    /// The text that Confluent's registry stores: one layout, and no comments.
    pub fn canonical(&self) -> String {
        self.canonical.clone()
    }

    /// The text that is stored with `normalize=true`: full names, and fields, imports and options sorted.
    pub fn normalized(&self) -> String {
        let text = printer::print(&normal_form::normalize(&self.linked), Extensions::Printed);
        if text.is_empty() { self.canonical() } else { text }
    }

    /// A text that is equal for the normal forms that registries give one schema. These differ in how they merge custom options, and
    /// in the order of negative constants.
    pub fn comparable_normal_form(&self) -> String {
        fn drop_enums(message: &mut tree::Message) {
            message.enums.clear();
            message.messages.iter_mut().chain(&mut message.implied).for_each(drop_enums);
        }
        // The second part tells a normal form from the texts that only have that form, whose messages can have other indexes.
        let mut layout = features::unmarked(self.linked.file.clone());
        drop_enums(&mut layout.body);
        let normal = features::unmarked(normal_form::normalize(&self.linked));
        printer::print(&normal, Extensions::Printed) + &printer::print(&layout, Extensions::Ignored)
    }

    /// The text for `format=ignore_extensions`: without extensions and custom options.
    pub fn without_extensions(&self) -> String {
        printer::print(&self.linked.file, Extensions::Ignored)
    }

    /// The text for `format=serialized`: a `FileDescriptorProto` in base64. It lacks imports without a reference, and their options.
    pub fn serialized(&self) -> String {
        base64::encode(&descriptor::write(&self.linked).0)
    }

    /// Whether a message at the top level has a field of this name.
    pub fn has_top_level_field(&self, name: &str) -> bool {
        self.top_level_fields().contains(name)
    }

    /// Why this new schema is not compatible with `old`: at most 100 reasons, and none if it is compatible. The work is added to `steps`.
    pub fn incompatibilities(
        &self,
        old: &Self,
        direction: Direction,
        steps: &mut usize,
    ) -> Vec<Incompatibility> {
        compare::compare(&self.linked, &old.linked, direction, steps)
    }

    /// The full name of the message that has these indexes in a payload. No indexes mean the first message.
    pub fn message_name(&self, indexes: &[i32]) -> Option<String> {
        Some(self.linked.pool.full_name(self.message(indexes).ok()?))
    }

    /// The indexes of the message with this name, in which the package may be left out.
    pub fn message_indexes(&self, name: &str) -> Option<Vec<i32>> {
        let Linked { pool, package, top_level, .. } = &*self.linked;
        [ROOT, *package].into_iter().find_map(|scope| {
            let message =
                pool.resolve(scope, name)?.message().filter(|id| pool[*id].kind != Kind::MapEntry)?;
            let mut indexes = Vec::new();
            for id in pool.outwards(message).take_while(|id| pool[*id].kind != Kind::Package) {
                let parent = &pool[pool[id].parent];
                let siblings = if parent.kind == Kind::Package { top_level } else { &parent.nested };
                indexes.insert(0, siblings.iter().position(|sibling| *sibling == id)? as i32);
            }
            Some(indexes)
        })
    }

    /// Appends the JSON of `data`, which is the message with these indexes. Fields that the schema lacks become the member
    /// `@unknown`, in base64. After an error, `json` is unchanged.
    ///
    /// # Errors
    /// If there is no such message, the record may be of another nested message, or the data is damaged, is nested more than 100 deep, or has more JSON than 16 MiB plus 16 times its size.
    pub(crate) fn decode(
        &self,
        indexes: &[i32],
        data: &[u8],
        json: &mut String,
        notes: &Notes<'_>,
    ) -> Result<(), DataError> {
        let message = self.message(indexes)?;
        indexes::check_unambiguous(&self.linked, indexes, message, data)?;
        data::decode(&self.linked.pool, message, data, json, notes)
    }

    /// Appends the bytes of `json` as the message with these indexes. After an error, `data` is unchanged.
    ///
    /// # Errors
    /// If there is no such message, or the JSON does not fit the message or is nested more than 100 deep.
    pub fn encode(&self, indexes: &[i32], json: &str, data: &mut Vec<u8>) -> Result<(), DataError> {
        data::encode(&self.linked.pool, self.message(indexes)?, json, data)
    }

    /// As [`Self::encode`], but an error can leave a part of the bytes in `data`. `None` if the value has to be given as JSON.
    pub(crate) fn encode_from(
        &self,
        indexes: &[i32],
        source: &impl Source,
        data: &mut Vec<u8>,
    ) -> Option<Result<(), DataError>> {
        data::encode_from(&self.linked.pool, self.message(indexes).ok()?, source, data)
    }

    /// The fields of `data`, which is the message with these indexes. `None` if it has to be decoded as JSON.
    pub(crate) fn read<'a>(&'a self, indexes: &[i32], data: &'a [u8]) -> Option<Message<'a>> {
        let message = self.message(indexes).ok()?;
        indexes::check_unambiguous(&self.linked, indexes, message, data).ok()?;
        Message::of(&self.linked.pool, message, 0, &[wire::Item::sized(0, data)])
    }

    /// The canonical text without the mark of an edition. It does not depend on imports.
    pub(crate) fn comparable_text(text: &str) -> Option<String> {
        Some(printer::print(&features::unmarked(files::read(text).ok()?), Extensions::Printed))
    }

    /// The work that the length of the texts does not show: printing, and the built-in imports.
    pub(crate) fn copied_bytes(&self) -> usize {
        self.canonical.len() + BYTES_PER_FIELD * self.linked.pool.slots.len()
    }

    fn top_level_fields(&self) -> &BTreeSet<String> {
        let Linked { pool, top_level, .. } = &*self.linked;
        self.top_level_fields.get_or_init(|| {
            let unique: BTreeSet<_> = top_level.iter().copied().collect();
            unique.into_iter().flat_map(|id| pool.slots_of(id)).map(|slot| slot.name.clone()).collect()
        })
    }

    fn message(&self, indexes: &[i32]) -> Result<Id, DataError> {
        let Linked { pool, top_level, .. } = &*self.linked;
        let (first, inner) = indexes.split_first().unwrap_or((&0, &[]));
        pick(pool, top_level, 0, *first)
            .and_then(|outer| {
                inner
                    .iter()
                    .try_fold(outer, |id, index| pick(pool, &pool[id].nested, pool[id].implied, *index))
            })
            .ok_or_else(|| format!("the schema has no message with the indexes {indexes:?}").into())
    }
}

#[cfg(test)]
mod tests;
