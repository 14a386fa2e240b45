//! Kafka Streams for Rust, on clusters of Milena and of Apache Kafka 4.2 or later.
//!
//! ```no_run
//! use milena_streams::{BoxError, Builder, Connect, Topic};
//!
//! #[tokio::main]
//! async fn main() -> Result<(), BoxError> {
//!     let app = Builder::new("word-count");
//!     app.stream(Topic::<(), String>::new("lines"))
//!         .flat_map_values(|line| line.split_whitespace().map(str::to_lowercase).collect::<Vec<_>>())
//!         .group_by("by-word", |_, word| word.clone())
//!         .count("counts")
//!         .to(Topic::new("word-counts"));
//!     app.build()?.connect("localhost:9092").exactly_once().run(tokio::signal::ctrl_c()).await?;
//!     Ok(())
//! }
//! ```
//!
//! | to | begin with |
//! |---|---|
//! | say what an application does | [`Builder`], [`Stream`], [`Table`] |
//! | test it without a broker | [`TestDriver`] |
//! | configure and run it | [`Application`] |
//! | query its state, and see why a task waits | [`Instance`] |
//!
//! *Boundary:* nothing but names: the code is in the crates `topology` and `streams`.

/// The programs on the page, as tests of this crate.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/streams.md")]
struct Page;

#[doc(inline)]
pub use client::{ClientError, ErrorCode, Offset, PartitionIndex, TopicName, TopicPartition, Uuid};
#[doc(inline)]
pub use streams::{
    Application, Connect, Endpoint, Instance, Location, Metrics, Query, QueryError, Role, StreamsError,
    TaskMetrics, Waiting, WorkerMetrics,
};
#[doc(inline)]
pub use topology::runtime::{StoreDescription, TaskId};
#[doc(inline)]
pub use topology::{
    AnyStore, BigEndian, BoxError, BuildError, Builder, Calls, Codec, CodecError, Cogrouped, Context, Data,
    Description, Diff, Difference, DropReason, FixedKey, ForeignKeyJoin, GlobalStoreDescription, GlobalTable,
    Grouped, GroupedTable, Halt, Header, Headers, Hopping, Impact, InternalTopic, Item, JoinGrace,
    JoinWindow, Json, KeyChanged, KeyKept, KeyValueStore, KeyValueView, Mistake, NodeDescription, Nullable,
    OffsetReset, OnError, Origin, Outline, OutlineError, Part, Partitioned, Place, Processor,
    ProcessorContext, Raw, Record, Rekeyed, Repartition, Rows, Schedule, Session, SessionCodec, SessionStore,
    Sessions, Sliding, SourceTopic, Stage, StateError, Store, Stream, StreamJoin, Subtopology, Table,
    TaskError, TestDriver, TestOptions, Text, Timer, Timestamped, Topic, Topology, Tumbling, Unlimited,
    Until, Validity, Version, VersionedStore, VersionedView, Void, WindowCodec, WindowKey, WindowRows,
    WindowStore, WindowView, Windowed, WindowedCogroup, WindowedGroup, Windows,
};
