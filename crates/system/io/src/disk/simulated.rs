//! A file system in memory that tracks synced data, so that a crash can lose the rest.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, IoSlice};
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use types::{Condvar, Mutex};

use super::{BLOCK_BYTES, DirectoryEntry, OpenMode, VolumeSpace};
use crate::{Clock, Entropy};

/// What a disk writes whole or not at all.
const SECTOR_BYTES: usize = 512;

/// A simulated file system; clones share it. See [`SimulatedDisk::crash`] for the state after a power failure.
#[derive(Clone, Debug, Default)]
pub struct SimulatedDisk {
    state: Arc<Mutex<State>>,
    reads: Arc<Gate>,
    writes: Arc<Gate>,
    syncs: Arc<Gate>,
}

/// Makes calls of one kind wait, like a slow disk.
#[derive(Debug, Default)]
struct Gate {
    queue: Mutex<Queue>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct Queue {
    is_closed: bool,
    waiting: usize,
    /// The number of waiting calls that may continue.
    passes: usize,
}

/// While this exists, calls of one kind wait; see [`SimulatedDisk::hold_reads`], [`SimulatedDisk::hold_writes`] and
/// [`SimulatedDisk::hold_syncs`].
#[derive(Debug)]
pub struct Held {
    gate: Arc<Gate>,
}

impl Held {
    /// Returns once a call waits.
    pub fn wait_for_one(&self) {
        let mut queue = self.gate.queue.lock();
        while queue.waiting == queue.passes {
            queue = self.gate.changed.wait(queue);
        }
    }

    /// Lets one waiting call continue, or the next one.
    pub fn let_one_pass(&self) {
        self.gate.queue.lock().passes += 1;
        self.gate.changed.notify_all();
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        *self.gate.queue.lock() = Queue::default();
        self.gate.changed.notify_all();
    }
}

impl Gate {
    fn close(self: &Arc<Self>) -> Held {
        self.queue.lock().is_closed = true;
        Held { gate: self.clone() }
    }

    fn is_closed(&self) -> bool {
        self.queue.lock().is_closed
    }

    fn pass(&self) {
        let mut queue = self.queue.lock();
        if !queue.is_closed {
            return;
        }
        queue.waiting += 1;
        self.changed.notify_all();
        while queue.is_closed && queue.passes == 0 {
            queue = self.changed.wait(queue);
        }
        if queue.is_closed {
            queue.waiting -= 1;
            queue.passes -= 1;
        }
    }
}

/// An open file of a simulated disk; it outlives its name, as on Linux.
#[derive(Clone, Debug)]
pub struct SimulatedFile {
    disk: SimulatedDisk,
    /// The name by which it was opened.
    path: Arc<Path>,
    content: Arc<Mutex<Content>>,
    /// Counts the handles of this open file.
    descriptor: Arc<()>,
    /// It writes only whole blocks.
    is_direct: bool,
}

#[derive(Debug)]
struct State {
    /// Names as visible to processes.
    names: BTreeMap<PathBuf, Node>,
    /// Names as after a power failure: updated by `sync_directory`.
    durable_names: BTreeMap<PathBuf, Node>,
    /// By the new name of a directory, until this is durable: what is durable below it, by the rest of its path.
    renamed: BTreeMap<PathBuf, Vec<(PathBuf, Node)>>,
    /// Bytes that may still be written before the disk is full; `None`: no limit.
    bytes_left: Option<u64>,
    /// Files and directories that may still be opened before there is no descriptor left; `None`: no limit.
    opens_left: Option<u64>,
    /// Reads that still succeed before one fails; `None`: all succeed.
    reads_left: Option<u64>,
    /// Sync calls that still succeed before one fails; `None`: all succeed.
    syncs_left: Option<u64>,
    /// Changes of names that still succeed before all fail; `None`: all succeed.
    name_changes_left: Option<u64>,
    /// Directories below which nothing more can be written.
    full: BTreeSet<PathBuf>,
    /// Directories that are no longer accessible, including their content.
    lost: BTreeSet<PathBuf>,
    /// Files whose writes fail, by the names under which they were opened.
    unwritable: BTreeSet<PathBuf>,
    /// The clock of modification times.
    clock: Clock,
}

/// The entries of a directory. Paths are ordered by their components, so all names below it follow its own.
fn entries_of<'a>(
    names: &'a BTreeMap<PathBuf, Node>,
    directory: &'a Path,
) -> impl Iterator<Item = (&'a PathBuf, &'a Node)> {
    names
        .range::<Path, _>((Bound::Excluded(directory), Bound::Unbounded))
        .take_while(move |(name, _)| name.starts_with(directory))
        .filter(move |(name, _)| name.parent() == Some(directory))
}

