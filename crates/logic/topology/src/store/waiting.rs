//! A store of keys that wait for a time, for `suppress` and for the expiry of rows. Each value ends with the time of its key.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::ControlFlow;

use crate::engine::Context;
use crate::error::{Flow, StateError};
use crate::graph::StoreId;
use crate::record::{Headers, RawRecord, Timestamped};
use crate::state::{Direction, Layout, Local, Map, Visit, with_joined};

/// Followed by the key.
const VALUE: &[u8] = &[0];
/// Followed by the time and the key, which is called a ticket. The value is empty.
const TICKET: &[u8] = &[1];
const END: &[u8] = &[2];
const TICKET_HEAD_BYTES: usize = 9;
const FRONT_TICKETS_MAX: usize = 256;

#[derive(Debug)]
pub(crate) struct WaitingLayout {
    /// Checks the value and the headers of a restored record.
    pub check: fn(&[u8], &Headers) -> Result<(), StateError>,
}

impl Layout for WaitingLayout {
    fn kind(&self) -> &'static str {
        "waiting"
    }

    fn apply(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        record.value.map_or(Ok(()), |value| (self.check)(value, &record.headers))?;
        write(local, key, record.value, &mut Front::default())
    }

    fn get<'a>(&self, local: &'a mut Local, key: &[u8]) -> Result<Option<Timestamped<&'a [u8]>>, StateError> {
        let value = with_joined(&[VALUE, key], |key| local.get(key))?;
        value.map(|value| Ok(Timestamped { value, timestamp: time_of(value)? })).transpose()
    }
}

/// All tickets before `end`. With them in memory, few records need a scan, and scans pass few deleted tickets.
#[derive(Default)]
struct Front {
    tickets: BTreeSet<Vec<u8>>,
    end: Vec<u8>,
}

impl Front {
    fn insert(&mut self, ticket: &[u8]) {
        if *ticket < *self.end {
            self.tickets.insert(ticket.to_vec());
        }
        if self.tickets.len() > FRONT_TICKETS_MAX {
            self.end = self.tickets.pop_last().expect("the front is full");
        }
    }

    fn first(&mut self, local: &mut Local) -> Result<Option<&[u8]>, StateError> {
        if self.tickets.is_empty() && self.end != END {
            let from = std::mem::replace(&mut self.end, END.to_vec());
            local.scan(TICKET.max(&from), Some(END), Direction::Forward, &mut |ticket, _| {
                self.insert(ticket);
                if self.end == END { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })?;
        }
        Ok(self.tickets.first().map(Vec::as_slice))
    }
}

/// The store in a task. As in Java, its changes are logged at commits. `Context::read` finds the value of a key.
pub(crate) struct Waiting {
    pub id: StoreId,
    front: RefCell<Front>,
    unlogged: RefCell<Map<Vec<u8>, ()>>,
}

impl Waiting {
    pub fn new(id: StoreId) -> Self {
        Self { id, front: RefCell::default(), unlogged: RefCell::default() }
    }

    /// `None` removes the key.
    pub fn set(&self, cx: &mut Context<'_>, key: &[u8], value: Option<&[u8]>) -> Flow {
        cx.task.needs_commit = true;
        self.unlogged.borrow_mut().entry_ref(key).or_default();
        cx.local(self.id, |local| write(local, key, value, &mut self.front.borrow_mut()))
    }

    /// Puts the first key into `key`, in the order of times and then of keys. Returns `false` if no time is at most `time_max`.
    pub fn first(&self, cx: &mut Context<'_>, time_max: i64, key: &mut Vec<u8>) -> Flow<bool> {
        cx.local(self.id, |local| {
            let mut front = self.front.borrow_mut();
            let Some(ticket) = front.first(local)? else { return Ok(false) };
            let (head, first) = ticket.split_at(TICKET_HEAD_BYTES.min(ticket.len()));
            first.clone_into(key);
            Ok(time_of(head)? <= time_max)
        })
    }

    /// Visits all keys with their values.
    pub fn visit(&self, cx: &mut Context<'_>, visit: Visit<'_>) -> Flow {
        let mut visit = |key: &[u8], value: &[u8]| visit(&key[VALUE.len()..], value);
        cx.local(self.id, |local| local.scan(VALUE, Some(TICKET), Direction::Forward, &mut visit))
    }

    /// Logs the changed keys in their order, with the time of the wall clock. Tombstones get no headers.
    pub fn log(&self, cx: &mut Context<'_>, headers: &Headers) -> Flow {
        let (mut keys, mut value) = (Vec::from_iter(self.unlogged.take().into_keys()), Vec::new());
        keys.sort_unstable();
        keys.iter().try_for_each(|key| {
            let mut record = RawRecord::new(Some(key), None, cx.now_ms);
            value.clear();
            if cx.read(self.id, key, &mut value)?.is_some() {
                (record.value, record.headers) = (Some(&value[..]), headers.clone());
            }
            cx.log(self.id, &record)
        })
    }
}

fn write(local: &mut Local, key: &[u8], value: Option<&[u8]>, front: &mut Front) -> Result<(), StateError> {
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
        with_joined(&[TICKET, &time.to_be_bytes(), key], |ticket| {
            local.delete(ticket);
            front.tickets.remove(ticket);
        });
    }
    if let Some(time) = new.filter(|_| old != new) {
        with_joined(&[TICKET, &time.to_be_bytes(), key], |ticket| {
            local.put(ticket, &[]);
            front.insert(ticket);
        });
    }
    Ok(())
}

fn time_of(bytes: &[u8]) -> Result<i64, StateError> {
    let time = bytes.last_chunk().map(|time| i64::from_be_bytes(*time)).filter(|time| *time >= 0);
    time.ok_or_else(|| StateError::Corrupt("a waiting key has no valid time".into()))
}
