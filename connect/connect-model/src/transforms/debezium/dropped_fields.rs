//! The settings `drop.fields.*` of `ExtractNewRecordState`: a header names the fields that a record loses.

use crate::error::{Outcome, fail};
use crate::settings::{NULLS, Problems, Settings};
use crate::transforms::shape::{Selection, Shape, shape};
use crate::{Nulls, Record, SchemaCache, Text, Value};

pub(super) struct DroppedFields {
    header: Option<Text>,
    includes_key: bool,
    keeps_required: bool,
    nulls: Nulls,
    /// By the sorted positions of the dropped fields.
    selections: SchemaCache<Selection, Vec<usize>>,
}

impl DroppedFields {
    pub(super) fn new(settings: &Settings) -> Result<Self, Problems> {
        Ok(Self {
            header: settings.optional("drop.fields.header.name")?,
            includes_key: settings.get("drop.fields.from.key")?,
            keeps_required: settings.get("drop.fields.keep.schema.compatible")?,
            nulls: settings.get(NULLS.name)?,
            selections: SchemaCache::default(),
        })
    }

    pub(super) fn apply(&mut self, record: &mut Record) -> Outcome<()> {
        let Some(name) = &self.header else { return Ok(()) };
        let names = match record
            .headers
            .iter()
            .find(|header| header.name == *name)
            .map(|header| &header.data.value)
        {
            None | Some(Value::Null) => return Ok(()),
            Some(Value::Array(names)) => names,
            Some(_) => return fail(format!("the header {name} is not an array of names")),
        };
        let sides = self.includes_key.then_some(&mut record.key).into_iter().chain([&mut record.value]);
        for data in sides.filter(|data| !data.value.is_null()) {
            let Shape::Struct(schema, values) = shape(data, Nulls::Keep)? else {
                return fail("drop.fields.from.key needs a key with a schema");
            };
            let named = names.iter().filter_map(|name| schema.field(name.as_str()?));
            let mut dropped: Vec<_> = named
                .filter(|(_, field)| field.is_optional() || !self.keeps_required)
                .map(|(at, _)| at)
                .collect();
            dropped.sort_unstable();
            dropped.dedup();
            if dropped.is_empty() {
                continue;
            }
            let is_kept =
                |name: &&str| schema.field(name).is_some_and(|(at, _)| dropped.binary_search(&at).is_err());
            let selection = self.selections.get_with(schema, dropped.clone(), || {
                Selection::new(schema, |field| Some(field.name()).filter(is_kept))
            })?;
            self.nulls.fill(schema, values);
            selection.apply(schema, values);
        }
        Ok(())
    }
}
