//! The lists of subjects, schemas, contexts and types.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use schemas::SchemaType;
use schemas::json::Json;

use crate::entities::{Deleted, Fields, Subject, Version, View};
use crate::json::{joined, object};
use crate::state::Registry;

/// The parameters `offset` and `limit`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// How many items are left out at the start.
    pub offset: usize,
    /// The most items; no limit if 0 or negative.
    pub limit: i64,
}

impl Page {
    /// The most items in a response of GET `/schemas`.
    pub const SCHEMAS_MAX: usize = 1000;

    /// The items on this page, and never more than `items_max`.
    pub fn of<T>(self, items: impl IntoIterator<Item = T>, items_max: usize) -> Vec<T> {
        let limit = usize::try_from(self.limit).ok().filter(|limit| (1..items_max).contains(limit));
        items.into_iter().skip(self.offset).take(limit.unwrap_or(items_max)).collect()
    }
}

/// The parameters of GET `/schemas`.
#[derive(Clone, Debug, Default)]
pub struct SchemaSearch {
    /// `subjectPrefix`, as for [`Registry::subjects`].
    pub prefix: Subject,
    /// `aliases`: also the subjects that have an alias with the prefix.
    pub aliases: bool,
    /// `deleted`.
    pub deleted: Deleted,
    /// `latestOnly`: only the highest version of each subject.
    pub latest_only: bool,
    /// `ruleType`: only schemas with a rule of this type.
    pub rule_type: Option<String>,
}

/// An item of GET `/schemas`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedSchema<'a> {
    /// The schema.
    pub version: &'a Version,
    /// The aliases of its subject that have the prefix, if they were asked for.
    pub aliases: Option<Arc<Vec<&'a Subject>>>,
}

impl ListedSchema<'_> {
    /// The item in the response.
    pub fn to_json(&self, fields: Fields) -> Json {
        joined(
            self.version.to_json(View::InSubject, fields),
            object(&[("aliases", &self.aliases.as_deref())]),
        )
    }
}

impl Registry {
    /// GET `/subjects`, sorted. A prefix selects within its context, or within all contexts if it begins with `:*:`.
    /// A subject counts as deleted when all its versions are.
    pub fn subjects(&self, prefix: &Subject, deleted: Deleted) -> Vec<&Subject> {
        let versions = self.table.all().filter(|version| deleted.admits(version));
        let mut subjects: Vec<_> = versions.map(|version| &version.place.subject).collect();
        subjects.dedup();
        subjects.retain(|each| {
            each.has_prefix(prefix) && (deleted != Deleted::Only || !self.table.has(each, Deleted::Hidden))
        });
        subjects
    }

    /// GET `/schemas`, sorted by subject and version.
    pub fn schemas(&self, search: &SchemaSearch) -> Vec<ListedSchema<'_>> {
        let mut aliases = BTreeMap::<Subject, Arc<Vec<&Subject>>>::new();
        for alias in self.configs.keys().filter(|each| search.aliases && each.has_prefix(&search.prefix)) {
            let target = self.follow_alias(alias);
            if target != *alias {
                Arc::make_mut(aliases.entry(target).or_default()).push(alias);
            }
        }
        let mut listed: Vec<ListedSchema<'_>> = Vec::new();
        for version in self.table.all().filter(|version| search.deleted.admits(version)) {
            let subject = &version.place.subject;
            if subject.has_prefix(&search.prefix) || aliases.contains_key(subject) {
                listed.pop_if(|older| search.latest_only && older.version.place.subject == *subject);
                listed.push(ListedSchema { version, aliases: aliases.get(subject).cloned() });
            }
        }
        if let Some(rule_type) = &search.rule_type {
            listed.retain(|item| {
                item.version.content.rule_set.as_ref().is_some_and(|rules| rules.has_type(rule_type))
            });
        }
        listed
    }

    /// GET `/contexts`: the names that begin with `prefix`, sorted.
    pub fn contexts(&self, prefix: &str) -> Vec<&str> {
        // Not every registry writes a record for a context.
        let in_use =
            self.highest_ids.contexts().filter(|context| self.table.within(context).next().is_some());
        let names: BTreeSet<_> =
            in_use.chain(&self.contexts).map(Subject::context_name).chain(["."]).collect();
        names.into_iter().filter(|name| name.starts_with(prefix)).collect()
    }

    /// Whether the context of this subject is the default one, has ever had a schema, or has a config or a mode of its own.
    pub fn knows_context(&self, subject: &Subject) -> bool {
        let context = &subject.context();
        subject.is_in_default_context()
            || self.highest_ids.get(context).is_some()
            || self.configs.contains_key(context)
            || self.modes.contains_key(context)
    }

    /// GET `/schemas/types`: the types that can be registered.
    pub fn schema_types() -> Vec<String> {
        SchemaType::SUPPORTED.iter().map(|each| each.name().to_owned()).collect()
    }
}
