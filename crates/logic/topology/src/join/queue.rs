//! Records that wait in a store until their time has come.

use std::cell::Cell;
use std::ops::ControlFlow;

use crate::engine::Context;
use crate::error::Flow;
use crate::graph::StoreId;
use crate::state::{Cursor, Direction, split_timestamp};

type Release<'a> = &'a dyn Fn(&mut Context<'_>, &[u8], &[u8]) -> Flow;

/// The entries of a store whose local keys begin with the byte `lane` and a time. Their values are those of a key-value store.
pub(super) struct Queue {
    store: StoreId,
    lane: u8,
    /// No entry is older, so that most records need no scan, and no scan passes the entries that have left.
    earliest: Cell<Option<i64>>,
}

impl Queue {
    pub fn new(store: StoreId, lane: u8) -> Self {
        Self { store, lane, earliest: Cell::new(Some(0)) }
    }

    /// A time that is not after that of the first entry, or `None` if the queue is known to be empty.
    pub fn earliest(&self) -> Option<i64> {
        self.earliest.get()
    }

    /// An entry with this time has been written.
    pub fn note(&self, time: i64) {
        self.earliest.update(|earliest| Some(earliest.map_or(time, |earliest| earliest.min(time))));
    }

    /// Passes the local key and the value of each entry at [`Self::earliest`] to `release`, which deletes the entry.
    pub fn release_earliest(&self, cx: &mut Context<'_>, release: Release<'_>) -> Flow {
        let Some(time) = self.earliest.get() else { return Ok(()) };
        let [from, to] =
            [time, time.wrapping_add(1)].map(|time| [&[self.lane][..], &time.to_be_bytes()].concat());
        let mut cursor = Cursor::new(from, Some(to.clone()));
        while let Some((key, stored)) = cx.local(self.store, |local| cursor.next(local))? {
            let value = cx.check(split_timestamp(&stored))?.value;
            release(cx, &key, value)?;
        }
        self.earliest.set(cx.local(self.store, |local| {
            let mut next = None;
            local.scan(&to, Some(&[self.lane + 1]), Direction::Forward, &mut |key, _| {
                next = Some(split_timestamp(&key[1..]).map(|key| key.timestamp));
                ControlFlow::Break(())
            })?;
            next.transpose()
        })?);
        Ok(())
    }
}
