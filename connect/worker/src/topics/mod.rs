//! The three topics. Each worker follows all of them, and writes to all of them.

mod configs;
mod log;
mod offsets;
mod statuses;
mod writer;

pub(crate) use configs::{ConfigTopic, Configs};
pub(crate) use log::{Log, Readers};
pub(crate) use offsets::{OffsetStore, OffsetTable};
pub(crate) use statuses::{Statuses, status_record};
pub(crate) use writer::{Unit, Writer, new_producer, write_all};
