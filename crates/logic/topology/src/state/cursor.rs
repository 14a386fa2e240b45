//! A scan that borrows nothing, so that its user can write and forward between two entries.

use std::collections::VecDeque;
use std::ops::ControlFlow;

use super::keyspace::Direction;
use super::local::Local;
use crate::error::StateError;

const PAGE_ENTRIES_MAX: usize = 64;

/// A local key and its value.
type Entry = (Vec<u8>, Vec<u8>);

/// Reads a range page by page. Writes ahead of the cursor may or may not be seen.
pub(crate) struct Cursor {
    from: Vec<u8>,
    to: Option<Vec<u8>>,
    pub direction: Direction,
    page: VecDeque<Entry>,
    is_last_page: bool,
}

impl Cursor {
    /// The keys in `from..to`, ascending.
    pub fn new(from: Vec<u8>, to: Option<Vec<u8>>) -> Self {
        Self { from, to, direction: Direction::Forward, page: VecDeque::new(), is_last_page: false }
    }

    pub fn next(&mut self, local: &mut Local) -> Result<Option<Entry>, StateError> {
        if self.page.is_empty() && !self.is_last_page {
            local.scan(&self.from, self.to.as_deref(), self.direction, &mut |key, value| {
                self.page.push_back((key.to_vec(), value.to_vec()));
                if self.page.len() < PAGE_ENTRIES_MAX {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                }
            })?;
            match (self.page.get(PAGE_ENTRIES_MAX - 1), self.direction) {
                (Some((last, _)), Direction::Forward) => self.from = after(last),
                (Some((last, _)), Direction::Backward) => self.to = Some(last.clone()),
                (None, _) => self.is_last_page = true,
            }
        }
        Ok(self.page.pop_front())
    }
}

/// The smallest key that is larger than `key`.
pub(crate) fn after(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}

/// The smallest key that is larger than all keys with this prefix, if there is one.
pub(crate) fn after_prefix(prefix: &[u8]) -> Option<Vec<u8>> {
    let last = prefix.iter().rposition(|byte| *byte != u8::MAX)?;
    Some([&prefix[..last], &[prefix[last] + 1]].concat())
}