impl State {
    fn is_full(&self, path: &Path) -> bool {
        self.full.iter().any(|full| path.starts_with(full))
    }

    fn reach(&self, path: &Path) -> io::Result<()> {
        match self.lost.iter().any(|lost| path.starts_with(lost)) {
            true => Err(io::Error::from_raw_os_error(libc::EIO)),
            false => Ok(()),
        }
    }
}

impl Default for State {
    fn default() -> Self {
        Self {
            names: BTreeMap::new(),
            durable_names: BTreeMap::new(),
            renamed: BTreeMap::new(),
            bytes_left: None,
            opens_left: None,
            reads_left: None,
            syncs_left: None,
            name_changes_left: None,
            full: BTreeSet::new(),
            lost: BTreeSet::new(),
            unwritable: BTreeSet::new(),
            clock: Clock::simulated(0),
        }
    }
}

#[derive(Clone, Debug)]
enum Node {
    Directory,
    File(Arc<Mutex<Content>>),
}

#[derive(Debug, Default)]
struct Content {
    bytes: Vec<u8>,
    /// The minimum content after a power failure.
    durable: Vec<u8>,
    /// Writes below this position need no room.
    reserved: usize,
    modified_ms: i64,
    is_locked: bool,
}

impl SimulatedDisk {
    /// Simulates a power failure: unsynced names revert, and each file keeps its synced content, plus, chosen by
    /// `entropy`, a prefix of later appends, whose last bytes may be damaged. The disk may have reordered its writes: then a sector of that
    /// prefix is missing, or some overwritten sectors have their new content. Locks are released.
    pub fn crash(&self, entropy: &Entropy) {
        let mut state = self.state.lock();
        state.names = state.durable_names.clone();
        state.renamed.clear();
        for node in state.names.values() {
            let Node::File(content) = node else { continue };
            let mut content = content.lock();
            let appended = content.bytes.len().saturating_sub(content.durable.len());
            let is_extension = content.bytes.starts_with(&content.durable);
            let mut after = content.durable.clone();
            if is_extension && appended > 0 {
                let kept = entropy.below(appended as u64 + 1) as usize;
                let start = after.len();
                after.extend_from_slice(&content.bytes[start..start + kept]);
                if kept > 0 && entropy.below(4) == 0 {
                    let torn = entropy.below(kept.min(512) as u64 + 1) as usize;
                    let end = after.len();
                    after[end - torn..].fill(0);
                } else if kept > SECTOR_BYTES && entropy.below(4) == 0 {
                    let sector = (start + entropy.below(kept as u64) as usize) / SECTOR_BYTES * SECTOR_BYTES;
                    let end = after.len().min(sector + SECTOR_BYTES);
                    after[sector.max(start)..end].fill(0);
                }
            } else if !is_extension && content.bytes.len() == after.len() && entropy.below(2) == 0 {
                let sectors = after.chunks_mut(SECTOR_BYTES).zip(content.bytes.chunks(SECTOR_BYTES));
                for (old, new) in sectors.filter(|(old, new)| old != new && entropy.below(4) > 0) {
                    old.copy_from_slice(new);
                }
            }
            content.bytes = after.clone();
            content.durable = after;
            content.is_locked = false;
        }
    }

    /// Ends the process that used this disk without a power failure: only locks are released.
    pub fn release_locks(&self) {
        for node in self.state.lock().names.values() {
            if let Node::File(content) = node {
                content.lock().is_locked = false;
            }
        }
    }

