//! A store of keys that wait for a time, for `suppress` and for the expiry of rows. Each value ends with the time of its key.

use std::cell::{Cell, RefCell};

use types::java_order::HashOrder;

use super::queue::Queue;
use crate::engine::Context;
use crate::error::{Flow, StateError};
use crate::graph::StoreId;
use crate::record::{Headers, RawRecord, Timestamped};
use crate::state::{Direction, Layout, Local, Map, Visit, with_joined};

/// Followed by the key.
const VALUE: &[u8] = &[0];
/// Followed by the time and the key. The value is empty.
const TICKET: u8 = 1;

#[derive(Debug)]
pub(crate) struct WaitingLayout {
    /// Checks the value and the headers of a restored record.
    pub check: fn(&[u8], &Headers) -> Result<(), StateError>,
}

impl Layout for WaitingLayout {
    fn kind(&self) -> &'static str {
        "waiting"
    }

    /// The values of an expiry are only times.
    fn parts<'a>(&self, key: &'a [u8], value: Option<&'a [u8]>) -> Option<(&'a [u8], Option<&'a [u8]>)> {
        Some((key, super::Held::decode(value?).ok()?.0.new))
    }

    fn apply(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        record.value.map_or(Ok(()), |value| (self.check)(value, &record.headers))?;
        write(local, key, record.value, &Queue::new(TICKET))
    }

    fn get<'a>(&self, local: &'a mut Local, key: &[u8]) -> Result<Option<Timestamped<&'a [u8]>>, StateError> {
        let value = with_joined(&[VALUE, key], |key| local.get(key))?;
        value.map(|value| Ok(Timestamped { value, timestamp: time_of(value)? })).transpose()
    }
}

/// The store in a task. As in Java, its changes are logged at commits. `Context::read` finds the value of a key.
pub(crate) struct Waiting {
    pub id: StoreId,
    queue: Queue,
    /// The changed keys, numbered by their first changes.
    unlogged: RefCell<Map<Vec<u8>, usize>>,
    order: Cell<HashOrder>,
}

impl Waiting {
    pub fn new(id: StoreId) -> Self {
        Self { id, queue: Queue::new(TICKET), unlogged: RefCell::default(), order: Cell::default() }
    }

    /// `None` removes the key.
    pub fn set(&self, cx: &mut Context<'_>, key: &[u8], value: Option<&[u8]>) -> Flow {
        cx.task.needs_commit = true;
        let age = self.unlogged.borrow().len();
        self.unlogged.borrow_mut().entry_ref(key).or_insert(age);
        cx.local(self.id, |local| write(local, key, value, &self.queue))
    }

    /// Puts the first key into `key`, in the order of times and then of keys. Returns `false` if no time is at most `time_max`.
    pub fn first(&self, cx: &mut Context<'_>, time_max: i64, key: &mut Vec<u8>) -> Flow<bool> {
        Ok(cx.local(self.id, |local| self.queue.first(local, time_max, key))?.is_some())
    }

    /// Visits all keys with their values.
    pub fn visit(&self, cx: &mut Context<'_>, visit: Visit<'_>) -> Flow {
        let mut visit = |key: &[u8], value: &[u8]| visit(&key[VALUE.len()..], value);
        cx.local(self.id, |local| local.scan(VALUE, Some(&[TICKET]), Direction::Forward, &mut visit))
    }

    /// Logs the changed keys in the order of Java's hash table, with the time of the wall clock. Tombstones get no headers.
    pub fn log(&self, cx: &mut Context<'_>, headers: &Headers) -> Flow {
        let (unlogged, mut order, mut value) = (self.unlogged.take(), self.order.get(), Vec::new());
        order.grow_to(unlogged.len());
        self.order.set(order);
        let hash = |key: &[u8]| {
            key.iter().fold(1_i32, |hash, byte| hash.wrapping_mul(31).wrapping_add(byte.cast_signed().into()))
        };
        let mut keys =
            Vec::from_iter(unlogged.iter().map(|(key, age)| ((order.place(hash(key)), *age), key)));
        keys.sort_unstable_by_key(|(place, _)| *place);
        keys.into_iter().try_for_each(|(_, key)| {
            let mut record = RawRecord::new(Some(key), None, cx.now_ms);
            value.clear();
            if cx.read(self.id, key, &mut value)?.is_some() {
                (record.value, record.headers) = (Some(&value[..]), headers.clone());
            }
            cx.log(self.id, &record)
        })
    }
}

fn write(local: &mut Local, key: &[u8], value: Option<&[u8]>, queue: &Queue) -> Result<(), StateError> {
    let new = value.map(time_of).transpose()?;
    let old = with_joined(&[VALUE, key], |key| {
        let old = local.get(key)?.map(time_of).transpose();
        match value {
            Some(value) => local.put(key, &[value]),
            None => local.delete(key),
        }
        old
    })?;
    if let Some(time) = old.filter(|_| old != new) {
        queue.ticket(time, key, |ticket| {
            local.delete(ticket);
            queue.remove(ticket);
        });
    }
    if let Some(time) = new.filter(|_| old != new) {
        queue.ticket(time, key, |ticket| {
            local.put(ticket, &[]);
            queue.insert(ticket);
        });
    }
    Ok(())
}

fn time_of(bytes: &[u8]) -> Result<i64, StateError> {
    let time = bytes.last_chunk().map(|time| i64::from_be_bytes(*time)).filter(|time| *time >= 0);
    time.ok_or_else(|| StateError::Corrupt("a waiting key has no valid time".into()))
}
