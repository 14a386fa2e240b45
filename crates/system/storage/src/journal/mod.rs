//! The journal of a data directory: one write and one sync make the newest batches of many logs durable.
//!
//! An entry is a copy of bytes of a segment. Nothing reads it, except for the [`replay`] after an unclean stop. The journal's two files
//! are written in turn. Meanwhile the logs with entries in the other file are flushed, which frees that file. A log that the journal
//! refuses, for whatever reason, is flushed as without a journal.
//!
//! *Invariants:* an entry stays until its segment is synced, and is cancelled before its bytes change in the segment
//! ([`Log::leave_journal`]). *Locks:* `releasing`, then those of one log's flush, then `state`, then the log's append mutex. A round only
//! tries a log's `entered`.

mod files;
mod format;
#[cfg(test)]
mod journal_test;
mod laps;
mod member;
mod replay;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, MutexGuard};

use ::io::{Disk, Entropy};
use types::Mutex;

use crate::segment::are_intact;
use crate::view::LogEnd;
use crate::{IoMode, Log, LogError};
use files::Files;
use format::{Place, Round};
use laps::{FormerLap, Logs, group_size, lap_bytes};
use member::{Entered, Tail};

pub use files::FILE_NAMES;
pub(crate) use member::Member;
pub use replay::{Replayed, unguarded};
pub(crate) use replay::{give_up, remedy, replay};

/// A log with more new bytes is flushed: writing them twice would cost more than a sync of their own.
const TAIL_BYTES_MAX: u64 = 128 << 10;
/// After a failure, so many rounds pass without the journal.
const RESTING_ROUNDS: u32 = 4096;

/// See the module's text. Its files exist from the first entry on.
#[derive(Debug)]
pub struct Journal {
    disk: Disk,
    directory: PathBuf,
    entropy: Entropy,
    file_bytes: u64,
    /// Held during a round.
    state: Mutex<State>,
    /// Held while logs are flushed so that entries can go.
    releasing: Mutex<()>,
    is_stalled: AtomicBool,
    is_release_due: AtomicBool,
    /// The directory is offline, and its logs are closed without a flush: the next start needs all entries.
    is_abandoned: AtomicBool,
}

#[derive(Debug, Default)]
struct State {
    files: Option<Files>,
    /// The logs with entries in the file that is being written, by their names there.
    current: Logs,
    /// `None` if the other file is free.
    former: Option<FormerLap>,
    /// Nothing is written until the files are removed.
    failure: Option<io::ErrorKind>,
    resting_rounds: u32,
}

impl State {
    /// The logs with entries, for each file that is in use.
    fn logs(&mut self) -> impl Iterator<Item = &mut Logs> {
        self.former.iter_mut().map(|lap| &mut lap.logs).chain([&mut self.current])
    }
}

/// An entry in the round that is being filled.
struct Pending<'a> {
    /// The log's index among those to commit.
    index: usize,
    log: &'a Log,
    entered: MutexGuard<'a, Option<Entered>>,
    end: LogEnd,
}

impl Journal {
    /// `bytes` is the size of both files together.
    pub(crate) fn new(disk: Disk, directory: &Path, entropy: Entropy, bytes: u64) -> Arc<Self> {
        Arc::new(Self {
            disk,
            directory: directory.to_owned(),
            entropy,
            file_bytes: bytes / 2,
            state: Mutex::default(),
            releasing: Mutex::default(),
            is_stalled: AtomicBool::new(false),
            is_release_due: AtomicBool::new(false),
            is_abandoned: AtomicBool::new(false),
        })
    }

    /// Makes the logs durable up to their present ends, see [`Log::durable_end`]. Returns for each log whether it did; the others have
    /// to be flushed. Blocks on the disk.
    pub fn commit(self: &Arc<Self>, logs: &[&Arc<Log>]) -> Vec<bool> {
        let (mut state, mut are_durable) = (self.state.lock(), vec![false; logs.len()]);
        if state.failure.is_none() && state.resting_rounds > 0 {
            state.resting_rounds -= 1;
        } else if state.failure.is_none()
            && !self.is_abandoned.load(Ordering::Acquire)
            && let Err(error) = self.write_entries(&mut state, logs, &mut are_durable)
        {
            self.fail(&mut state, &error);
        }
        if let (Some(former), Some(files)) = (&state.former, &state.files)
            && former.is_due(files.position())
            && !self.is_stalled()
        {
            self.is_release_due.store(true, Ordering::Release);
        }
        are_durable
    }