    /// Ends the process that used this disk, while others continue in the same runtime: later operations of its tasks
    /// fail as on a failed device. Returns the disk for the next process, with the same files and no locks.
    #[must_use = "the files are there"]
    pub fn hand_over(&self) -> Self {
        self.release_locks();
        let mut state = self.state.lock();
        state.lost.insert(PathBuf::from("/"));
        let (names, durable_names) = (state.names.clone(), state.durable_names.clone());
        let next = State { names, durable_names, clock: state.clock.clone(), ..State::default() };
        Self { state: Arc::new(Mutex::new(next)), ..Self::default() }
    }

    /// Makes the disk so slow that every read blocks its thread, until the result is dropped: nothing is in memory.
    pub fn hold_reads(&self) -> Held {
        self.reads.close()
    }

    /// Makes the disk so slow that every write to a file blocks its thread, until the result is dropped.
    pub fn hold_writes(&self) -> Held {
        self.writes.close()
    }

    /// Makes the disk so slow that every sync of a file or directory blocks its thread, until the result is dropped.
    pub fn hold_syncs(&self) -> Held {
        self.syncs.close()
    }

    /// Lets `bytes` more bytes be written, then reports a full disk; `None` removes the limit.
    pub fn set_bytes_left(&self, bytes: Option<u64>) {
        self.state.lock().bytes_left = bytes;
    }

    /// Makes the disk full below a directory, like a separate device, or reverts this.
    pub fn set_full(&self, directory: &Path, is_full: bool) {
        let full = &mut self.state.lock().full;
        if is_full {
            full.insert(directory.to_owned());
        } else {
            full.remove(directory);
        }
    }

    /// Lets `opens` more files, or directories to sync them, be opened, then fails for lack of file descriptors; `None`
    /// removes the limit.
    pub fn set_opens_left(&self, opens: Option<u64>) {
        self.state.lock().opens_left = opens;
    }

    /// Lets `reads` more reads succeed, then fails each with an input/output error; `None` removes the limit.
    pub fn set_reads_left(&self, reads: Option<u64>) {
        self.state.lock().reads_left = reads;
    }

    /// Lets `syncs` more syncs succeed, then fails each with an input/output error; `None` removes the limit.
    pub fn set_syncs_left(&self, syncs: Option<u64>) {
        self.state.lock().syncs_left = syncs;
    }

    /// Lets `changes` more files or directories be renamed or removed, then fails each with an input/output error;
    /// `None` removes the limit.
    pub fn set_name_changes_left(&self, changes: Option<u64>) {
        self.state.lock().name_changes_left = changes;
    }

    /// Simulates the failure of a directory's device: nothing below it can be read or written any more, not even by
    /// files that are already open.
    pub fn lose(&self, directory: &Path) {
        self.state.lock().lost.insert(directory.to_owned());
    }

    /// Fails each write to a file with this name with an input/output error. It can still be read and removed.
    pub fn fail_writes(&self, path: &Path) {
        self.state.lock().unwritable.insert(path.to_owned());
    }

    /// Restores a lost directory with its content.
    pub fn bring_back(&self, directory: &Path) {
        self.state.lock().lost.remove(directory);
    }

    /// Sets the modification time of files that are written later.
    pub fn set_now_ms(&self, now_ms: i64) {
        self.set_clock(Clock::simulated(now_ms));
    }

    /// Files that are written later get the time of this clock.
    pub fn set_clock(&self, clock: Clock) {
        self.state.lock().clock = clock;
    }

    pub(super) fn open(&self, path: &Path, mode: OpenMode) -> io::Result<SimulatedFile> {
        let mut state = self.state.lock();
        take_descriptor(&mut state)?;
        state.reach(path)?;
        let content = match (state.names.get(path), mode) {
            (Some(Node::Directory), _) => return Err(io::ErrorKind::IsADirectory.into()),
            (Some(Node::File(_)), OpenMode::CreateNew) => return Err(io::ErrorKind::AlreadyExists.into()),
            (Some(Node::File(content)), _) => content.clone(),
            (None, OpenMode::Read | OpenMode::ReadWrite | OpenMode::Direct) => {
                return Err(io::ErrorKind::NotFound.into());
            }
            (None, OpenMode::ReadWriteOrCreate | OpenMode::CreateNew) => {
                let parent = path.parent().unwrap_or(Path::new(""));
                if !parent.as_os_str().is_empty() && !matches!(state.names.get(parent), Some(Node::Directory))
                {
                    return Err(io::ErrorKind::NotFound.into());
                }
                let content =
                    Arc::new(Mutex::new(Content { modified_ms: state.clock.now_ms(), ..Content::default() }));
                state.names.insert(path.to_owned(), Node::File(content.clone()));
                content
            }
        };
        let (descriptor, is_direct) = (Arc::default(), mode == OpenMode::Direct);
        Ok(SimulatedFile { disk: self.clone(), path: path.into(), content, descriptor, is_direct })
    }

