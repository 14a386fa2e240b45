//! The records of a stream that wait for their grace period.
//!
//! A key consists of a 0, the time, the record's key and a sequence number. The value is a [`Held`].

use std::cell::Cell;
use std::rc::Rc;

use crate::codec::Fields;
use crate::engine::{Context, Hooks, Wiring};
use crate::error::{Flow, StateError};
use crate::graph::StoreId;
use crate::record::{RawRecord, Timestamped};
use crate::state::{KeyValueLayout, Layout, Local};
use crate::store::{Held, Queue};

const LANE: u8 = 0;

/// Gets the key and the value of a record whose wait is over.
type Release = Box<dyn Fn(&mut Context<'_>, &[u8], &[u8]) -> Flow>;

pub(super) struct GraceBuffer {
    store: StoreId,
    grace_ms: i64,
    /// The largest time of the records that it has held.
    time: Rc<Cell<i64>>,
    /// It is committed like a time, so that records with equal keys and times keep their order over a restart.
    sequence: Rc<Cell<i64>>,
    queue: Queue,
    release: Release,
}

impl GraceBuffer {
    pub fn new(wiring: &mut Wiring<'_>, store: StoreId, grace_ms: i64, release: Release) -> Self {
        let name = &wiring.graph.stores[store.0].description.name;
        let (time, sequence) = (wiring.times.cell(name), wiring.times.cell(&format!("{name}/sequence")));
        Self { store, grace_ms, time, sequence, queue: Queue::new(LANE), release }
    }

    pub fn is_overdue(&self, time: i64) -> bool {
        time < self.time.get() - self.grace_ms
    }

    /// Stores the current record, and releases those that are due.
    pub fn hold(&self, cx: &mut Context<'_>, key: &[u8], value: &[u8]) -> Flow {
        cx.with_buffers(|cx, entry, held| {
            // Java's numbers are not committed, so one can be in use after a handover.
            while entry.is_empty() || cx.local(self.store, |local| Ok(local.get(entry)?.is_some()))? {
                self.sequence.update(|last| last.max(0).wrapping_add(1));
                entry.clear();
                entry.push(LANE);
                entry.extend(cx.timestamp().to_be_bytes());
                entry.extend_from_slice(key);
                entry.extend((self.sequence.get() as i32 & i32::MAX).to_be_bytes());
            }
            Held { new: Some(value), ..Held::default() }.encode(&cx.task.current, held);
            cx.write(self.store, &RawRecord::new(Some(entry), Some(held), cx.now_ms))
                .map(|()| self.queue.insert(entry))
        })?;
        self.advance(cx)
    }

    fn release_entry(&self, cx: &mut Context<'_>, entry: &[u8], stored: &mut Vec<u8>) -> Flow {
        stored.clear();
        cx.read(self.store, entry, stored)?;
        let (key, (held, context)) = (cx.check(key_of(entry))?, cx.check(Held::decode(stored))?);
        cx.with(context.current(), |cx| {
            cx.contain(|cx| (self.release)(cx, key, held.new.unwrap_or_default()))
        })?;
        self.queue.remove(entry);
        cx.forget(self.store, entry, cx.now_ms)
    }
}

impl Hooks for GraceBuffer {
    fn advance(&self, cx: &mut Context<'_>) -> Flow {
        self.time.update(|time| time.max(cx.timestamp()));
        let time_max = self.time.get() - self.grace_ms;
        cx.with_buffers(|cx, rest, stored| {
            while let Some(time) = cx.local(self.store, |local| self.queue.first(local, time_max, rest))? {
                self.queue.ticket(time, rest, |entry| self.release_entry(cx, entry, stored))?;
            }
            Ok(())
        })
    }
}

/// A key-value store that refuses records in other formats.
#[derive(Debug)]
pub(super) struct GraceLayout;

impl Layout for GraceLayout {
    fn kind(&self) -> &'static str {
        "grace"
    }

    fn parts<'a>(&self, key: &'a [u8], value: Option<&'a [u8]>) -> Option<(&'a [u8], Option<&'a [u8]>)> {
        Some((key_of(key).ok()?, value.and_then(|value| Held::decode(value).ok()?.0.new)))
    }

    fn apply(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        key_of(key)?;
        if record.value.map(Held::decode).transpose()?.is_some_and(|(held, _)| held.new.is_none()) {
            return Err(StateError::Corrupt("a record in the buffer of a join has no value".into()));
        }
        KeyValueLayout.apply(local, key, record)
    }

    fn get<'a>(&self, local: &'a mut Local, key: &[u8]) -> Result<Option<Timestamped<&'a [u8]>>, StateError> {
        KeyValueLayout.get(local, key)
    }
}

fn key_of(entry: &[u8]) -> Result<&[u8], StateError> {
    let mut fields = Fields(entry);
    match (fields.u8(), fields.i64(), fields.0.split_last_chunk::<4>()) {
        (Some(LANE), Some(0..), Some((key, _))) => Ok(key),
        _ => Err(StateError::Corrupt("a key is not from the buffer of a join".into())),
    }
}