    fn write_entries(
        self: &Arc<Self>,
        state: &mut State,
        logs: &[&Arc<Log>],
        are_durable: &mut [bool],
    ) -> Result<(), LogError> {
        let mut pending = Vec::with_capacity(logs.len());
        for (index, log) in logs.iter().enumerate() {
            let Some(mut entered) = log.member.entered.try_lock() else { continue };
            let Some(name) = self.name_of(log, entered.as_ref()) else { continue };
            let Some(Tail { segment, position, end }) = log.tail(entered.as_ref()) else { continue };
            are_durable[index] = position == end.position;
            if !(1..=TAIL_BYTES_MAX.min(self.file_bytes / 2)).contains(&(end.position - position)) {
                continue;
            }
            let place = Place { log: &name, base_offset: end.base_offset, position };
            let (overlap, start) = (place.overlap() as usize, position - place.overlap());
            let bytes = (end.position - start) as usize;
            let entry_bytes = Round::entry_bytes(&name, bytes);
            if self.is_lap_over(state)? || !self.files(state)?.has_room(entry_bytes) {
                self.write_round(state, &mut pending, are_durable)?;
                if !self.make_room(state, entry_bytes)? {
                    continue;
                }
            }
            let files = self.files(state)?;
            let read = |buffer: &mut [u8]| {
                let Ok(file) = segment.file(IoMode::Blocking) else { return false };
                // The system may have failed to write pages of the file, and dropped them. Only a flush reports that.
                file.read_tail(&mut buffer[overlap..], position)
                    && file.read_exact_at(&mut buffer[..overlap], start).is_ok()
                    || file.read_exact_at(buffer, start).is_ok() && are_intact(&buffer[overlap..])
            };
            if !files.round.add(place, bytes, read) {
                continue;
            }
            let lap = files.lap;
            // Before the write: even a failed one may leave the entry on the disk.
            if entered.as_ref().is_none_or(|it| it.lap != lap) {
                state.current.insert(name.clone(), Arc::downgrade(log));
                let end = entered.as_ref().and_then(|it| it.end);
                *entered = Some(Entered { journal: Arc::downgrade(self), name, lap, end });
            }
            pending.push(Pending { index, log, entered, end });
        }
        self.write_round(state, &mut pending, are_durable)
    }

    /// `None` for a log that has moved to another data directory, or whose directory was renamed since its last entry.
    fn name_of(&self, log: &Log, entered: Option<&Entered>) -> Option<Arc<str>> {
        let path = log.directory.path();
        let name = path.file_name()?.to_str()?;
        match entered {
            Some(entered) if std::ptr::eq(entered.journal.as_ptr(), self) => {
                (*entered.name == *name).then(|| entered.name.clone())
            }
            Some(_) => None,
            None => (path.parent()? == self.directory).then(|| name.into()),
        }
    }

