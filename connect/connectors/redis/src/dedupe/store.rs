//! Keys with texts that expire. The store has no rule of its own, and may forget any write.

use std::time::Duration;

use connector::Step;

use crate::id::prefix;
use crate::server::{Connection, Server, Words};

pub(super) type Key = Vec<u8>;

/// A missing key has the empty value.
pub(super) struct Change {
    pub(super) key: Key,
    /// `None` for any value.
    pub(super) expected: Option<String>,
    pub(super) value: String,
}

/// What a write does at a key that does not have the expected value.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum OnMismatch {
    Stop,
    Skip,
}

/// Redis, or its model in the simulation. After a fault, a write may have been carried out.
pub(super) trait Store: Send {
    /// The store's time in ms, and a value for each key.
    fn read<'a>(&'a mut self, keys: &'a [Key]) -> Step<'a, (i64, Vec<String>)>;

    /// Returns the number of changes before the one at which it has stopped.
    fn write<'a>(&'a mut self, changes: &'a [Change], on_mismatch: OnMismatch) -> Step<'a, usize>;
}

pub(super) struct Redis {
    connection: Connection,
    prefix: String,
    lifetime: Duration,
}

impl Redis {
    pub(super) fn new(server: Server, name: &str, lifetime: Duration) -> Self {
        Self { connection: Connection::new(server), prefix: prefix(name), lifetime }
    }

    fn names<'a>(&self, keys: impl Iterator<Item = &'a Key>) -> Words {
        Words::of(keys.map(|key| [self.prefix.as_bytes(), key].concat()))
    }
}

impl Store for Redis {
    fn read<'a>(&'a mut self, keys: &'a [Key]) -> Step<'a, (i64, Vec<String>)> {
        let command = Words::eval(include_str!("read.lua"), &self.names(keys.iter()), &Words::default());
        Box::pin(async move {
            let mut values = self.connection.call_for(1 + keys.len(), &command).await?;
            Ok((values.remove(0).parse().unwrap_or(0), values))
        })
    }

    fn write<'a>(&'a mut self, changes: &'a [Change], on_mismatch: OnMismatch) -> Step<'a, usize> {
        let mut arguments = Words::of([self.lifetime.as_millis().to_string()]);
        arguments.push(if on_mismatch == OnMismatch::Stop { "stop" } else { "skip" });
        for change in changes {
            arguments.push(change.expected.as_deref().unwrap_or("*"));
            arguments.push(&change.value);
        }
        let keys = self.names(changes.iter().map(|change| &change.key));
        let command = Words::eval(include_str!("write.lua"), &keys, &arguments);
        Box::pin(
            async move { self.connection.call(&command).await.map(|[count]| count.parse().unwrap_or(0)) },
        )
    }
}