    pub(super) fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut state = self.state.lock();
        spend(&mut state.name_changes_left)?;
        state.reach(from)?;
        let node = state.names.remove(from).ok_or(io::ErrorKind::NotFound)?;
        if let Node::Directory = node {
            let below = |(path, node): (&PathBuf, &Node)| {
                Some((path.strip_prefix(from).ok()?.to_owned(), node.clone()))
            };
            let durable = state
                .renamed
                .remove(from)
                .unwrap_or_else(|| state.durable_names.iter().filter_map(below).collect());
            state.renamed.insert(to.to_owned(), durable);
            let below: Vec<PathBuf> =
                state.names.keys().filter(|path| path.starts_with(from)).cloned().collect();
            for path in below {
                let moved = to.join(path.strip_prefix(from).expect("the filter kept paths below `from`"));
                let node = state.names.remove(&path).expect("the key was just listed");
                state.names.insert(moved, node);
            }
        }
        state.names.insert(to.to_owned(), node);
        Ok(())
    }

    pub(super) fn remove_file(&self, path: &Path) -> io::Result<()> {
        let mut state = self.state.lock();
        spend(&mut state.name_changes_left)?;
        state.reach(path)?;
        match state.names.get(path) {
            Some(Node::File(_)) => state.names.remove(path).map(drop).ok_or(io::ErrorKind::NotFound.into()),
            Some(Node::Directory) => Err(io::ErrorKind::IsADirectory.into()),
            None => Err(io::ErrorKind::NotFound.into()),
        }
    }

    pub(super) fn remove_directory(&self, path: &Path) -> io::Result<()> {
        let mut state = self.state.lock();
        if !matches!(state.names.get(path), Some(Node::Directory)) {
            return Err(io::ErrorKind::NotFound.into());
        }
        spend(&mut state.name_changes_left)?;
        state.reach(path)?;
        state.names.retain(|name, _| !name.starts_with(path));
        state.renamed.remove(path);
        Ok(())
    }

    pub(super) fn make_directory(&self, path: &Path) -> io::Result<()> {
        let parent = path.parent().filter(|parent| parent.parent().is_some());
        match parent.is_none_or(|parent| self.is_directory(parent)) {
            true => self.create_directory(path),
            false => Err(io::ErrorKind::NotFound.into()),
        }
    }

    pub(super) fn is_directory(&self, path: &Path) -> bool {
        let state = self.state.lock();
        matches!(state.names.get(path), Some(Node::Directory)) && state.reach(path).is_ok()
    }

    pub(super) fn leads_to(&self, path: &Path, file: &SimulatedFile) -> bool {
        let state = self.state.lock();
        let is_it = |node: &Node| matches!(node, Node::File(content) if Arc::ptr_eq(content, &file.content));
        state.names.get(path).is_some_and(is_it) && state.reach(path).is_ok()
    }

    pub(super) fn create_directory(&self, path: &Path) -> io::Result<()> {
        let mut state = self.state.lock();
        state.reach(path)?;
        for ancestor in path.ancestors().filter(|ancestor| !ancestor.as_os_str().is_empty()) {
            match state.names.get(ancestor) {
                Some(Node::File(_)) => return Err(io::ErrorKind::AlreadyExists.into()),
                Some(Node::Directory) => break,
                None => drop(state.names.insert(ancestor.to_owned(), Node::Directory)),
            }
        }
        Ok(())
    }

    pub(super) fn read_directory(&self, path: &Path) -> io::Result<Vec<DirectoryEntry>> {
        let state = self.state.lock();
        state.reach(path)?;
        if !matches!(state.names.get(path), Some(Node::Directory)) {
            return Err(io::ErrorKind::NotFound.into());
        }
        let entries = entries_of(&state.names, path);
        let named = entries.filter_map(|(name, node)| {
            let name = name.file_name()?.to_str()?.to_owned();
            Some(DirectoryEntry { name, is_directory: matches!(node, Node::Directory) })
        });
        Ok(named.collect())
    }

    pub(super) fn sync_directory(&self, path: &Path) -> io::Result<()> {
        self.syncs.pass();
        let mut state = self.state.lock();
        take_descriptor(&mut state)?;
        state.reach(path)?;
        spend(&mut state.syncs_left)?;
        // A directory that was itself never synced into its parent would vanish with all below it: Linux file systems
        // make a new directory durable with its parent, so callers sync the parent too.
        let named: Vec<_> = state
            .renamed
            .extract_if(.., |name, _| name.parent() == Some(path) || path.starts_with(name))
            .collect();
        for (name, below) in named {
            state.durable_names.retain(|durable, _| !durable.starts_with(&name));
            state.durable_names.extend(below.into_iter().map(|(rest, node)| (name.join(rest), node)));
        }
        let gone: Vec<PathBuf> = entries_of(&state.durable_names, path)
            .filter(|(name, _)| !state.names.contains_key(*name))
            .map(|(name, _)| name.clone())
            .collect();
        for name in gone {
            state.durable_names.retain(|durable, _| !durable.starts_with(&name));
        }
        let present: Vec<(PathBuf, Node)> = entries_of(&state.names, path)
            .chain(path.ancestors().filter_map(|above| state.names.get_key_value(above)))
            .map(|(name, node)| (name.clone(), node.clone()))
            .collect();
        state.durable_names.extend(present);
        Ok(())
    }

    pub(super) fn exists(&self, path: &Path) -> bool {
        let state = self.state.lock();
        state.names.contains_key(path) && state.reach(path).is_ok()
    }

    /// It has no links.
    pub(super) fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        if self.exists(path) { Ok(path.to_owned()) } else { Err(io::ErrorKind::NotFound.into()) }
    }

    /// The used and the available space; a disk without a limit has a tebibyte.
    pub(super) fn space(&self, path: &Path) -> io::Result<VolumeSpace> {
        let state = self.state.lock();
        state.reach(path)?;
        if !state.names.contains_key(path) {
            return Err(io::ErrorKind::NotFound.into());
        }
        let lengths = state.names.values().map(|node| match node {
            Node::File(content) => content.lock().bytes.len() as u64,
            Node::Directory => 0,
        });
        let (used, usable) = (lengths.sum::<u64>(), state.bytes_left.unwrap_or(1 << 40));
        Ok(VolumeSpace { total: used.saturating_add(usable), usable })
    }

    pub(super) fn modified_ms(&self, path: &Path) -> io::Result<i64> {
        match self.state.lock().names.get(path) {
            Some(Node::File(content)) => Ok(content.lock().modified_ms),
            // It does not keep that.
            Some(Node::Directory) => Err(io::ErrorKind::Unsupported.into()),
            None => Err(io::ErrorKind::NotFound.into()),
        }
    }
}

