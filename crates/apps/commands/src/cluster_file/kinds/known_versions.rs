//! The versions that a registry will have, and the checks of a new one.
//!
//! A registry cannot check a schema whose references or predecessors it does not have yet, so new versions are checked here.

use std::collections::{BTreeMap, BTreeSet};

use operations::workers::json::member;
use operations::workers::text;
use record_formats::registry::failure;
use registry_client::{ReferencedTexts, SchemaType, Setting, in_context_of};
use schemas::json::Json;
use schemas::json_schema::Policy;
use schemas::{Schema, Strictness};
use terminal::failure::{Failure, FailureClass};

use super::registry::{Config, LEVEL, Place, Registry, Version};
use crate::cluster_file::kind::is_same_json;
use crate::cluster_file::node::Node;
use crate::schema::verdict::{self, Parsed};

/// An entry of the section.
pub(super) struct Subject<'a> {
    pub(super) name: &'a str,
    pub(super) entry: &'a Node,
    /// Its config after the plan, as far as the file and the subject itself decide it.
    pub(super) config: Config,
    /// Why it cannot change.
    pub(super) obstacle: Option<String>,
}

/// The versions of the registry, and those that are planned so far.
pub(super) struct Versions {
    pub(super) all: BTreeMap<Place, Version>,
    /// A version for each context and id.
    by_id: BTreeMap<(String, i32), Place>,
    /// What the file has or refers to.
    pub(super) needed: BTreeSet<Place>,
}

pub(super) fn subject_of((subject, number): &Place) -> String {
    format!("version {number} of subject {subject}")
}

impl Versions {
    pub(super) fn new(all: BTreeMap<Place, Version>) -> Self {
        let by_id = all.iter().filter_map(|(at, it)| Some(((in_context_of(&at.0, ""), it.id?), at.clone())));
        Self { by_id: by_id.collect(), all, needed: BTreeSet::new() }
    }

    /// The first reference that is not known.
    pub(super) fn missing(&self, subject: &str, version: &Version) -> Option<Place> {
        version.references(subject).into_iter().map(|it| it.1).find(|place| !self.all.contains_key(place))
    }

    fn of(&self, subject: &str) -> impl DoubleEndedIterator<Item = (&Place, &Version)> {
        self.all.range((subject.to_owned(), i32::MIN)..=(subject.to_owned(), i32::MAX))
    }

