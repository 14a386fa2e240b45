//! Leader epochs: the start of each in this log (KIP-101).
//!
//! They are changed in memory, with the append mutex held, and written to `leader-epoch-checkpoint` by the next flush
//! of the log: no append waits for this file. Until then, a recovery finds them in the batches, because it begins below
//! the first epoch that is not in the file ([`Log::recovery_start`]).

use replication::{EpochEnd, LeaderEpochs};
use types::{LeaderEpoch, Offset};

use crate::checkpoint::{EpochEntry, LeaderEpochCheckpoint};
use crate::files::LogDirectory;
use crate::log::State;
use crate::{Log, LogError};

impl Log {
    /// The largest leader epoch in the log.
    pub fn latest_epoch(&self) -> Option<LeaderEpoch> {
        self.epochs().latest()
    }

    /// The end of `epoch`, as in the response of OffsetForLeaderEpoch; `None`: unknown (KIP-101, KIP-279).
    pub fn end_offset_for_epoch(&self, epoch: LeaderEpoch) -> Option<EpochEnd> {
        self.epochs().end_of(epoch, self.log_end_offset())
    }

    /// As [`Log::end_offset_for_epoch`], where this log's owner leads in an epoch since an offset: the log knows of that only
    /// once it holds a record of it.
    pub fn end_offset_for_epoch_led(
        &self,
        epoch: LeaderEpoch,
        led_since: (LeaderEpoch, Offset),
    ) -> Option<EpochEnd> {
        self.epochs().end_of_led(epoch, self.log_end_offset(), led_since)
    }

    /// The leader epochs and where each began, in order.
    pub fn epoch_entries(&self) -> Vec<EpochEntry> {
        entries(&self.epochs())
    }

    /// A copy of the leader epochs.
    pub fn leader_epochs(&self) -> LeaderEpochs {
        self.epochs().clone()
    }

    /// The epoch of the record at `offset`, which may not exist.
    pub fn epoch_at(&self, offset: Offset) -> Option<LeaderEpoch> {
        self.epochs().epoch_at(offset)
    }

    /// Records that `epoch` begins at `start`, the log's end, as a new leader does before its first append (KIP-101).
    /// It is written to the file by the next flush.
    ///
    /// # Errors
    /// [`LogError::Failed`] after an earlier failure.
    pub fn assign_epoch_start(&self, epoch: LeaderEpoch, start: Offset) -> Result<(), LogError> {
        let mut state = self.lock();
        self.check_not_failed(&state)?;
        self.assign_epoch(&mut state, epoch, start);
        Ok(())
    }

    pub(crate) fn assign_epoch(&self, state: &mut State, epoch: LeaderEpoch, start: Offset) {
        let is_known =
            self.epochs().latest_entry().is_some_and(|(latest, at)| latest == epoch && start >= at);
        if epoch.0 >= 0 && !is_known {
            self.change_epochs(state, start, |epochs| epochs.assign(epoch, start));
        }
    }

    /// Changes the epochs; `change` returns whether it changed any, for batches at or above `from`.
    pub(crate) fn change_epochs(
        &self,
        state: &mut State,
        from: Offset,
        change: impl FnOnce(&mut LeaderEpochs) -> bool,
    ) {
        if change(&mut self.epochs.write()) {
            let unwritten_from = state.unwritten_epochs_from.map_or(from, |before| before.min(from));
            state.unwritten_epochs_from = Some(unwritten_from);
        }
    }

    /// Writes the checkpoint if it is outdated.
    pub(crate) fn write_epochs(&self) -> Result<(), LogError> {
        let _turn = self.flush_turn.lock();
        self.write_epochs_in_turn()
    }

    /// As [`Log::write_epochs`], for a caller that holds `flush_turn`: there is one writer at a time. The append mutex
    /// must not be held.
    pub(crate) fn write_epochs_in_turn(&self) -> Result<(), LogError> {
        if let Some(written) = self.replace_epochs()? {
            self.sync_names()?;
            self.note_written_epochs(&mut self.lock(), &written);
        }
        Ok(())
    }

    /// Replaces the checkpoint if it is outdated. The caller holds `flush_turn`, then syncs the directory, and then
    /// calls [`Log::note_written_epochs`] with the result.
    pub(crate) fn replace_epochs(&self) -> Result<Option<LeaderEpochs>, LogError> {
        let epochs = {
            let state = self.lock();
            if state.unwritten_epochs_from.is_none() {
                return Ok(None);
            }
            self.epochs().clone()
        };
        let checkpoint = LeaderEpochCheckpoint::new(self.directory.disk.clone(), &self.directory.path());
        checkpoint.replace(&entries(&epochs))?;
        Ok(Some(epochs))
    }

    pub(crate) fn note_written_epochs(&self, state: &mut State, written: &LeaderEpochs) {
        // Else an epoch has begun in the meantime, which the next flush writes.
        if *self.epochs() == *written {
            state.unwritten_epochs_from = None;
        }
    }

    /// As [`Log::write_epochs`], with the append mutex held, for a truncation: removed epochs must not return.
    pub(crate) fn write_epochs_at_once(&self, state: &mut State) -> Result<(), LogError> {
        if state.unwritten_epochs_from.is_some() {
            write_epochs(&self.directory, &self.epochs())?;
            state.unwritten_epochs_from = None;
        }
        Ok(())
    }
}

pub(crate) fn write_epochs(directory: &LogDirectory, epochs: &LeaderEpochs) -> Result<(), LogError> {
    let checkpoint = LeaderEpochCheckpoint::new(directory.disk.clone(), &directory.path());
    Ok(checkpoint.write(&entries(epochs))?)
}

pub(crate) fn entries(epochs: &LeaderEpochs) -> Vec<EpochEntry> {
    epochs.entries().map(|(epoch, start_offset)| EpochEntry { epoch, start_offset }).collect()
}
