//! The window and the stores of a join of two streams.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use crate::codec::{Choice, Codec, Data, default_codec};
use crate::engine::millis;
use crate::graph::Graph;
use crate::join::JoinKind;
use crate::store::StoreOptions;

/// An input of the join, with its number in Java's formats. At equal times, unmatched records leave in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Side {
    Right = 0,
    Left = 1,
}

impl Side {
    pub const BOTH: [Self; 2] = [Self::Right, Self::Left];

    pub fn other(self) -> Self {
        Self::BOTH[1 - self as usize]
    }
}

/// How far apart the times of two records may be, both ends included: Java's `JoinWindows`.
///
/// A record is kept until its own stream has one that is `before + after + grace` newer. A window of no length therefore
/// needs a grace period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct JoinWindow {
    before_ms: i64,
    after_ms: i64,
    grace_ms: i64,
    /// Whether the application has set a grace period. Otherwise a late record is a processing error.
    pub(super) drops_late: bool,
}

impl JoinWindow {
    /// The right record is at most this much before or after the left one. There is no grace period.
    pub fn of(difference: Duration) -> Self {
        Self::between_ms(-millis(difference)..=millis(difference))
    }

    /// The right record's time minus the left record's is in this range, which need not contain 0. An empty one is a mistake.
    pub fn between_ms(differences: RangeInclusive<i64>) -> Self {
        Self {
            before_ms: differences.start().saturating_neg(),
            after_ms: *differences.end(),
            grace_ms: 0,
            drops_late: false,
        }
    }

    /// The right record is at most this much before the left one.
    pub fn before(self, difference: Duration) -> Self {
        Self { before_ms: millis(difference), ..self }
    }

    /// The right record is at most this much after the left one.
    pub fn after(self, difference: Duration) -> Self {
        Self { after_ms: millis(difference), ..self }
    }

    /// Waits this much longer for partners that arrive out of order. Without this call, a record that is too late to be kept is a
    /// processing error.
    pub fn grace(self, grace: Duration) -> Self {
        Self { grace_ms: millis(grace), drops_late: true, ..self }
    }

    pub(super) fn size_ms(self) -> i64 {
        self.before_ms.saturating_add(self.after_ms)
    }

    pub(super) fn retention_ms(self) -> i64 {
        self.size_ms().saturating_add(self.grace_ms)
    }

    /// The times of the partners of a record.
    pub(super) fn partners(self, side: Side, time: i64) -> RangeInclusive<i64> {
        let (before, after) = match side {
            Side::Left => (self.before_ms, self.after_ms),
            Side::Right => (self.after_ms, self.before_ms),
        };
        time.saturating_sub(before)..=time.saturating_add(after)
    }

    /// The time of the newest records that no longer wait for a partner at `now`.
    pub(super) fn last_closed(self, side: Side, now: i64) -> i64 {
        (now - 1).saturating_sub(self.partners(side, 0).end().saturating_add(self.grace_ms))
    }
}

/// The name and the options of the stores of a join of two streams: Java's `StreamJoined`. A `&str` converts to one.
///
/// | join | left records | right records | unmatched records |
/// |---|---|---|---|
/// | self | `<name>-this-join-store` | | |
/// | inner | `<name>-this-join-store` | `<name>-other-join-store` | |
/// | left | `<name>-this-join-store` | `<name>-outer-other-join-store` | `<name>-left-shared-join-store` |
/// | outer | `<name>-outer-this-join-store` | `<name>-outer-other-join-store` | `<name>-outer-shared-join-store` |
#[must_use]
pub struct StreamJoin<V, W> {
    pub(super) stores: JoinStores,
    pub(super) left: Choice<V>,
    pub(super) right: Choice<W>,
}

impl<V: 'static, W: 'static> StreamJoin<V, W> {
    /// Stores with the codecs with which the values were read, or else with the defaults of their types.
    pub fn new(name: impl Into<String>) -> Self
    where
        V: Data,
        W: Data,
    {
        Self::of(name.into(), Choice::Default(default_codec()), Choice::Default(default_codec()))
    }

    /// Stores with these codecs for the values. All keys have the codec of the left stream.
    pub fn with_codecs(name: impl Into<String>, left: impl Codec<V>, right: impl Codec<W>) -> Self {
        Self::of(name.into(), Choice::Explicit(Arc::new(left)), Choice::Explicit(Arc::new(right)))
    }

    fn of(name: String, left: Choice<V>, right: Choice<W>) -> Self {
        Self {
            stores: JoinStores { name, names: None, is_logged: true, configs: BTreeMap::new() },
            left,
            right,
        }
    }

    /// Sets the whole name of each store, in the order of the table above, for example to those that Java has generated.
    pub fn store_names(mut self, names: &[&str]) -> Self {
        self.stores.names = Some(names.iter().map(|name| (*name).to_owned()).collect());
        self
    }

    /// Writes no changelogs. The records are lost when the task moves or loses its local state.
    pub fn without_changelog(mut self) -> Self {
        self.stores.is_logged = false;
        self
    }

    /// Sets a topic setting with which the changelogs are created.
    pub fn changelog_config(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.stores.configs.insert(key.into(), value.into());
        self
    }
}

impl<V: Data, W: Data> From<&str> for StreamJoin<V, W> {
    fn from(name: &str) -> Self {
        Self::new(name)
    }
}

/// The part of a [`StreamJoin`] that has no types.
pub(super) struct JoinStores {
    name: String,
    names: Option<Vec<String>>,
    is_logged: bool,
    configs: BTreeMap<String, String>,
}

impl JoinStores {
    /// The options for the left, the right and the unmatched records.
    pub fn options(&self, kind: JoinKind) -> [StoreOptions; 3] {
        let roles = match kind {
            JoinKind::Inner => ["this", "other", "shared"],
            JoinKind::Left => ["this", "outer-other", "left-shared"],
            JoinKind::Outer => ["outer-this", "outer-other", "outer-shared"],
        };
        let mut names = self.names.iter().flatten().cloned();
        roles.map(|role| StoreOptions {
            is_cached: Some(false),
            is_logged: self.is_logged,
            configs: self.configs.clone(),
            ..StoreOptions::new(names.next().unwrap_or_else(|| format!("{}-{role}-join-store", self.name)))
        })
    }

    /// Notes the mistakes of a join that has `count` stores.
    #[track_caller]
    pub fn check(&self, graph: &mut Graph, window: JoinWindow, count: usize) {
        if window.size_ms() < 0 {
            graph.mistake(format!("the window of the join {:?} ends before it begins", self.name));
        }
        if self.names.as_ref().is_some_and(|names| names.len() != count) {
            graph.mistake(format!("store_names needs a list of length {count} for the join {:?}", self.name));
        }
    }
}
