//! The operators of Kafka Streams, and the tasks that run them. `README.md` says how the parts fit together.
//!
//! ```
//! # use topology::*;
//! let app = Builder::new("word-count");
//! app.stream(Topic::<(), String>::new("lines"))
//!     .flat_map_values(|line| line.split_whitespace().map(str::to_lowercase).collect::<Vec<_>>())
//!     .group_by("by-word", |_, word| word.clone())
//!     .count("counts")
//!     .to(Topic::new("word-counts"));
//!
//! let mut driver = TestDriver::new(&app.build()?);
//! driver.send("lines", (), "To be or not to be".to_owned())?;
//! assert_eq!(driver.store("counts")?.get(&"to".to_owned())?, Some(2_i64));
//! # Ok::<(), BoxError>(())
//! ```
//!
//! *Invariant:* no IO, no clock, no threads. Records, time and storage are arguments.

mod aggregate;
mod builder;
mod calls;
mod codec;
mod engine;
mod error;
mod from_name;
mod global;
mod graph;
mod join;
mod outline;
mod processor;
mod record;
mod state;
mod store;
mod stream;
mod suppress;
mod table;
mod task;
mod test_driver;
mod topic;
mod topology;
mod window;
mod windowed_store;

pub use aggregate::{Cogrouped, Grouped, GroupedTable};
pub use builder::Builder;
pub use calls::Calls;
pub use codec::{BigEndian, Codec, CodecError, Data, Item, Json, Nullable, Part, Place, Raw, Text, Void};
pub use engine::{Context, DropReason, Origin, Schedule, Timer};
pub use error::{BoxError, BuildError, Halt, Mistake, OnError, Stage, StateError, TaskError};
pub use global::GlobalTable;
pub use graph::{
    Description, GlobalStoreDescription, InternalTopic, NodeDescription, OffsetReset, SourceTopic,
    Subtopology,
};
pub use join::{ForeignKeyJoin, JoinGrace, JoinWindow, StreamJoin};
pub use outline::{Diff, Difference, Finding, FindingKind, Impact, Outline, OutlineError};
pub use processor::{FixedKey, Processor, ProcessorContext};
pub use record::{Header, Headers, Record, Timestamped};
pub use state::{Validity, Version};
pub use store::{AnyStore, KeyValueStore, KeyValueView, Rows, Store, VersionedStore, VersionedView};
pub use stream::{KeyChanged, KeyKept, Partitioned, Rekeyed, Repartition, Stream};
pub use suppress::Until;
pub use table::Table;
pub use test_driver::{TestDriver, TestOptions};
pub use topic::Topic;
pub use topology::Topology;
pub use window::{
    CustomWindows, Hopping, Sessions, Sliding, Tumbling, Unlimited, WindowedCogroup, WindowedGroup, Windows,
};
pub use windowed_store::{
    Session, SessionCodec, SessionStore, WindowCodec, WindowKey, WindowRows, WindowStore, WindowView,
    Windowed,
};

/// What runtimes and storage engines need, and applications do not.
pub mod runtime {
    pub use crate::engine::{Dropped, Output, SendError, TaskId, TaskSettings, partition_of};
    pub use crate::graph::{Destination, SourceRows, StoreDescription};
    pub use crate::outline::examine;
    pub use crate::record::{OwnedRecord, RawRecord};
    pub use crate::state::{
        Checkpoint, Direction, KEY_BYTES_MAX, Keyspace, LAYOUT_VERSION, MemoryKeyspace, Restorer, Row,
        VALUE_BYTES_MAX, Visit, Write,
    };
    pub use crate::task::{
        Batch, Buffered, GlobalTask, InputOffset, Progress, Stamp, Task, Unreadable, Wait, has_open_calls,
    };
}