    /// All that a version refers to, directly or not. A schema precedes those that use it.
    fn referenced<'s>(&'s self, subject: &str, version: &'s Version) -> Vec<(&'s str, Place)> {
        let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
        let mut stack = Vec::from_iter(version.references(subject).into_iter().rev().map(|it| (it, false)));
        while let Some(((name, place), is_visited)) = stack.pop() {
            if is_visited {
                found.push((name, place));
            } else if let Some(version) = self.all.get(&place).filter(|_| seen.insert(name)) {
                let inner = version.references(&place.0);
                stack.push(((name, place), true));
                stack.extend(inner.into_iter().rev().map(|it| (it, false)));
            }
        }
        found
    }

    fn parse(&self, subject: &str, version: &Version) -> Result<Parsed, Failure> {
        let referenced = self.referenced(subject, version).into_iter();
        let texts = ReferencedTexts(
            referenced
                .map(|(name, at)| (name.to_owned(), text(&self.all[&at].json, "schema").to_owned()))
                .collect(),
        );
        let schema = Schema::parse(
            &version.schema_type(),
            text(&version.json, "schema"),
            &texts.borrowed(),
            Strictness::Stored,
        );
        Ok(Parsed {
            name: subject.to_owned(),
            schema: schema.map_err(|error| Failure::usage("schema", error))?,
            texts,
        })
    }

    /// The place of a version of the file, and whether it is new.
    pub(super) async fn add(
        &mut self,
        registry: &Registry,
        subject: &Subject<'_>,
        node: &Node,
        version: &Version,
    ) -> Result<(Place, bool), Failure> {
        let (name, parsed) = (subject.name, self.parse(subject.name, version));
        let stored = parsed.iter().flat_map(|it| [it.schema.canonical(), it.schema.normalized()]);
        let texts = Vec::from_iter(stored.chain([text(&version.json, "schema").to_owned()]));
        let is_same = |(place, other): &(&Place, &Version)| {
            let agrees =
                |key| version.json.get(key).is_none_or(|own| is_same_json(own, member(&other.json, key)));
            texts.iter().any(|it| it == text(&other.json, "schema"))
                && other.references(&place.0) == version.references(name)
                && ["metadata", "ruleSet"].into_iter().all(agrees)
        };
        let next = self.of(name).next_back().map_or(1, |(place, _)| place.1.saturating_add(1));
        let place = match (version.id, node.number("version")) {
            (Some(_), None) => {
                return Err(node.at("id").mistake("a version with an id needs its number: add version"));
            }
            (Some(id), Some(number)) => {
                let place = (name.to_owned(), number);
                let rivals = [Some(&place), self.by_id.get(&(in_context_of(name, ""), id))];
                let is_other = |at: &&Place| {
                    self.all.get_key_value(at).is_some_and(|it| it.1.id != Some(id) || !is_same(&it))
                };
                if let Some(rival) = rivals.into_iter().flatten().find(is_other) {
                    return Err(node.mistake(format!(
                        "the schema with the id {id} conflicts with {}; omit id and version to register it as a new version",
                        subject_of(rival)
                    )));
                }
                place
            }
            (None, number) => {
                match self.of(name).rev().filter(|it| version.is_deleted || !it.1.is_deleted).find(is_same) {
                    Some((place, _)) => place.clone(),
                    None if number.is_none_or(|number| number == next) => (name.to_owned(), next),
                    None => {
                        return Err(node
                            .at("version")
                            .mistake(format!("this schema would become version {next} of {name}")));
                    }
                }
            }
        };
        let referenced = Vec::from_iter(self.referenced(name, version).into_iter().map(|it| it.1));
        let is_new = self.all.get(&place).is_none_or(|present| present.is_deleted && !version.is_deleted);
        if is_new {
            if let Some(obstacle) = &subject.obstacle {
                return Err(node.mistake(obstacle));
            }
            let is_unnumbered = |at: &Place| self.all[at].id.is_none();
            match (version.id, parsed) {
                (Some(_), _) if referenced.iter().chain(self.of(name).map(|it| it.0)).any(is_unnumbered) => {
                    return Err(node.mistake(
                        "a version with an id cannot follow or refer to a new version without one",
                    ));
                }
                // Another registry may have accepted what this parser rejects.
                (Some(_), Err(_)) if version.schema_type() != SchemaType::Avro => {}
                (_, Err(failure)) => return Err(node.at("schema").blame(failure)),
                (None, Ok(parsed)) => {
                    self.judge(registry, subject, &parsed).await.map_err(|it| node.blame(it))?
                }
                (Some(_), Ok(_)) => {}
            }
            self.by_id.extend(version.id.map(|id| ((in_context_of(name, ""), id), place.clone())));
            self.all.insert(place.clone(), version.clone());
        }
        self.needed.extend(referenced.into_iter().chain([place.clone()]));
        Ok((place, is_new))
    }

    /// Checks the compatibility of a new version with the earlier ones.
    async fn judge(&self, registry: &Registry, subject: &Subject<'_>, new: &Parsed) -> Result<(), Failure> {
        let (name, given) = (subject.name, |key: &str| subject.config.get(key).and_then(Json::as_str));
        let level = registry.client.setting(Some(name), Setting::Compatibility).await.map_err(failure)?;
        let (level, options) =
            (given(LEVEL).unwrap_or(&level), registry.client.options(name).await.map_err(failure)?);
        let policy = given(Setting::Policy.name())
            .map_or(options.policy, |it| if it == "LENIENT" { Policy::Lenient } else { Policy::Strict });
        // Only the registry knows which versions a group compares.
        if options.group.is_some() || given("compatibilityGroup").is_some() {
            return Ok(());
        }
        let count = if level.ends_with("_TRANSITIVE") { usize::MAX } else { 1 };
        for (place, old) in self.of(name).rev().filter(|it| !it.1.is_deleted).take(count) {
            let Ok(old) = self.parse(name, old) else { continue };
            let problems = Vec::from_iter(
                verdict::directions(level).iter().flat_map(|it| new.problems(&old, *it, policy)),
            );
            if !problems.is_empty() {
                let reason = format!(
                    "the schema cannot follow {} ({level}){}",
                    subject_of(place),
                    verdict::in_words(&problems)
                );
                return Err(Failure::new(FailureClass::Refused, "incompatible", reason));
            }
        }
        Ok(())
    }
}
