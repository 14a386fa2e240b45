//! What a pipe does to one record. In this order, it filters, sets fields, hides fields, and applies the transforms.
//!
//! | file | content |
//! |---|---|
//! | `settings` | the keys |
//! | `formats`, `plain` | between bytes and data. Plain JSON is parsed only as far as the steps need |
//! | `parts` | a view of data, for paths and for CEL |
//! | `selection` | the filter, and what it does to change events |
//! | `assignments` | the fields that are set |
//! | `hiding`, `evidence` | masks and removals, and what the records have shown about their paths |
//! | `chained` | the connector's transforms |
//!
//! *Invariant:* no record passes while a path to hide may be misspelled, or while the key may show what it hides.

mod assignments;
mod chained;
mod evidence;
mod formats;
mod hiding;
mod parts;
mod plain;
mod selection;
mod settings;

use bytes::Bytes;
use cel_filter::{Formula, Root};

use self::assignments::Assignments;
use self::chained::Chained;
use self::formats::{Content, Formats};
use self::hiding::Hiding;
use self::parts::{Part, Scope};
use self::selection::Selected;
use crate::{Data, DataError, Text};

/// The header with the id of the key's schema.
const KEY_SCHEMA: &str = "__key_schema_id";

/// The headers of a record in Kafka.
pub type Headers = Vec<(Bytes, Option<Bytes>)>;

/// The steps of a pipe. Each task has its own, because it remembers schemas.
pub struct Pipe {
    filter: Option<Formula>,
    /// Whether a record that the filter rejects becomes a tombstone, so that it deletes the earlier value of its key.
    pub deletes_rejected: bool,
    assignments: Assignments,
    hiding: Hiding,
    chained: Option<Chained>,
    formats: Formats,
    /// The paths in expressions that no surveyed record has had.
    unread: Vec<String>,
}

/// A record of the input topic.
#[derive(Clone, Copy)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Input<'a> {
    pub partition: i32,
    pub offset: i64,
    pub timestamp_ms: Option<i64>,
    pub key: Option<&'a Bytes>,
    pub value: Option<&'a Bytes>,
    pub headers: &'a Headers,
}

/// What has become of a record.
#[derive(Debug, PartialEq)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Output {
    pub timestamp_ms: Option<i64>,
    pub key: Written,
    pub value: Written,
    /// `None` if they are unchanged.
    pub headers: Option<Headers>,
    /// Whether an update has become a delete. The caller then also passes the record without its value through the pipe.
    pub needs_tombstone: bool,
}

/// A key or a value for the output topic.
#[derive(Debug, PartialEq)]
pub enum Written {
    /// The bytes of the input.
    Same,
    /// Other bytes, or null.
    Bytes(Option<Bytes>),
    /// Data that needs a schema of the registry.
    Registered(Data),
}

/// Why a record does not pass.
#[derive(Debug, PartialEq, Eq)]
pub enum Stop {
    /// The record is bad, and may be skipped.
    Bad(DataError),
    /// A hidden field could reach the output. After a [`Pipe::survey`] of more records, the record may pass.
    Unsafe {
        /// What is wrong.
        cause: String,
        /// What a person can do.
        remedy: &'static str,
    },
}

impl From<DataError> for Stop {
    fn from(error: DataError) -> Self {
        Self::Bad(error)
    }
}

impl Pipe {
    /// Whether it looks into keys and values, so that the caller has to decode those that have a schema in the registry.
    pub fn reads_records(&self) -> bool {
        self.filter.is_some()
            || self.chained.is_some()
            || !self.assignments.is_empty()
            || !self.hiding.is_empty()
    }

    /// Whether it needs the fields of values.
    pub fn reads_values(&self) -> bool {
        self.filter.as_ref().is_some_and(|filter| !filter.paths(Root::Value).is_empty())
            || self.chained.is_some()
            || !self.assignments.is_empty()
            || self.hiding.hides_fields()
    }

    /// The paths at which it can change a value, also in the rows of change events. `None` if transforms can change anything.
    pub fn changed_paths(&self) -> Option<Vec<Text>> {
        self.chained.is_none().then(|| self.hiding.changed_paths())
    }

    /// Whether it can add or remove fields. It then gives each version of a value's schema a derived one, also if that is equal, so
    /// that the versions of the output are compatible with each other.
    pub fn reshapes(&self) -> bool {
        self.chained.is_some() || !self.assignments.is_empty() || self.hiding.drops()
    }

