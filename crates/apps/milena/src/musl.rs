//! Faster copies and comparisons for musl on x86-64, which handles short ranges byte by byte. A typed record consists of many such
//! ranges. musl also moves bytes that stay where they are, which TLS asks for with each record that it decrypts.
//!
//! `build.rs` has the linker call the wrappers (`--wrap`).

use std::mem::MaybeUninit;

/// The bytes that one step of a longer copy moves.
type Block = (u128, u128);

/// Above this length, the start of musl's `rep movsq` no longer matters.
const BLOCKS_BYTES_MAX: usize = 1024;

#[cfg(wraps_musl)]
mod wrappers {
    use super::{compare, copy_apart, copy_if_short};

    unsafe extern "C" {
        fn __real_memcpy(to: *mut u8, from: *const u8, length: usize) -> *mut u8;
        fn __real_memmove(to: *mut u8, from: *const u8, length: usize) -> *mut u8;
    }

    #[unsafe(no_mangle)]
    unsafe extern "C" fn __wrap_memcpy(to: *mut u8, from: *const u8, length: usize) -> *mut u8 {
        // SAFETY: the caller keeps the rules of `memcpy`.
        unsafe { if copy_apart(to, from, length) { to } else { __real_memcpy(to, from, length) } }
    }

    #[unsafe(no_mangle)]
    unsafe extern "C" fn __wrap_memmove(to: *mut u8, from: *const u8, length: usize) -> *mut u8 {
        // SAFETY: the caller keeps the rules of `memmove`.
        unsafe {
            let is_done = to.cast_const() == from || copy_if_short(to, from, length);
            if is_done { to } else { __real_memmove(to, from, length) }
        }
    }

    #[unsafe(no_mangle)]
    unsafe extern "C" fn __wrap_memcmp(left: *const u8, right: *const u8, length: usize) -> i32 {
        // SAFETY: the caller keeps the rules of `memcmp`.
        unsafe { compare(left, right, length) }
    }

    #[unsafe(no_mangle)]
    unsafe extern "C" fn __wrap_bcmp(left: *const u8, right: *const u8, length: usize) -> i32 {
        // SAFETY: the caller keeps the rules of `bcmp`.
        unsafe { compare(left, right, length) }
    }
}

/// Negative, zero or positive, as the first differing bytes compare.
///
/// # Safety
/// Both pointers are valid for `length` bytes.
#[inline(always)]
unsafe fn compare(left: *const u8, right: *const u8, length: usize) -> i32 {
    // Each key consists of bytes in their order. A byte that is read twice was equal the first time.
    // SAFETY: each arm reads within `length` bytes.
    let (left, right) = unsafe {
        let word = |from: *const u8, at| u64::from_be(from.add(at).cast::<u64>().read_unaligned());
        let half = |from: *const u8, at| u64::from(u32::from_be(from.add(at).cast::<u32>().read_unaligned()));
        let byte = |from: *const u8, at| u64::from(from.add(at).read());
        match length {
            0 => return 0,
            1..4 => {
                let key = |from| byte(from, 0) << 16 | byte(from, length / 2) << 8 | byte(from, length - 1);
                (key(left), key(right))
            }
            4..8 => {
                let key = |from| half(from, 0) << 32 | half(from, length - 4);
                (key(left), key(right))
            }
            _ => {
                let (mut at, last) = (0, length - 8);
                while at < last && word(left, at) == word(right, at) {
                    at += 8;
                }
                (word(left, at.min(last)), word(right, at.min(last)))
            }
        }
    };
    left.cmp(&right) as i32
}

/// Returns whether it has copied the bytes.
///
/// # Safety
/// Both pointers are valid for `length` bytes. The ranges are the same, or do not overlap.
#[inline(always)]
unsafe fn copy_apart(to: *mut u8, from: *const u8, length: usize) -> bool {
    const STEP: usize = size_of::<Block>();
    // SAFETY: a range that is not short has more than two blocks, and each block ends within it.
    unsafe {
        if copy_if_short(to, from, length) {
            return true;
        }
        if length > BLOCKS_BYTES_MAX {
            return false;
        }
        let mut at = 0;
        while length - at > 2 * STEP {
            copy_ends::<Block>(to.add(at), from.add(at), 2 * STEP);
            at += 2 * STEP;
        }
        copy_ends::<Block>(to.add(length - 2 * STEP), from.add(length - 2 * STEP), 2 * STEP);
    }
    true
}

