//! Kafka Streams for Rust, on clusters of Milena and of Apache Kafka. Before 4.2, Kafka needs `group.protocol=classic`.
//!
//! ```no_run
//! use milena_streams::{BoxError, Builder, Connect, Topic};
//!
//! #[tokio::main]
//! async fn main() -> Result<(), BoxError> {
//!     tracing_subscriber::fmt().with_writer(std::io::stderr).init();
//!     let app = Builder::new("word-count");
//!     app.stream(Topic::<(), String>::new("lines"))
//!         .flat_map_values(|line| line.split_whitespace().map(str::to_lowercase).collect::<Vec<_>>())
//!         .group_by("by-word", |_, word| word.clone())
//!         .count("counts")
//!         .to(Topic::new("word-counts"));
//!     app.build()?.connect("localhost:9092").run(tokio::signal::ctrl_c()).await?;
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
//! | take over from Java, or change a topology | [`Application::check_port`], [`Application::migrate`] |
//! | use Avro, Protobuf or JSON Schema | the feature and the module `registry` |
//!
//! *Boundary:* nothing but names: the code is in the crates `topology`, `streams` and `streams-registry`.

/// The programs on the page, as tests of this crate.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/streams.md")]
struct Page;

#[cfg(doctest)]
#[doc = include_str!("../../../../docs/streams-deploying.md")]
struct DeployingPage;

#[cfg(doctest)]
#[doc = include_str!("../../../../docs/streams-schemas.md")]
struct SchemasPage;

#[doc(inline)]
pub use client::{ClientError, ErrorCode, Offset, PartitionIndex, TopicName, TopicPartition, Uuid};
#[doc(inline)]
pub use streams::{
    Application, Connect, Endpoint, Instance, Location, Metrics, Migration, MigrationReport, PortReport,
    Query, QueryError, Role, StreamsError, TaskMetrics, Waiting, WorkerMetrics,
};
#[doc(inline)]
pub use topology::runtime::{StoreDescription, TaskId};
#[doc(inline)]
pub use topology::{
    AnyStore, BigEndian, BoxError, BuildError, Builder, Calls, Codec, CodecError, Cogrouped, Context,
    CustomWindows, Data, Description, Diff, Difference, DropReason, Finding, FindingKind, FixedKey,
    ForeignKeyJoin, GlobalStoreDescription, GlobalTable, Grouped, GroupedTable, Halt, Header, Headers,
    Hopping, Impact, InternalTopic, Item, JoinGrace, JoinWindow, Json, KeyChanged, KeyKept, KeyValueStore,
    KeyValueView, Mistake, NodeDescription, Nullable, OffsetReset, OnError, Origin, Outline, OutlineError,
    Part, Partitioned, Place, Processor, ProcessorContext, Raw, Record, Rekeyed, Repartition, Rows, Schedule,
    Session, SessionCodec, SessionStore, Sessions, Sliding, SourceTopic, Stage, StateError, Store, Stream,
    StreamJoin, Subtopology, Table, TaskError, TestDriver, TestOptions, Text, Timer, Timestamped, Topic,
    Topology, Tumbling, Unlimited, Until, Validity, Version, VersionedStore, VersionedView, Void,
    WindowCodec, WindowKey, WindowRows, WindowStore, WindowView, Windowed, WindowedCogroup, WindowedGroup,
    Windows,
};

/// Codecs for Avro, Protobuf and JSON Schema with a schema registry. They need the feature `registry`.
///
/// ```
/// use milena_streams::registry::Registry;
/// use milena_streams::{BigEndian, BoxError, Builder, TestDriver, Topic};
///
/// let (registry, app) = (Registry::in_memory(), Builder::new("app"));
/// app.stream::<i32, i32>("in").to(Topic::with_codecs("out", BigEndian, registry.avro(r#""int""#)));
/// let mut driver = TestDriver::new(&app.build()?);
/// driver.send("in", 7, 21)?;
/// assert_eq!(driver.read::<i32, Vec<u8>>("out")?, [(7, vec![0, 0, 0, 0, 1, 42])]);
/// # Ok::<(), BoxError>(())
/// ```
#[cfg(feature = "registry")]
pub mod registry {
    #[doc(inline)]
    pub use streams_registry::{
        Reference, Registry, RegistryError, SchemaChoice, SchemaCodec, SchemaSource, SchemaText, SchemaType,
        SubjectStrategy, Version,
    };
}
