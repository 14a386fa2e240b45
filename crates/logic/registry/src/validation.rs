//! The rule by which a broker accepts a key or a value: it has a schema id that is registered under a subject of the topic.
//! Neither the schema nor the data is parsed.

use std::collections::BTreeSet;
use std::{fmt, iter};

use config::SubjectStrategy;
use schemas::payload::{KEY_HEADER, Payload, PayloadError, SchemaId, VALUE_HEADER};

use crate::entities::{Guid, Subject};
use crate::state::Registry;

/// The ids, GUIDs and subjects of a registry, without the texts of its schemas.
#[derive(Debug)]
pub struct SchemaIds(Registry);

/// The subjects whose schemas a topic accepts, in any context.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subjects {
    /// This subject, or the subject for which it is an alias.
    Named(Subject),
    /// The subjects whose names begin with this text.
    Prefixed(String),
}

/// Why a key or a value is refused. The first field is `key` or `value`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Violation {
    /// The record has no header with an id, and the bytes do not begin with an id.
    #[error("the {0} has {1}")]
    NoId(&'static str, PayloadError),
    /// The header for the id has something else.
    #[error("the header __{0}_schema_id has {1}")]
    BadHeader(&'static str, PayloadError),
    /// None of the subjects has the id. Whether another subject has it is not told: the producer may have no right to know.
    #[error("the {0} has the schema {id}, which is not registered under {2}", id = in_words(*.1))]
    Unregistered(&'static str, SchemaId, Subjects),
}

/// Checks the keys or the values of one batch. An accepted id is looked up only once.
#[derive(Debug)]
pub struct IdCheck {
    /// The name of the header that may have the id.
    pub header: &'static str,
    part: &'static str,
    subjects: Subjects,
    /// Most batches have a single id, and need no set.
    first_accepted: Option<SchemaId>,
    further_accepted: BTreeSet<SchemaId>,
}

impl Default for SchemaIds {
    fn default() -> Self {
        Self(Registry { drops_contents: true, ..Registry::default() })
    }
}

impl SchemaIds {
    /// Applies the next record of the registry's topic, as [`Registry::replay`] does.
    pub fn replay(&mut self, key: &[u8], value: Option<&[u8]>) {
        // The registry reports and repairs anomalies.
        _ = self.0.replay(key, value, 0);
    }

    /// Whether one of the subjects has this id. A soft deleted version counts, because consumers still get its schema.
    pub fn has(&self, id: SchemaId, subjects: &Subjects) -> bool {
        let Self(registry) = self;
        match subjects {
            Subjects::Named(subject) => {
                let subject = registry.follow_alias(subject);
                let has_id = |each: Subject| registry.table.first_holder(id, &each) == Some(&each);
                registry.with_namesakes(&subject).any(has_id)
            }
            Subjects::Prefixed(start) => {
                let in_contexts = registry.highest_ids.contexts().map(|context| context.qualify(start));
                iter::once(Subject::new(start)).chain(in_contexts).any(|prefix| {
                    let holder = registry.table.first_holder(id, &prefix);
                    holder.is_some_and(|holder| holder.as_str().starts_with(prefix.as_str()))
                })
            }
        }
    }
}

impl IdCheck {
    /// The check of a topic's keys.
    pub fn of_keys(topic: &str, strategy: SubjectStrategy) -> Self {
        Self::new(topic, strategy, "key", KEY_HEADER)
    }

    /// The check of a topic's values.
    pub fn of_values(topic: &str, strategy: SubjectStrategy) -> Self {
        Self::new(topic, strategy, "value", VALUE_HEADER)
    }

    fn new(topic: &str, strategy: SubjectStrategy, part: &'static str, header: &'static str) -> Self {
        // The name of a record type stands in the text of its schema, which brokers do not keep. So any name is accepted.
        let subjects = match strategy {
            SubjectStrategy::Topic => Subjects::Named(Subject::new(&[topic, "-", part].concat())),
            SubjectStrategy::TopicRecord => Subjects::Prefixed([topic, "-"].concat()),
            SubjectStrategy::Record => Subjects::Prefixed(String::new()),
        };
        Self { header, part, subjects, first_accepted: None, further_accepted: BTreeSet::new() }
    }

    /// Checks a key or a value; null passes. `header` is the value of the record's last header with the name [`Self::header`].
    /// `is_registered` calls [`SchemaIds::has`].
    ///
    /// # Errors
    /// See [`Violation`].
    #[inline]
    pub fn check(
        &mut self,
        header: Option<&[u8]>,
        bytes: Option<&[u8]>,
        is_registered: &dyn Fn(SchemaId, &Subjects) -> bool,
    ) -> Result<(), Violation> {
        let Some(bytes) = bytes else { return Ok(()) };
        match Payload::read(header, bytes) {
            Ok(payload) if self.first_accepted == Some(payload.id) => Ok(()),
            Ok(payload) => self.look_up(payload.id, is_registered),
            Err(error) if header.is_some() => Err(Violation::BadHeader(self.part, error)),
            Err(error) => Err(Violation::NoId(self.part, error)),
        }
    }

    fn look_up(
        &mut self,
        id: SchemaId,
        is_registered: &dyn Fn(SchemaId, &Subjects) -> bool,
    ) -> Result<(), Violation> {
        if !self.further_accepted.contains(&id) && !is_registered(id, &self.subjects) {
            return Err(Violation::Unregistered(self.part, id, self.subjects.clone()));
        }
        if *self.first_accepted.get_or_insert(id) != id {
            self.further_accepted.insert(id);
        }
        Ok(())
    }
}

impl fmt::Display for Subjects {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Named(subject) => write!(f, "the subject {subject}"),
            Self::Prefixed(start) if start.is_empty() => f.write_str("any subject"),
            Self::Prefixed(start) => write!(f, "a subject that begins with {start}"),
        }
    }
}

fn in_words(id: SchemaId) -> String {
    match id {
        SchemaId::Number(number) => format!("id {number}"),
        SchemaId::Guid(bytes) => format!("GUID {}", Guid(bytes)),
    }
}