fn take_descriptor(state: &mut State) -> io::Result<()> {
    spend(&mut state.opens_left).map_err(|_| io::Error::from_raw_os_error(libc::EMFILE))
}

/// Counts down the remaining successful operations.
fn spend(left: &mut Option<u64>) -> io::Result<()> {
    match left {
        None => Ok(()),
        Some(0) => Err(io::Error::from_raw_os_error(libc::EIO)),
        Some(left) => {
            *left -= 1;
            Ok(())
        }
    }
}

impl SimulatedFile {
    pub(super) fn append(&self, slices: &mut [IoSlice<'_>], position: u64) -> io::Result<()> {
        self.disk.writes.pass();
        let mut state = self.disk.state.lock();
        state.reach(&self.path)?;
        if state.unwritable.contains(&*self.path) {
            return Err(io::Error::from_raw_os_error(libc::EIO));
        }
        let mut content = self.content.lock();
        let mut position = usize::try_from(position).map_err(io::Error::other)?;
        let is_aligned =
            |slice: &IoSlice<'_>| (slice.as_ptr().addr() | slice.len()).is_multiple_of(BLOCK_BYTES);
        assert!(!self.is_direct || position.is_multiple_of(BLOCK_BYTES) && slices.iter().all(is_aligned));
        let is_reserved =
            position + slices.iter().map(|slice| slice.len()).sum::<usize>() <= content.reserved;
        if !is_reserved && state.is_full(&self.path) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        content.modified_ms = state.clock.now_ms();
        let mut bytes_left = state.bytes_left.as_mut().filter(|_| !is_reserved);
        for slice in slices.iter() {
            let room = bytes_left.as_deref().map_or(slice.len(), |left| slice.len().min(*left as usize));
            if content.bytes.len() < position {
                content.bytes.resize(position, 0);
            }
            let (over, beyond) = slice[..room].split_at(room.min(content.bytes.len() - position));
            content.bytes[position..position + over.len()].copy_from_slice(over);
            content.bytes.extend_from_slice(beyond);
            position += room;
            if let Some(left) = bytes_left.as_deref_mut() {
                *left -= room as u64;
            }
            if room < slice.len() {
                return Err(io::ErrorKind::StorageFull.into());
            }
        }
        Ok(())
    }

    pub(super) fn reserve(&self, end: u64) -> io::Result<()> {
        self.reach(|state| {
            let mut content = self.content.lock();
            let needed = end.saturating_sub(content.reserved.max(content.bytes.len()) as u64);
            if state.is_full(&self.path) || state.bytes_left.is_some_and(|left| left < needed) {
                return Err(io::ErrorKind::StorageFull.into());
            }
            state.bytes_left = state.bytes_left.map(|left| left - needed);
            content.reserved = content.reserved.max(end as usize);
            Ok(())
        })
    }

    pub(super) fn reopen_direct(&self) -> io::Result<Self> {
        self.reach(take_descriptor)?;
        Ok(Self { descriptor: Arc::default(), is_direct: true, ..self.clone() })
    }

    /// Everything fails after the device is lost; else the result of `spend`.
    fn reach(&self, spend: impl FnOnce(&mut State) -> io::Result<()>) -> io::Result<()> {
        let mut state = self.disk.state.lock();
        state.reach(&self.path)?;
        spend(&mut state)
    }

    pub(super) fn holds(&self) -> bool {
        !self.disk.reads.is_closed()
    }

    pub(super) fn fill(&self) -> io::Result<()> {
        self.disk.reads.pass();
        Ok(())
    }

    pub(super) fn read_held(&self, buffer: &mut [u8], position: u64) -> io::Result<bool> {
        Ok(self.holds() && self.read_at(buffer, position)? == buffer.len())
    }

    pub(super) fn read_at(&self, buffer: &mut [u8], position: u64) -> io::Result<usize> {
        self.disk.reads.pass();
        self.reach(|state| spend(&mut state.reads_left))?;
        let content = self.content.lock();
        let start = usize::try_from(position).unwrap_or(usize::MAX).min(content.bytes.len());
        let length = buffer.len().min(content.bytes.len() - start);
        buffer[..length].copy_from_slice(&content.bytes[start..start + length]);
        Ok(length)
    }

    pub(super) fn is_shared(&self) -> bool {
        Arc::strong_count(&self.descriptor) > 1
    }

    pub(super) fn len(&self) -> io::Result<u64> {
        Ok(self.content.lock().bytes.len() as u64)
    }

    pub(super) fn set_len(&self, length: u64) -> io::Result<()> {
        self.reach(|_| Ok(()))?;
        let mut content = self.content.lock();
        content.bytes.resize(usize::try_from(length).map_err(io::Error::other)?, 0);
        content.reserved = 0;
        Ok(())
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        self.disk.syncs.pass();
        self.reach(|state| spend(&mut state.syncs_left))?;
        let mut content = self.content.lock();
        content.durable = content.bytes.clone();
        Ok(())
    }

    pub(super) fn set_modified_ms(&self, at_ms: i64) -> io::Result<()> {
        self.content.lock().modified_ms = at_ms;
        Ok(())
    }

    pub(super) fn try_lock(&self) -> io::Result<bool> {
        let mut content = self.content.lock();
        Ok(!std::mem::replace(&mut content.is_locked, true))
    }
}
