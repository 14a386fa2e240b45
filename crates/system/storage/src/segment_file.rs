//! A file of a segment: opened on demand, and found even after it was renamed.

use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, RwLockWriteGuard, Weak};

use ::io::DiskFile;
use ::io::disk::{OpenMode, no_descriptor};
use types::{Offset, RwLock};

use crate::files::{FileKind, LogDirectory};
use crate::{IoMode, LogError, failed_syncs};

/// See the module's text. A returned open file stays usable after this has closed it or was dropped.
#[derive(Debug)]
pub(crate) struct SegmentFile {
    directory: LogDirectory,
    base_offset: Offset,
    kind: FileKind,
    state: RwLock<State>,
    /// Whether it was used since its last turn ([`crate::OpenFiles`]).
    was_used: AtomicBool,
    this: Weak<Self>,
}

#[derive(Debug)]
struct State {
    /// The suffix of its name; changed with the name.
    mark: &'static str,
    open: Option<DiskFile>,
    /// Whether [`crate::OpenFiles`] gives it turns.
    has_turns: bool,
}

impl SegmentFile {
    pub(crate) fn new(directory: LogDirectory, base_offset: Offset, kind: FileKind) -> Arc<Self> {
        let state = RwLock::new(State { mark: directory.mark(), open: None, has_turns: false });
        Arc::new_cyclic(|this| Self {
            directory,
            base_offset,
            kind,
            state,
            was_used: AtomicBool::new(false),
            this: this.clone(),
        })
    }

    /// Returns the open file. A closed one is opened, unless the caller must not wait for the disk.
    pub(crate) fn get(&self, io_mode: IoMode) -> Result<DiskFile, LogError> {
        if let Some(open) = &io_mode.read_lock(&self.state)?.open {
            // Most files are used repeatedly: an unconditional store would cause contention between their readers.
            if !self.was_used.load(Ordering::Relaxed) {
                self.was_used.store(true, Ordering::Relaxed);
            }
            return Ok(open.clone());
        }
        io_mode.check_open(false)?;
        self.open(OpenMode::ReadWrite)
    }

    /// Returns the open file, and creates it if it does not exist.
    pub(crate) fn get_or_create(&self) -> Result<DiskFile, LogError> {
        self.open(OpenMode::ReadWriteOrCreate)
    }

    /// Makes the content durable through `file`, which is a handle of this file. `recovery_point` is for [`failed_syncs::mark`].
    pub(crate) fn sync(&self, file: &DiskFile, recovery_point: Option<Offset>) -> Result<(), LogError> {
        file.sync().map_err(|error| {
            let path = self.path();
            // A cleaner discards the copy that it could not sync.
            if self.directory.mark().is_empty() {
                failed_syncs::mark(&self.directory.disk, &path, recovery_point);
            }
            LogError::io(path)(error)
        })
    }

    fn open(&self, mode: OpenMode) -> Result<DiskFile, LogError> {
        let mut state = self.write();
        if let Some(open) = &state.open {
            return Ok(open.clone());
        }
        let has_room = self.directory.open_files.has_room();
        let opened = self.directory.with_file(self.base_offset, self.kind, state.mark, |path| {
            let opened = if has_room { self.directory.disk.open(path, mode) } else { Err(no_descriptor()) };
            opened.map_err(LogError::io(path))
        })?;
        let opened = match self.directory.open_files.tails() {
            Some(pool) if self.kind == FileKind::Log => {
                let log = self.directory.path();
                opened.with_tail(pool.clone(), log.parent().unwrap_or(&log))
            }
            _ => opened,
        };
        state.open = Some(opened.clone());
        let is_new = !std::mem::replace(&mut state.has_turns, true);
        self.directory.open_files.note_opened(is_new.then(|| self.this.clone()));
        Ok(opened)
    }

    /// Closes the file unless it is in use.
    pub(crate) fn close(&self) {
        if let Some(mut state) = self.state.try_write() {
            self.close_unless_held(&mut state);
        }
    }

    /// Closes the file, although readers may still have it: the next use opens the one that has its name by then.
    pub(crate) fn let_go(&self) {
        if self.write().open.take().is_some() {
            self.directory.open_files.note_closed();
        }
    }

    /// Closes the file if it was not used since its last turn. `Continue`: it is still open and gets another turn.
    pub(crate) fn take_turn(&self) -> ControlFlow<()> {
        if self.was_used.swap(false, Ordering::Relaxed) {
            return ControlFlow::Continue(());
        }
        // If another thread has the lock, the file is in use.
        let Some(mut state) = self.state.try_write() else { return ControlFlow::Continue(()) };
        self.close_unless_held(&mut state);
        state.has_turns = state.open.is_some();
        if state.has_turns { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    }

    fn close_unless_held(&self, state: &mut State) {
        if state.open.take_if(|open| !open.is_shared()).is_some() {
            self.directory.open_files.note_closed();
        }
    }

    /// Renames the file to another suffix. Returns the new name; `None` if there is no file.
    pub(crate) fn rename(&self, mark: &'static str) -> Result<Option<PathBuf>, LogError> {
        let mut state = self.write();
        let to = self.directory.file(self.base_offset, self.kind, mark);
        let from = self.directory.file(self.base_offset, self.kind, state.mark);
        match self.directory.disk.rename(&from, &to) {
            Ok(()) => {
                state.mark = mark;
                Ok(Some(to))
            }
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(LogError::io(&from)(error)),
        }
    }

    /// When the file was last written, in milliseconds.
    pub(crate) fn modified_ms(&self) -> Result<i64, LogError> {
        let state = self.state.read();
        self.directory.with_file(self.base_offset, self.kind, state.mark, |path| {
            self.directory.disk.modified_ms(path).map_err(LogError::io(path))
        })
    }

    /// The current path of the file.
    pub(crate) fn path(&self) -> PathBuf {
        let mark = self.state.read().mark;
        self.directory.file(self.base_offset, self.kind, mark)
    }

    fn write(&self) -> RwLockWriteGuard<'_, State> {
        self.state.write()
    }

    /// Its first bytes.
    pub(crate) fn beginning(self: &Arc<Self>, length: usize) -> Result<Vec<u8>, LogError> {
        let mut bytes = vec![0; length];
        self.get(IoMode::Blocking)?.read_exact_at(&mut bytes, 0).map_err(LogError::io(self.path()))?;
        Ok(bytes)
    }
}

impl Drop for SegmentFile {
    fn drop(&mut self) {
        if self.state.get_mut().open.is_some() {
            self.directory.open_files.note_closed();
        }
    }
}
