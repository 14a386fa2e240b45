//! The highest id that each context has ever had.
//!
//! After a permanent deletion and compaction no schema tells of its id, but old data still carries the id. So the end
//! marker keeps the highest ids in its value, which Confluent's registry does not read.

use std::collections::BTreeMap;

use schemas::json::Json;

use super::record::{Key, Record};
use crate::entities::{ContextId, Subject};
use crate::json::{Malformed, ToJson, object, optional, typed};

const MEMBER: &str = "highestIds";

/// Who wrote an end marker. Every leader begins with one, so it tells which registry leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Marker {
    Ours,
    Foreign,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct HighestIds {
    seen: BTreeMap<Subject, i32>,
    /// What the last marker says. A marker of Confluent's registry or of a former leader says too little.
    marked: BTreeMap<Subject, i32>,
    pub last_marker: Option<Marker>,
}

impl HighestIds {
    pub fn get(&self, context: &Subject) -> Option<i32> {
        self.seen.get(context).copied()
    }

    /// Every context that has ever had a schema.
    pub fn contexts(&self) -> impl Iterator<Item = &Subject> {
        self.seen.keys()
    }

    /// The highest ids that the last marker lacks.
    pub fn unmarked(&self) -> impl Iterator<Item = ContextId> {
        let unmarked = self.seen.iter().filter(|(context, id)| self.marked.get(context) != Some(id));
        unmarked.map(|(context, id)| ContextId { context: context.clone(), id: *id })
    }

    pub fn marker(&self) -> Record {
        let ids = self.seen.iter().map(|(context, id)| (context.context_name().to_owned(), id.to_json()));
        Key::Noop.with(object(&[(MEMBER, &Json::Object(ids.collect()))]))
    }

    pub(super) fn raise(&mut self, context: Subject, id: i32) {
        let highest = self.seen.entry(context).or_default();
        *highest = id.max(*highest);
    }

    pub(super) fn forget_marker(&mut self) {
        self.marked.clear();
        self.last_marker = Some(Marker::Foreign);
    }

    pub(super) fn read_marker(&mut self, value: &Json) -> Result<(), Malformed> {
        let Some(ids) = optional::<&[(String, Json)]>(value, MEMBER)? else { return Ok(()) };
        self.last_marker = Some(Marker::Ours);
        for (name, id) in ids {
            let (context, id) = (Subject::of_context(name)?, typed(id, name)?);
            self.raise(context.clone(), id);
            self.marked.insert(context, id);
        }
        Ok(())
    }
}
