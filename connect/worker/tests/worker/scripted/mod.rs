//! Two classes of connectors whose tasks do only what their test tells them.

mod classes;
mod sink;
mod source;

pub use classes::{SINK, SOURCE, Tasks, catalog};
pub use sink::Verdict;
pub use source::{TOPIC, offset, partition, record};
