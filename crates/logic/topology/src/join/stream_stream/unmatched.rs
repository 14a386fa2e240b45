//! The records of a left or outer join that have no partner yet (KAFKA-10847).
//!
//! A changelog key consists of the time, the side and the record's key. Local keys begin with the side, because the windows of
//! the sides close at different times. A value is a list: a 1, a count, and for each record a length, the side and the value.

use super::options::{JoinWindow, Side};
use crate::codec::Fields;
use crate::engine::Context;
use crate::error::{Flow, StateError};
use crate::graph::StoreId;
use crate::record::{RawRecord, Timestamped};
use crate::state::{KeyValueLayout, Layout, Local, with_joined};
use crate::store::Queue;

const EMPTY_LIST: [u8; 5] = [1, 0, 0, 0, 0];

/// Gets the key and the value of a record whose window has closed.
pub(super) type Release = Box<dyn Fn(&mut Context<'_>, Side, &[u8], &[u8]) -> Flow>;

pub(super) struct Unmatched {
    store: StoreId,
    queues: [Queue; 2],
    release: Release,
}

impl Unmatched {
    pub fn new(store: StoreId, release: Release) -> Self {
        Self { store, queues: Side::BOTH.map(|side| Queue::new(side as u8)), release }
    }

    /// Lets the current record wait.
    pub fn add(&self, cx: &mut Context<'_>, side: Side, key: &[u8], value: &[u8]) -> Flow {
        let (time, queue) = (cx.timestamp(), &self.queues[side as usize]);
        cx.with_buffers(|cx, logged, list| {
            put_key(logged, time, side, key);
            if cx.read(self.store, logged, list)?.is_none() {
                list.extend(EMPTY_LIST);
            }
            let count = cx.check(values_of(list))?.count() as i32 + 1;
            list[1..EMPTY_LIST.len()].copy_from_slice(&count.to_be_bytes());
            list.extend((value.len() as i32 + 1).to_be_bytes());
            list.push(side as u8);
            list.extend_from_slice(value);
            cx.write(self.store, &RawRecord::new(Some(logged), Some(list), time))
        })?;
        queue.ticket(time, key, |ticket| queue.insert(ticket));
        Ok(())
    }

    /// Ends the wait of the records with this key and time, if there are any.
    pub fn remove(&self, cx: &mut Context<'_>, side: Side, key: &[u8], time: i64) -> Flow {
        let queue = &self.queues[side as usize];
        if !queue.ticket(time, key, |ticket| queue.remove(ticket)) {
            return Ok(());
        }
        cx.with_buffers(|cx, logged, list| {
            put_key(logged, time, side, key);
            match cx.read(self.store, logged, list)? {
                Some(_) => cx.forget(self.store, logged, cx.timestamp()),
                None => Ok(()),
            }
        })
    }

    /// Releases the records whose windows have closed before `now`, in the order of their changelog keys.
    pub fn release_closed(&self, cx: &mut Context<'_>, window: JoinWindow, now: i64) -> Flow {
        let closed = |cx: &mut Context<'_>, side: Side, key: &mut Vec<u8>| {
            let time_max = window.last_closed(side, now);
            cx.local(self.store, |local| self.queues[side as usize].first(local, time_max, key))
        };
        cx.with_buffers(|cx, right_key, left_key| {
            loop {
                let right = closed(cx, Side::Right, right_key)?.map(|time| (time, Side::Right, &*right_key));
                let left = closed(cx, Side::Left, left_key)?.map(|time| (time, Side::Left, &*left_key));
                let Some((time, side, key)) = right.into_iter().chain(left).min() else { return Ok(()) };
                self.release_list(cx, side, key, time)?;
            }
        })
    }

    fn release_list(&self, cx: &mut Context<'_>, side: Side, key: &[u8], time: i64) -> Flow {
        cx.with_buffers(|cx, logged, list| {
            put_key(logged, time, side, key);
            cx.read(self.store, logged, list)?;
            cx.check(values_of(list))?
                .try_for_each(|value| cx.at(time, |cx| cx.contain(|cx| (self.release)(cx, side, key, value))))
        })?;
        self.remove(cx, side, key, time)
    }
}

#[derive(Debug)]
pub(super) struct UnmatchedLayout;

impl Layout for UnmatchedLayout {
    fn kind(&self) -> &'static str {
        "unmatched"
    }

    fn parts<'a>(&self, _: &'a [u8], _: Option<&'a [u8]>) -> Option<(&'a [u8], Option<&'a [u8]>)> {
        None
    }

    fn apply(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        record.value.map(values_of).transpose()?;
        local_key(key, |key| KeyValueLayout.apply(local, key, record))?
    }

    fn get<'a>(&self, local: &'a mut Local, key: &[u8]) -> Result<Option<Timestamped<&'a [u8]>>, StateError> {
        local_key(key, |key| KeyValueLayout.get(local, key))?
    }
}

fn put_key(out: &mut Vec<u8>, time: i64, side: Side, key: &[u8]) {
    out.extend(time.to_be_bytes());
    out.push(side as u8);
    out.extend_from_slice(key);
}

fn local_key<T>(logged: &[u8], work: impl FnOnce(&[u8]) -> T) -> Result<T, StateError> {
    let mut fields = Fields(logged);
    match (fields.i64(), fields.u8()) {
        (Some(time @ 0..), Some(side @ (0 | 1))) => {
            Ok(with_joined(&[&[side], &time.to_be_bytes(), fields.0], work))
        }
        _ => Err(StateError::Corrupt("a key is not that of an unmatched record".into())),
    }
}

fn values_of(list: &[u8]) -> Result<impl Iterator<Item = &[u8]>, StateError> {
    fn next<'a>(fields: &mut Fields<'a>) -> Option<&'a [u8]> {
        fields.sized()?.get(1..)
    }
    let mut fields = Fields(list);
    let (flag, count, mut values) = (fields.u8(), fields.i32(), Fields(fields.0));
    let is_whole = count.is_some_and(|count| (0..count).all(|_| next(&mut fields).is_some()));
    if flag != Some(EMPTY_LIST[0]) || !is_whole || !fields.0.is_empty() {
        return Err(StateError::Corrupt("a value is not a list of unmatched records".into()));
    }
    Ok(std::iter::from_fn(move || next(&mut values)))
}
