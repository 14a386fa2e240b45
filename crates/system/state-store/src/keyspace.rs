//! The reads and writes of one task.

use std::hint::black_box;
use std::sync::Arc;

use fjall::Slice;
use smallvec::SmallVec;
use topology::StateError;
use topology::runtime::{Direction, KEY_BYTES_MAX, Keyspace, Row, VALUE_BYTES_MAX, Visit};

use crate::engine::{Engine, Space};
use crate::error::Fault;
use crate::{chain, tree};

/// A batch that would take this much of a memtable is worth the syncs of a bulk load.
const BULK_BYTES_MIN: usize = 4 << 20;
/// An estimate of what a memtable needs for a row, beyond its key and value.
const ROW_BYTES: usize = 128;
const PREFETCHED_ROWS: usize = 64;

pub(crate) struct DiskKeyspace {
    pub space: Arc<Space>,
    pub engine: Arc<Engine>,
}

impl Keyspace for DiskKeyspace {
    fn get(&self, key: &[u8], value: &mut Vec<u8>) -> Result<bool, StateError> {
        let found = self.read(|rows| rows.get(stored(key)))?;
        Ok(found.inspect(|found| value.extend_from_slice(found)).is_some())
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), StateError> {
        self.read(|rows| {
            let mut range = rows.range(stored(from)..stored(to));
            while let Some(row) = direction.next(&mut range) {
                let (key, value) = row.into_inner()?;
                if visit(&key[1..], &value).is_break() {
                    break;
                }
            }
            Ok(())
        })
    }

    fn apply(&self, batch: &[Row<'_>]) -> Result<(), StateError> {
        let Self { space, engine } = self;
        let bytes = measure(batch).map_err(|fault| engine.error(fault))?;
        let is_large = bytes >= BULK_BYTES_MIN.min(engine.memtable_bytes_max / 4);
        if !is_large {
            engine.make_room(bytes)?;
        }
        let mut batches = space.batches.write();
        let number = batches.ok_or_else(|| engine.error(Fault::Wiped))?;
        let rows = prefetching(batch).map(|(key, value)| (Slice::new(&stored(key)), value.map(Slice::new)));
        let rows = chain::link(&space.rows, number).chain(rows);
        engine.change(|| {
            // The first link must not depend on a journal, and a journaled batch starts no compaction.
            if is_large || number == 0 || space.demand.is_due() {
                // Unlike a bulk load, this call reports that fjall's thread has failed.
                engine.fjall.persist(fjall::PersistMode::Buffer)?;
                return tree::load(&space.rows, rows, &space.demand);
            }
            let mut journaled = engine.fjall.batch();
            rows.for_each(|(key, value)| match value {
                Some(value) => journaled.insert(&space.rows, key, value),
                None => journaled.remove(&space.rows, key),
            });
            journaled.commit()
        })?;
        *batches = Some(number + 1);
        Ok(())
    }
}

impl DiskKeyspace {
    fn read<T>(&self, work: impl FnOnce(&fjall::Keyspace) -> fjall::Result<T>) -> Result<T, StateError> {
        self.space.demand.note_read();
        let batches = self.space.batches.read();
        let result = batches.ok_or(Fault::Wiped).and_then(|_| Ok(work(&self.space.rows)?));
        result.map_err(|fault| self.engine.error(fault))
    }
}

/// Sorted rows are scattered in memory. If some are touched in a tight loop, the processor waits for all of them at once.
fn prefetching<'a>(batch: &'a [Row<'a>]) -> impl Iterator<Item = &'a Row<'a>> {
    batch.chunks(PREFETCHED_ROWS).flat_map(|rows| {
        for (key, value) in rows {
            black_box((key.first().copied(), value.and_then(<[u8]>::last).copied()));
        }
        rows
    })
}

/// A key as fjall has it. A key beyond the limit, at which fjall would panic, is cut to one that still exceeds the limit,
/// and that therefore has the same place among all stored keys.
fn stored(key: &[u8]) -> SmallVec<u8, 128> {
    let mut stored = SmallVec::from([chain::DATA]);
    stored.extend(&key[..key.len().min(KEY_BYTES_MAX + 1)]);
    stored
}

const _: () = assert!(KEY_BYTES_MAX + 2 <= u16::MAX as usize);

/// What a batch and its two links would take of a memtable. Fails if a row is too long.
fn measure(batch: &[Row<'_>]) -> Result<usize, Fault> {
    batch.iter().try_fold(2 * ROW_BYTES, |sum, (key, value)| match value.map_or(0, <[u8]>::len) {
        _ if key.len() > KEY_BYTES_MAX => Err(Fault::KeyTooLong(key.len())),
        bytes if bytes > VALUE_BYTES_MAX => Err(Fault::ValueTooLong(bytes)),
        bytes => Ok(sum + ROW_BYTES + key.len() + bytes),
    })
}
