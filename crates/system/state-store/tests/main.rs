//! The tests of the database, on real files.
#![allow(clippy::unwrap_used)]

mod compactions;
mod crashes;
mod faults;
mod model;

use std::ops::ControlFlow;

use topology::StateError;
use topology::runtime::{Direction, Keyspace, TaskId, Write};
use types::PartitionIndex;

/// With this budget, a batch of [`LARGE`] rows is a bulk load.
const MEMORY_BYTES: usize = 256 << 10;
const LARGE: u32 = 300;

fn task(partition: i32) -> TaskId {
    TaskId { subtopology: 1, partition: PartitionIndex(partition) }
}

/// Sets the first `rows` keys to one value.
fn batch(rows: u32, value: u32) -> Vec<Write> {
    (0..rows).map(|key| (key.to_be_bytes().into(), Some(value.to_be_bytes().into()))).collect()
}

fn scan(
    keyspace: &dyn Keyspace,
    [from, to]: [&[u8]; 2],
    direction: Direction,
    rows_max: usize,
) -> Result<Vec<Write>, StateError> {
    let mut rows = Vec::new();
    keyspace.scan(from, to, direction, &mut |key, value| {
        rows.push((key.to_vec(), Some(value.to_vec())));
        if rows.len() < rows_max { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(rows)
}

fn all(keyspace: &dyn Keyspace) -> Result<Vec<Write>, StateError> {
    scan(keyspace, [&[0], &[255; 9]], Direction::Forward, usize::MAX)
}