    fn files<'a>(&self, state: &'a mut State) -> Result<&'a mut Files, LogError> {
        match &mut state.files {
            Some(files) => Ok(files),
            none => {
                let id = self.entropy.new_id();
                Ok(none.insert(Files::create(&self.disk, &self.directory, id, self.file_bytes)?))
            }
        }
    }

    /// While the other file is not free, a lap goes on to the end of its own.
    fn is_lap_over(&self, state: &mut State) -> Result<bool, LogError> {
        let wanted = lap_bytes(state.current.len());
        Ok(state.former.is_none() && self.files(state)?.position() >= wanted)
    }

    /// Turns to the other file if that is due or the entry needs it, and the file is free. Returns whether the entry fits now.
    fn make_room(&self, state: &mut State, entry_bytes: usize) -> Result<bool, LogError> {
        if self.is_lap_over(state)? || !self.files(state)?.has_room(entry_bytes) && state.former.is_none() {
            self.files(state)?.turn();
            state.former = Some(FormerLap::new(std::mem::take(&mut state.current), self.file_bytes));
            self.is_release_due.store(true, Ordering::Release);
        }
        Ok(self.files(state)?.has_room(entry_bytes))
    }

    fn write_round(
        &self,
        state: &mut State,
        pending: &mut Vec<Pending<'_>>,
        are_durable: &mut [bool],
    ) -> Result<(), LogError> {
        let Some(files) = state.files.as_mut().filter(|_| !pending.is_empty()) else { return Ok(()) };
        files.write_round().map_err(|error| self.error(files.lap.number, error))?;
        for Pending { index, log, mut entered, end } in pending.drain(..) {
            log.member.note_durable(entered.as_mut().expect("it was set with the entry"), end);
            are_durable[index] = true;
        }
        Ok(())
    }

    /// Voids the entries of the log with this directory name, durably. Their segments are synced, or deleted.
    pub(crate) fn cancel(&self, name: &str) -> Result<(), LogError> {
        let state = &mut *self.state.lock();
        let has_entries = state.logs().any(|logs| logs.contains_key(name));
        let Some(files) = state.files.as_mut().filter(|_| has_entries) else { return Ok(()) };
        let lap_number = files.lap.number;
        if let Some(failure) = state.failure {
            return Err(self.error(lap_number, failure.into()));
        }
        files.round.cancel(name);
        let written = files.write_round().map_err(|error| self.error(lap_number, error));
        written.inspect_err(|error| self.fail(state, error))?;
        state.logs().for_each(|logs| _ = logs.remove(name));
        Ok(())
    }

    /// Whether [`Journal::release`] has work since this was last asked.
    pub fn take_release_due(&self) -> bool {
        self.is_release_due.load(Ordering::Acquire) && self.is_release_due.swap(false, Ordering::AcqRel)
    }

    /// Flushes the next logs with entries in the file that is not being written, and frees it after the last one. After a failure of the
    /// journal, it flushes all logs, and removes both files. Rounds go on meanwhile. Blocks on the disk. If that fails, the entries stay for
    /// the next call or the next start.
    pub fn release(&self) {
        let _releasing = self.releasing.lock();
        let released = self.try_release();
        if let (Err(error), false) = (&released, self.is_stalled.swap(released.is_err(), Ordering::Relaxed)) {
            tracing::warn!(%error, "the journal keeps its entries; when it is full, each log is synced alone");
        }
    }

    /// Whether the last [`Journal::release`] has failed. Does not wait for the disk.
    pub(crate) fn is_stalled(&self) -> bool {
        self.is_stalled.load(Ordering::Relaxed)
    }

    fn try_release(&self) -> Result<(), LogError> {
        let state = self.state.lock();
        if state.failure.is_some() {
            drop(state);
            self.remove_files()?;
            *self.state.lock() = State { resting_rounds: RESTING_ROUNDS, ..State::default() };
            return Ok(());
        }
        let (Some(former), Some(files)) = (&state.former, &state.files) else { return Ok(()) };
        let (logs, group_size) = (former.next_logs(files.position()), former.group_size());
        let (file, lap) = files.other();
        drop(state);
        self.flush(&logs, group_size)?;
        if !self.state.lock().former.as_mut().is_some_and(|former| former.note_flushed(&logs)) {
            return Ok(());
        }
        let begun = files::begin_lap(&file, lap).map_err(|error| self.error(lap.number, error));
        let mut state = self.state.lock();
        begun.inspect_err(|error| self.fail(&mut state, error))?;
        state.former = None;
        Ok(())
    }

    /// Ends the use of the journal, and leaves the directory as Apache Kafka needs it.
    pub(crate) fn close(&self) -> Result<(), LogError> {
        let _releasing = self.releasing.lock();
        self.state.lock().failure.get_or_insert(io::ErrorKind::NotConnected);
        self.remove_files()
    }

    /// Keeps all entries for the next start. Does not wait for the disk.
    pub(crate) fn abandon(&self) {
        self.is_abandoned.store(true, Ordering::Release);
    }

    /// `releasing` is held, and `failure` is set.
    fn remove_files(&self) -> Result<(), LogError> {
        let mut state = self.state.lock();
        let all: Vec<Logs> = state.logs().map(|logs| logs.clone()).collect();
        let last_lap = state.files.as_ref().map(|files| files.lap);
        drop(state);
        all.iter().try_for_each(|logs| self.flush(logs, group_size(logs.len())))?;
        last_lap.map_or(Ok(()), |lap| files::empty(&self.disk, &self.directory, lap))?;
        let mut state = self.state.lock();
        *state = State { failure: state.failure, ..State::default() };
        drop(state);
        files::remove(&self.disk, &self.directory)
    }

    /// Logs that were deleted need no flush.
    fn flush(&self, logs: &Logs, group_size: usize) -> Result<(), LogError> {
        let mut logs = (logs.iter())
            .filter_map(|(name, log)| log.upgrade().filter(|log| log.directory.path().ends_with(&**name)));
        while let group @ [_, ..] = &Vec::from_iter(logs.by_ref().take(group_size))[..] {
            if group.len() > 1 {
                group.iter().for_each(|log| log.begin_flush());
            }
            group.iter().try_for_each(|log| log.flush_up_to(log.durable_end()))?;
        }
        match self.is_abandoned.load(Ordering::Acquire) {
            true => Err(LogError::Failed { path: self.directory.clone() }),
            false => Ok(()),
        }
    }

    fn fail(&self, state: &mut State, error: &LogError) {
        tracing::warn!(%error, "the journal cannot be written; for a while, each log is synced alone");
        let is_full = error.is_temporary();
        state.failure = Some(if is_full { io::ErrorKind::StorageFull } else { io::ErrorKind::Other });
        self.is_release_due.store(true, Ordering::Release);
    }

    fn error(&self, lap_number: u64, source: io::Error) -> LogError {
        LogError::Io { path: files::path(&self.directory, lap_number), source }
    }
}
