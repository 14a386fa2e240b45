//! Runs the tasks of a topology on a cluster. Programs depend on the package `milena-streams`.
//!
//! | threads of an instance | module | work |
//! |---|---|---|
//! | one | `supervisor` | starts and joins the others, follows the topics, purges repartition topics, ends a bounded run |
//! | `num.stream.threads` | `worker` | each is a member of the group, runs active tasks, and commits |
//! | one for each worker | `restore` | reads changelogs, for new active tasks, standbys and warm-ups |
//! | one | `global` | fills the global stores |
//! | one for two workers | | the tokio runtime of the clients: heartbeats, fetches, sends |
//!
//! `rules` has the decisions, without IO. `group` hides which of the two group protocols is in use.
//!
//! *Invariant:* local state has only what Kafka has committed, and one thread at a time writes that of a task.
//!
//! *Invariant:* a task is reported as released only after its commit, and each transaction has offsets.

mod application;
mod cluster;
mod error;
mod fetched;
mod global;
mod group;
mod instance;
mod metrics;
mod queries;
mod restore;
mod rules;
mod settings;
mod shared;
mod state;
mod supervisor;
mod takeover;
mod topics;
mod worker;

pub use self::metrics::{Metrics, TaskMetrics, Waiting, WorkerMetrics};
pub use application::{Application, Connect};
pub use error::StreamsError;
pub use instance::Instance;
pub use queries::{Endpoint, Location, Query, QueryError};
pub use rules::lifecycle::Role;
pub use takeover::{Migration, MigrationReport, PortReport};
