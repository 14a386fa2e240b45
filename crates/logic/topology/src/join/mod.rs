//! Joins, with a file for each pair of inputs.

mod foreign_key;
mod grace;
mod grace_buffer;
mod stream_global;
mod stream_stream;
mod stream_table;
mod table_table;

use std::sync::Arc;

pub use foreign_key::ForeignKeyJoin;
pub use grace::JoinGrace;
pub use stream_stream::{JoinWindow, StreamJoin};

/// The result for the values of both sides, if they give one.
type Joiner<V, W, R> = Arc<dyn Fn(Option<&V>, Option<&W>) -> Option<R> + Send + Sync>;

/// Which sides of a join give a result without a partner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JoinKind {
    Inner,
    Left,
    Outer,
}
