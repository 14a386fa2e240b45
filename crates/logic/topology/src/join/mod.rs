//! Joins, with a file for each pair of inputs.

mod stream_table;
mod table_table;

/// Which sides of a join give a result without a partner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JoinKind {
    Inner,
    Left,
    Outer,
}
