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
mod codec;
mod engine;
mod error;
mod graph;
mod join;
mod processor;
mod record;
mod state;
mod store;
mod stream;
mod table;
mod task;
mod test_driver;
mod topic;
mod topology;

pub use aggregate::{Cogrouped, Grouped, GroupedTable};
pub use builder::Builder;
pub use codec::{BigEndian, Codec, CodecError, Data, Item, Json, Nullable, Part, Place, Raw, Text, Void};
pub use engine::{Context, DropReason, Origin, Schedule, Timer};
pub use error::{BoxError, BuildError, Halt, Mistake, OnError, Stage, StateError, TaskError};
pub use graph::{Description, InternalTopic, NodeDescription, OffsetReset, SourceTopic, Subtopology};
pub use processor::{FixedKey, Processor, ProcessorContext};
pub use record::{Header, Headers, Record, Timestamped};
pub use store::{AnyStore, KeyValueStore, KeyValueView, Rows, Store};
pub use stream::{KeyChanged, KeyKept, Partitioned, Rekeyed, Repartition, Stream};
pub use table::Table;
pub use test_driver::{TestDriver, TestOptions};
pub use topic::Topic;
pub use topology::Topology;

/// What runtimes and storage engines need, and applications do not.
pub mod runtime {
    pub use crate::engine::{Output, SendError, TaskId, TaskSettings, partition_of};
    pub use crate::graph::{Destination, StoreDescription};
    pub use crate::record::{OwnedRecord, RawRecord};
    pub use crate::state::{Checkpoint, Direction, Keyspace, MemoryKeyspace, Restorer, Visit, Write};
    pub use crate::task::{Batch, Buffered, InputOffset, Progress, Task, Wait};
}
