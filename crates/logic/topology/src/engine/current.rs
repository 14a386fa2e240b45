//! What accompanies a key and a value through the operators.

use std::rc::Rc;

use types::{Offset, PartitionIndex};

use crate::record::{Headers, OwnedRecord};

/// The place of an input record.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Origin {
    /// The topic.
    pub topic: Rc<str>,
    /// The partition.
    pub partition: PartitionIndex,
    /// The offset.
    pub offset: Offset,
}

/// The current record without its key and value. An operator that emits later keeps a clone, which is cheap.
#[derive(Clone, Default)]
pub(crate) struct Current {
    pub timestamp: i64,
    pub headers: Headers,
    pub origin: Option<Origin>,
    /// A copy of the input record, if it may become a dead letter.
    pub source: Option<Rc<OwnedRecord>>,
}

impl Current {
    /// For work that no record has caused.
    pub fn at(timestamp: i64) -> Self {
        Self { timestamp, ..Self::default() }
    }

    /// The memory that a clone keeps alive.
    pub fn bytes(&self) -> usize {
        self.headers.bytes() + self.source.as_ref().map_or(0, |source| source.bytes())
    }
}
