//! A buffer for millions of bytes.
//!
//! Its memory comes directly from the system: allocated on the first write, so that unused capacity costs nothing;
//! never moved, so that it never exists twice; and released at once. An allocator guarantees none of this.
#![allow(unsafe_code, reason = "memory that no allocator gives")]

use std::io;
use std::ops::{Deref, DerefMut};
use std::ptr::{self, NonNull};
use std::sync::Arc;

use bytes::buf::UninitSlice;
use bytes::{BufMut, Bytes};

use crate::system;

/// A buffer with a fixed capacity. Write to it as a [`BufMut`], read it as a slice.
#[derive(Debug)]
pub struct LargeBuffer {
    start: NonNull<u8>,
    capacity: usize,
    /// The number of written bytes at the start.
    length: usize,
    mapping: Arc<Mapping>,
}

/// Memory of the system, which the parts of a buffer share.
#[derive(Debug)]
struct Mapping {
    start: NonNull<u8>,
    length: usize,
}

// SAFETY: its part of the mapping belongs to this value alone, and is changed only through `&mut`.
unsafe impl Send for LargeBuffer {}
// SAFETY: as above.
unsafe impl Sync for LargeBuffer {}
// SAFETY: it gives no access to the memory.
unsafe impl Send for Mapping {}
// SAFETY: as above.
unsafe impl Sync for Mapping {}

impl LargeBuffer {
    /// An empty buffer for `capacity` bytes, one at least.
    ///
    /// # Errors
    /// If the system has not enough memory.
    pub fn new(capacity: usize) -> io::Result<Self> {
        let access = libc::PROT_READ | libc::PROT_WRITE;
        let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE;
        // SAFETY: a new mapping where the system likes it touches no memory that exists.
        let start = unsafe { libc::mmap(ptr::null_mut(), capacity, access, flags, -1, 0) };
        if start == libc::MAP_FAILED {
            return Err(io::Error::last_os_error());
        }
        let start = NonNull::new(start.cast()).expect("nothing is mapped at address 0");
        Ok(Self { start, capacity, length: 0, mapping: Arc::new(Mapping { start, length: capacity }) })
    }

    /// A buffer that is full of zeros. Like any other, it begins at the address of a page and takes memory only when it is written.
    ///
    /// # Errors
    /// If the system has not enough memory.
    pub fn zeroed(length: usize) -> io::Result<Self> {
        Ok(Self { length, ..Self::new(length)? })
    }

    /// Asks for huge pages, which make large copies and direct writes cheaper. Their memory is taken at the first write.
    pub fn prefer_huge_pages(&self) {
        system::prefer_huge_pages(self.mapping.start, self.mapping.length);
    }

    /// Divides the capacity into empty buffers of this size. The memory is released with the last of them.
    pub(crate) fn into_parts(self, capacity: usize) -> impl Iterator<Item = Self> {
        (0..self.capacity / capacity).map(move |index| {
            // SAFETY: the part is within this buffer, which is used up.
            let start = unsafe { self.start.add(index * capacity) };
            Self { start, capacity, length: 0, mapping: self.mapping.clone() }
        })
    }

    /// Forgets the written bytes, and keeps their memory.
    pub fn clear(&mut self) {
        self.length = 0;
    }

    /// The written bytes, without a copy.
    pub fn into_bytes(self) -> Bytes {
        Bytes::from_owner(self)
    }
}

impl Deref for LargeBuffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        // SAFETY: so many bytes of the mapping were written, and it lives as long as `self`.
        unsafe { std::slice::from_raw_parts(self.start.as_ptr(), self.length) }
    }
}

impl DerefMut for LargeBuffer {
    fn deref_mut(&mut self) -> &mut [u8] {
        // SAFETY: as for reading, and nobody else has this part of the mapping.
        unsafe { std::slice::from_raw_parts_mut(self.start.as_ptr(), self.length) }
    }
}

impl AsRef<[u8]> for LargeBuffer {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

// SAFETY: `chunk_mut` is what is left of the mapping, and `advance_mut` goes no further than its end.
unsafe impl BufMut for LargeBuffer {
    fn remaining_mut(&self) -> usize {
        self.capacity - self.length
    }

    unsafe fn advance_mut(&mut self, count: usize) {
        assert!(count <= self.remaining_mut(), "no more is written than there is room for");
        self.length += count;
    }

    fn chunk_mut(&mut self) -> &mut UninitSlice {
        let left = self.remaining_mut();
        // SAFETY: `length` is at most `capacity`, so both ends are within the mapping.
        unsafe { UninitSlice::from_raw_parts_mut(self.start.as_ptr().add(self.length), left) }
    }
}

impl Drop for Mapping {
    fn drop(&mut self) {
        // SAFETY: the last buffer in the mapping is gone, so nobody can borrow from it any more.
        let result = unsafe { libc::munmap(self.start.as_ptr().cast(), self.length) };
        debug_assert_eq!(result, 0, "what was mapped can be unmapped");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_read_and_outlives_the_buffer() {
        let mut buffer = LargeBuffer::new(10_000_000).expect("there is room");
        assert!(buffer.is_empty());
        buffer.put_slice(b"be");
        buffer.put_bytes(b'x', 9_999_998);
        assert!(!buffer.has_remaining_mut());
        let bytes = buffer.into_bytes();
        assert_eq!((bytes.len(), &bytes[..4]), (10_000_000, &b"bexx"[..]));
        assert_eq!(bytes.slice(9_999_999..), &b"x"[..]);
    }

    #[test]
    fn more_than_the_system_has_addresses_for_is_an_error() {
        assert!(LargeBuffer::new(usize::MAX / 2).is_err());
    }
}
