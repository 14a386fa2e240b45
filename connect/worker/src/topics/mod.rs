//! The three topics. Each worker follows all of them, and writes to all of them.

mod configs;
mod offsets;
mod statuses;

pub(crate) use configs::{ConfigTopic, Configs};
pub(crate) use connector::log::{Log, Readers};
pub(crate) use connector::writer::{Unit, Writer, new_producer, write_all};
pub(crate) use offsets::{OffsetStore, OffsetTable};
pub(crate) use statuses::{Statuses, commit_prefix, status_record};
