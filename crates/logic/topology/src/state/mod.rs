//! State as bytes. Nothing here knows tasks or codecs, so restores and queries can run on any thread.

mod arrivals;
mod cursor;
mod entries;
mod history;
mod joined_key;
mod keyspace;
mod layout;
mod local;
mod restorer;
mod sort_key;
mod versioned;
mod writes;

pub(crate) use arrivals::{Arrivals, Rank};
pub(crate) use cursor::{Cursor, after, after_prefix};
pub(crate) use history::History;
pub(crate) use joined_key::with_joined;
pub use keyspace::{
    Direction, KEY_BYTES_MAX, Keyspace, LAYOUT_VERSION, MemoryKeyspace, Row, VALUE_BYTES_MAX, Visit, Write,
};
pub(crate) use layout::{CHANGELOG_MARGIN_MS, KeyValueLayout, Layout, admit_key, split_timestamp};
pub use local::Checkpoint;
pub(crate) use local::{Local, prefix_of};
pub use restorer::Restorer;
pub(crate) use versioned::VersionedLayout;
pub use versioned::{Validity, Version};

/// A hash map whose order is the same in each run.
pub(crate) type Map<K, V> = hashbrown::HashMap<K, V, foldhash::fast::FixedState>;
