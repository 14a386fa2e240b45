//! The order in which the keys of a store become due, for `suppress`, the expiry of rows, and joins.
//!
//! A *ticket* is a local key that consists of the byte of its queue, a time and any rest. The owner of the store writes and
//! deletes the tickets, and tells the queue about each.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::ControlFlow;

use crate::error::StateError;
use crate::state::{Direction, Local, split_timestamp, with_joined};

const FRONT_TICKETS_MAX: usize = 256;

pub(crate) struct Queue {
    lane: u8,
    front: RefCell<Front>,
}

/// All tickets before `end`. With them in memory, few records need a scan, and scans pass few deleted tickets.
#[derive(Default)]
struct Front {
    tickets: BTreeSet<Vec<u8>>,
    end: Vec<u8>,
}

impl Queue {
    /// The tickets that begin with the byte `lane`.
    pub fn new(lane: u8) -> Self {
        Self { lane, front: RefCell::default() }
    }

    /// Calls `work` with the bytes of a ticket.
    pub fn ticket<T>(&self, time: i64, rest: &[u8], work: impl FnOnce(&[u8]) -> T) -> T {
        with_joined(&[&[self.lane], &time.to_be_bytes(), rest], work)
    }

    pub fn insert(&self, ticket: &[u8]) {
        self.front.borrow_mut().insert(ticket);
    }

    /// Returns `false` if the ticket is known not to exist.
    pub fn remove(&self, ticket: &[u8]) -> bool {
        let mut front = self.front.borrow_mut();
        *ticket >= *front.end || front.tickets.remove(ticket)
    }

    /// The time of the first ticket, unless that is after `time_max`. Its rest then replaces the content of `rest`.
    pub fn first(
        &self,
        local: &mut Local,
        time_max: i64,
        rest: &mut Vec<u8>,
    ) -> Result<Option<i64>, StateError> {
        let (mut front, end) = (self.front.borrow_mut(), [self.lane + 1]);
        if front.tickets.is_empty() && front.end != end {
            let from = std::mem::replace(&mut front.end, end.to_vec()).max(vec![self.lane]);
            local.scan(&from, Some(&end), Direction::Forward, &mut |ticket, _| {
                front.insert(ticket);
                if front.end == end { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })?;
        }
        let first = front.tickets.first().map(|ticket| split_timestamp(&ticket[1..])).transpose()?;
        let Some(due) = first.filter(|first| first.timestamp <= time_max) else { return Ok(None) };
        due.value.clone_into(rest);
        Ok(Some(due.timestamp))
    }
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
}
