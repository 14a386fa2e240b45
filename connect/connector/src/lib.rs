//! What a connector implements, and what the worker gives to it.
//!
//! A [`Class`] makes a [`Connector`] of settings. One worker asks the connector for a [`Plan`] of tasks. Each task is a [`Source`] or
//! a [`Sink`], on any worker. Converters, transforms, offsets, transactions and retries are the worker's business.
//!
//! All connectors share one runtime, so blocking work belongs into `io::Blocking`. The worker can drop any future of a task, but then
//! drops the task, too: no method has to be safe to cancel and call again.

mod class;
pub mod clients;
mod directories;
mod fault;
pub mod log;
mod lookup;
mod notices;
mod offsets;
mod own_cluster;
pub mod reuse;
mod sink;
mod source;
pub mod writer;

pub use class::{Alterations, Catalog, Class, Connector, Context, Kind, Plan, Task, TaskContext, Wrap};
pub use directories::Directories;
pub use fault::{Fault, Step};
pub use lookup::{Lookup, Visit};
pub use notices::{Gauge, Notices};
pub use offsets::Offsets;
pub use own_cluster::OwnCluster;
pub use sink::{Feedback, Flush, Notes, Origin, Positions, Sink, SinkRecord};
pub use source::{Batch, Commit, Copies, Durable, Outlet, Source};
