//! The records of one stream that the other can still match.
//!
//! A changelog key consists of the record's key, its time and a sequence number. Java's numbers begin again at each restart,
//! so the local keys have numbers of their own, and no record replaces another.

use std::ops::RangeInclusive;

use crate::engine::Context;
use crate::error::{Flow, StateError};
use crate::graph::StoreId;
use crate::record::{RawRecord, Timestamped};
use crate::state::{Arrivals, CHANGELOG_MARGIN_MS, History, Layout, Local, Rank, split_timestamp};

/// Gets the time and the value of a stored record.
type Visit<'a> = &'a mut dyn FnMut(&mut Context<'_>, i64, &[u8]) -> Flow;

#[derive(Clone, Copy)]
pub(super) struct Retained {
    pub store: StoreId,
    pub layout: RetainedLayout,
    pub drops_late: bool,
}

impl Retained {
    /// Stores the current record. As in Java, a null value is logged and moves the time of the store.
    pub fn put(&self, cx: &mut Context<'_>, key: &[u8], value: Option<&[u8]>) -> Flow {
        let (history, timestamp) = (cx.local(self.store, History::load)?, cx.timestamp());
        if value.is_some() && timestamp < self.layout.oldest(history.time.max(timestamp)) {
            cx.reject_late(self.drops_late)?;
        }
        cx.with_buffers(|cx, logged, _| {
            logged.extend_from_slice(key);
            logged.extend(timestamp.to_be_bytes());
            logged.extend(((history.writes + 1) as i32 & i32::MAX).to_be_bytes());
            cx.write(
                self.store,
                &RawRecord { key: Some(logged), value, timestamp, headers: cx.headers().clone() },
            )
        })
    }

    /// Visits the records of a key at these times, by time and then by arrival.
    pub fn each(
        &self,
        cx: &mut Context<'_>,
        key: &[u8],
        times: RangeInclusive<i64>,
        visit: Visit<'_>,
    ) -> Flow {
        let newest = cx.local(self.store, History::load)?.time;
        let (from, to) = (self.layout.oldest(newest).max(*times.start()), newest.min(*times.end()));
        let stored_to = self.arrivals(cx).map_or(to, |arrivals| to.min(arrivals.stored_until));
        let mut next = (from, 0);
        if from <= stored_to {
            let mut cursor = History::entries(key, from..=stored_to);
            while let Some((_, stored)) = cx.local(self.store, |local| cursor.next(local))? {
                let Timestamped { value, timestamp } = cx.check(split_timestamp(&stored))?;
                self.each_arrival(cx, key, &mut next, timestamp.saturating_sub(1), visit)?;
                visit(cx, timestamp, value)?;
            }
        }
        self.each_arrival(cx, key, &mut next, to, visit)
    }

    /// Visits the uncommitted records of a key from `next` up to the time `to`, and moves `next` past them.
    fn each_arrival(
        &self,
        cx: &mut Context<'_>,
        key: &[u8],
        next: &mut Rank,
        to: i64,
        visit: Visit<'_>,
    ) -> Flow {
        cx.with_buffers(|cx, copy, _| {
            while let Some(((time, number), value)) = self.arrivals(cx).and_then(|all| all.first(key, *next))
                && time <= to
            {
                *next = (time, number + 1);
                value.clone_into(copy);
                visit(cx, time, copy)?;
            }
            Ok(())
        })
    }

    fn arrivals<'a>(&self, cx: &'a mut Context<'_>) -> Option<&'a Arrivals> {
        cx.task.stores.get(self.store).local.arrivals.as_ref()
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct RetainedLayout {
    pub retention_ms: i64,
}

impl RetainedLayout {
    /// The time of the oldest records that are kept beside one with the time `newest`.
    pub fn oldest(self, newest: i64) -> i64 {
        (newest - self.retention_ms).saturating_add(1)
    }
}

impl Layout for RetainedLayout {
    fn kind(&self) -> &'static str {
        "join"
    }

    fn parts<'a>(&self, key: &'a [u8], value: Option<&'a [u8]>) -> Option<(&'a [u8], Option<&'a [u8]>)> {
        Some((key.split_last_chunk::<12>()?.0, value))
    }

    fn apply(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        let parts = key.split_last_chunk::<4>().and_then(|(rest, _)| rest.split_last_chunk());
        let Some((key, time @ 0..)) = parts.map(|(key, time)| (key, i64::from_be_bytes(*time))) else {
            return Err(StateError::Corrupt("a key is not from the store of a join".into()));
        };
        let mut history = History::load(local)?;
        let before = history.time;
        history.time = before.max(time);
        if let Some(value) = record.value.filter(|_| time >= self.oldest(history.time))
            && local.admits(
                History::KEY_EXTRA_BYTES + key.len() + size_of::<i64>(),
                size_of::<i64>() + value.len(),
            )
        {
            let arrivals = local.arrivals.get_or_insert_with(|| Arrivals::after(before));
            arrivals.add(key, (time, history.writes), value);
        }
        history.save(local, self.retention_ms)
    }

    fn sweep(&self, local: &mut Local) -> Result<(), StateError> {
        let Some(arrivals) = local.arrivals.take() else { return Ok(()) };
        let mut history = History::load(local)?;
        for (key, (time, number), value) in arrivals.all() {
            if time >= self.oldest(history.time) {
                let mut entry = History::entry_key(key, time);
                entry.extend(number.to_be_bytes());
                history.insert(local, &entry, &[&time.to_be_bytes(), value], time);
            }
        }
        history.put_head(local);
        local.check_keys()
    }

    /// A changelog key identifies no record, which is why the store has no cache.
    fn get<'a>(&self, _: &'a mut Local, _: &[u8]) -> Result<Option<Timestamped<&'a [u8]>>, StateError> {
        Ok(None)
    }

    fn topic_configs(&self) -> Vec<(&'static str, String)> {
        vec![
            ("cleanup.policy", "delete".into()),
            ("retention.ms", self.retention_ms.saturating_add(CHANGELOG_MARGIN_MS).to_string()),
        ]
    }
}
