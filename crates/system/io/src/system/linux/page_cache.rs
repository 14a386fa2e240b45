//! Whether a range of a file is in memory, and how it gets there.
//!
//! Code on a thread that serves the network must not wait for a disk. It checks this first: `cachestat` (Linux 6.5)
//! counts the pages of a range in the page cache; if the system does not support it, the range is considered cached
//! when its first and its last byte can be read without waiting.
//!
//! No crate has a wrapper for `cachestat` yet.
#![allow(unsafe_code, reason = "a system call that no library wraps")]

use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;

use rustix::fs::{Advice, fadvise, sendfile};
use rustix::io::{Errno, ReadWriteFlags, preadv2};

/// The number of the system call, the same on every architecture of Linux.
const CACHESTAT: libc::c_long = 451;

/// `struct cachestat_range`.
#[repr(C)]
struct Range {
    position: u64,
    length: u64,
}

/// `struct cachestat`: counts of pages.
#[repr(C)]
#[derive(Default)]
struct Counts {
    cached: u64,
    dirty: u64,
    in_writeback: u64,
    evicted: u64,
    recently_evicted: u64,
}

/// Whether all of a range is in memory.
pub(crate) fn holds(file: &File, position: u64, length: usize) -> bool {
    let Some(last) = (length as u64).checked_sub(1).map(|length| position + length) else { return true };
    match cached_pages(file, position, length as u64) {
        Some(cached) => {
            let page = rustix::param::page_size() as u64;
            cached > last / page - position / page
        }
        None => {
            let mut byte = [0];
            [position, last].into_iter().all(|at| read_held(file, &mut byte, at).is_ok_and(|is_held| is_held))
        }
    }
}

fn cached_pages(file: &File, position: u64, length: u64) -> Option<u64> {
    let range = Range { position, length };
    let mut counts = Counts::default();
    // SAFETY: both pointers are to values with the layout that the call requires, alive until it returns; it reads the one
    // and writes the other. The descriptor is open for as long as `file` is borrowed.
    let result = unsafe { libc::syscall(CACHESTAT, file.as_raw_fd(), &raw const range, &raw mut counts, 0) };
    (result == 0).then_some(counts.cached)
}

/// Fills the buffer if this does not need to wait for the disk. `false`: it does, or the file ends before; then the
/// content of the buffer must not be used. If the file system cannot report this, the call reads and waits.
pub(crate) fn read_held(file: &File, buffer: &mut [u8], position: u64) -> io::Result<bool> {
    loop {
        let mut slices = [io::IoSliceMut::new(buffer)];
        match preadv2(file, &mut slices, position, ReadWriteFlags::NOWAIT) {
            Ok(read) => return Ok(read == buffer.len()),
            Err(Errno::AGAIN) => return Ok(false),
            Err(Errno::INTR) => {}
            Err(Errno::OPNOTSUPP | Errno::NOSYS) => {
                return Ok(file.read_at(buffer, position)? == buffer.len());
            }
            Err(error) => return Err(error.into()),
        }
    }
}

/// Loads a range into the page cache, as far as the file goes, and waits for it. The bytes are not copied.
///
/// Sending the range to `/dev/null` uses the kernel's own read-ahead, which allocates large folios. `POSIX_FADV_WILLNEED` allocates single
/// pages, which take several times as much CPU time to load and to send.
pub(crate) fn load(file: &File, mut position: u64, length: usize) -> io::Result<()> {
    let null = File::options().write(true).open("/dev/null")?;
    // A hint that doubles the read-ahead. If it fails, the reads work without it.
    let _ = fadvise(file, 0, None, Advice::Sequential);
    let mut missing = length;
    while missing > 0 {
        match sendfile(&null, file, Some(&mut position), missing)? {
            0 => break,
            sent => missing -= sent,
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    const LENGTH: usize = 300_000;

    #[test]
    fn what_was_just_written_is_in_memory() {
        let mut file = tempfile::tempfile().expect("a temporary file can be made");
        file.write_all(&vec![7; LENGTH]).expect("written");
        assert!(holds(&file, 0, LENGTH));
        assert!(holds(&file, 4_095, 2), "two bytes on two pages");
        assert!(holds(&file, 5, 0));
        let mut read = vec![0; LENGTH];
        assert!(read_held(&file, &mut read, 0).expect("read"));
        assert!(read.iter().all(|byte| *byte == 7));
    }

    #[test]
    fn a_range_beyond_the_end_is_not_in_memory() {
        let mut file = tempfile::tempfile().expect("a temporary file can be made");
        file.write_all(&[7; 5_000]).expect("written");
        assert!(!holds(&file, 0, 100_000));
        assert!(!read_held(&file, &mut [0; 10], 4_995).expect("read"));
    }

    #[test]
    fn a_dropped_range_is_loaded_up_to_the_end_of_the_file() {
        let mut file = tempfile::tempfile().expect("a temporary file can be made");
        file.write_all(&vec![7; LENGTH]).expect("written");
        file.sync_all().expect("synced");
        fadvise(&file, 0, None, Advice::DontNeed).expect("taken");
        load(&file, 5_000, 2 * LENGTH).expect("loaded");
        assert!(read_held(&file, &mut vec![0; LENGTH - 5_000], 5_000).expect("read"));
    }

    #[test]
    fn both_answers_agree_on_what_was_dropped() {
        let mut file = tempfile::tempfile().expect("a temporary file can be made");
        file.write_all(&vec![7; LENGTH]).expect("written");
        file.sync_all().expect("synced");
        // A file system in memory drops nothing.
        fadvise(&file, 0, None, Advice::DontNeed).expect("taken");
        let was_held = holds(&file, 0, LENGTH);
        // A read that does not wait still starts the disk, which may be done before the read ends.
        let is_read = read_held(&file, &mut vec![0; LENGTH], 0).expect("read");
        assert!(if is_read { holds(&file, 0, LENGTH) } else { !was_held });
    }
}