/// Returns whether it has copied the bytes.
///
/// # Safety
/// Both pointers are valid for `length` bytes. The ranges may overlap.
#[inline(always)]
unsafe fn copy_if_short(to: *mut u8, from: *const u8, length: usize) -> bool {
    // SAFETY: in each arm, the length is between one and two times the size of the type.
    unsafe {
        match length {
            0 => {}
            1 => copy_ends::<u8>(to, from, length),
            2..4 => copy_ends::<u16>(to, from, length),
            4..8 => copy_ends::<u32>(to, from, length),
            8..16 => copy_ends::<u64>(to, from, length),
            16..32 => copy_ends::<u128>(to, from, length),
            32..=64 => copy_ends::<Block>(to, from, length),
            _ => return false,
        }
    }
    true
}

/// Reads the first and the last `T` of a range, and then writes both.
///
/// # Safety
/// Both pointers are valid for `length` bytes, which is at least the size of `T`.
#[inline(always)]
unsafe fn copy_ends<T>(to: *mut u8, from: *const u8, length: usize) {
    let (to, from, end) =
        (to.cast::<MaybeUninit<T>>(), from.cast::<MaybeUninit<T>>(), length - size_of::<T>());
    // SAFETY: both values lie within the range.
    unsafe {
        let first = from.read_unaligned();
        let last = from.byte_add(end).read_unaligned();
        to.write_unaligned(first);
        to.byte_add(end).write_unaligned(last);
    }
}

#[test]
fn every_short_length_is_copied_at_every_overlap() {
    const FROM: usize = 80;
    for (length, to) in (0..=70).flat_map(|length| (0..=2 * FROM).map(move |to| (length, to))) {
        let mut found = Vec::from_iter(0..=u8::MAX);
        let (mut expected, start) = (found.clone(), found.as_mut_ptr());
        // SAFETY: both ranges end before byte 256.
        let is_copied = unsafe { copy_if_short(start.add(to), start.add(FROM), length) };
        if is_copied {
            expected.copy_within(FROM..FROM + length, to);
        }
        assert_eq!((is_copied, found), (length <= 64, expected), "{length} bytes to {to}");
    }
}

#[test]
fn a_longer_copy_writes_exactly_its_range() {
    let from = Vec::from_iter((0..BLOCKS_BYTES_MAX + 2).map(|at| (at % 251) as u8));
    for length in 0..=BLOCKS_BYTES_MAX + 1 {
        let mut found = vec![u8::MAX; from.len() + 2];
        let mut expected = found.clone();
        // SAFETY: both ranges are within their vectors.
        let is_copied = unsafe { copy_apart(found.as_mut_ptr().add(1), from.as_ptr(), length) };
        if is_copied {
            expected[1..=length].copy_from_slice(&from[..length]);
        }
        assert_eq!((is_copied, found), (length <= BLOCKS_BYTES_MAX, expected), "{length} bytes");
    }
}

#[test]
fn the_first_differing_byte_decides_a_comparison() {
    const BYTES: usize = 35;
    for (length, first) in (0..BYTES).flat_map(|length| (0..BYTES).map(move |first| (length, first))) {
        let (mut left, mut right) = ([7_u8; BYTES], [7_u8; BYTES]);
        left[first..].fill(0);
        right[first..].fill(1);
        left[first] = 0x80;
        for (left, right) in [(&left, &right), (&right, &left)] {
            // SAFETY: both arrays have more than `length` bytes.
            let found = unsafe { compare(left.as_ptr(), right.as_ptr(), length) };
            assert_eq!(found, left[..length].cmp(&right[..length]) as i32, "byte {first} of {length}");
        }
    }
}
