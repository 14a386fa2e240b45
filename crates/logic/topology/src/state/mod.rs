//! State as bytes. Nothing here knows tasks or codecs, so restores and queries can run on any thread.

mod cursor;
mod keyspace;
mod layout;
mod local;
mod restorer;

pub(crate) use cursor::{Cursor, after, after_prefix};
pub use keyspace::{Direction, Keyspace, MemoryKeyspace, Visit, Write};
pub(crate) use layout::{KeyValueLayout, Layout, split_timestamp};
pub use local::Checkpoint;
pub(crate) use local::{Local, prefix_of};
pub use restorer::Restorer;

/// A hash map whose order is the same in each run.
pub(crate) type Map<K, V> = hashbrown::HashMap<K, V, foldhash::fast::FixedState>;
