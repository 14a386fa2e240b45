//! Rebuilds a store from its changelog.

use std::sync::Arc;

use super::cursor::Cursor;
use super::layout::Layout;
use super::local::{Checkpoint, Local};
use crate::error::StateError;
use crate::record::RawRecord;

const WIPE_BATCH_BYTES: usize = 1 << 20;

/// Writes changelog records into a store, on any thread, while no task uses that store.
pub struct Restorer {
    pub(crate) local: Local,
    pub(crate) layout: Arc<dyn Layout>,
}

impl Restorer {
    /// Where the restore continues. Without a checkpoint, call [`Self::wipe`] and read the whole changelog.
    pub fn checkpoint(&self) -> Result<Option<Checkpoint>, StateError> {
        self.local.checkpoint()
    }

    /// Buffers the next record of the changelog. Fails if it does not have the format of the store.
    pub fn apply(&mut self, record: &RawRecord<'_>) -> Result<(), StateError> {
        let key = record.key.ok_or_else(|| StateError::Corrupt("a changelog record has no key".into()))?;
        self.layout.restore(&mut self.local, key, record)?;
        self.local.check_keys()
    }

    /// An estimate of the memory that [`Self::commit`] frees.
    pub fn buffered_bytes(&self) -> usize {
        self.local.bytes()
    }

    /// Writes the buffered records and the checkpoint as one sorted batch. After an error, drop the restorer.
    pub fn commit(&mut self, checkpoint: Checkpoint) -> Result<(), StateError> {
        self.layout.sweep(&mut self.local)?;
        Local::commit(&mut [(&mut self.local, Some(checkpoint))])
    }

    /// Whether the store has no rows.
    pub fn is_empty(&mut self) -> Result<bool, StateError> {
        Ok(Cursor::new(Vec::new(), self.layout.rows_end()).next(&mut self.local)?.is_none())
    }

    /// Empties the store. The checkpoint goes first, so that the rest is not trusted after a crash.
    pub fn wipe(&mut self) -> Result<(), StateError> {
        self.local.delete_checkpoint()?;
        let mut cursor = Cursor::new(Vec::new(), None);
        while let Some((key, _)) = cursor.next(&mut self.local)? {
            self.local.delete(&key);
            if self.local.bytes() > WIPE_BATCH_BYTES {
                Local::commit(&mut [(&mut self.local, None)])?;
            }
        }
        Local::commit(&mut [(&mut self.local, None)])
    }
}