    /// Passes a record through the steps; `None` if it is filtered out. `decoded` has the key and the value if their schemas are
    /// in the registry.
    ///
    /// # Errors
    /// See [`Stop`].
    pub fn apply(&mut self, input: Input<'_>, decoded: [Option<Data>; 2]) -> Result<Option<Output>, Stop> {
        let [mut key, mut value] = self.read(input, decoded)?;
        let mut selected = Selected::Same;
        if !value.data.value.is_null() {
            self.hiding.observe(input, &key.data, &value.data);
            let scope = Scope::new(input, &key.data);
            if let Some(filter) = &self.filter {
                selected = selection::select(filter, &scope, &mut value.data)?;
            }
            match selected {
                Selected::Rejected if self.deletes_rejected && input.key.is_some() => {
                    value.data = Data::default()
                }
                Selected::Rejected | Selected::Irrelevant => return Ok(None),
                _ => self.assignments.apply(&scope, &mut value.data)?,
            }
            value.is_changed = selected != Selected::Same || !self.assignments.is_empty();
        }
        let mut headers = self.hiding.apply(input, &mut key, &mut value)?;
        if selected == Selected::Rejected {
            headers.get_or_insert_with(|| input.headers.clone()).retain(|(name, _)| name == KEY_SCHEMA);
        }
        let mut timestamp_ms = input.timestamp_ms;
        if let Some(chained) = &mut self.chained {
            let headers = headers.get_or_insert_with(|| input.headers.clone());
            if !chained.apply(input, [&mut key, &mut value], headers, &mut timestamp_ms)? {
                return Ok(None);
            }
        }
        let [key, value] = self.formats.write(input, key, value)?;
        Ok(Some(Output { timestamp_ms, key, value, headers, needs_tombstone: selected == Selected::Left }))
    }

    /// Learns which fields a record has, and whether its key shows them. A record that cannot be read teaches nothing.
    pub fn survey(&mut self, input: Input<'_>, decoded: [Option<Data>; 2]) {
        let Ok([key, value]) = self.read(input, decoded) else { return };
        self.hiding.observe(input, &key.data, &value.data);
        let rows = Part::of(&value.data).rows();
        self.unread.retain(|path| !rows.clone().any(|row| row.may_have(path)));
    }

    /// Whether further records could teach it something about the fields to hide.
    pub fn is_unsure(&self) -> bool {
        self.hiding.is_unsure()
    }

    /// The paths in its settings that no surveyed record has had, except for optional ones.
    pub fn unmatched(&self) -> impl Iterator<Item = &str> {
        self.hiding.unmatched(false).chain(self.unread.iter().map(String::as_str))
    }

    /// The optional paths to hide that no surveyed record has had.
    pub fn absent(&self) -> impl Iterator<Item = &str> {
        self.hiding.unmatched(true)
    }

    /// The ids of what it has learned since the last call, which later tasks [recall](Self::recall).
    pub fn take_facts(&mut self) -> Vec<Text> {
        let of_chain = self.chained.iter_mut().flat_map(|it| it.chain.take_matches());
        self.hiding.take_facts().into_iter().chain(of_chain).collect()
    }

    /// Takes what other tasks have learned.
    pub fn recall(&mut self, is_known: &dyn Fn(&str) -> bool) {
        self.hiding.recall(is_known);
        self.chained.iter_mut().for_each(|it| it.chain.recall_matches(is_known));
    }

    /// The warnings of transforms since the last call, each with whether its record was kept.
    pub fn take_warnings(&mut self) -> Vec<super::Verdict> {
        self.chained.as_mut().map(|it| std::mem::take(&mut it.warnings)).unwrap_or_default()
    }

    /// A key or a value for people: JSON without its embedded schema, or text.
    pub fn text_of(&mut self, bytes: Option<&Bytes>, decoded: Option<&Data>) -> Option<String> {
        self.formats.text_of(bytes, decoded)
    }

    fn read(&mut self, input: Input<'_>, [key, value]: [Option<Data>; 2]) -> Result<[Content; 2], DataError> {
        if !self.reads_records() {
            return Ok(Default::default());
        }
        Ok([
            self.formats.read(Root::Key, input.key, key)?,
            self.formats.read(Root::Value, input.value, value)?,
        ])
    }
}

/// Whether the path `inner` is `outer`, or leads into it. The empty path is the whole value.
pub fn is_within(inner: &str, outer: &str) -> bool {
    outer.is_empty() || inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}
