//! Faster copies for musl on x86-64, whose `memcpy` is slow for a few bytes. A record in JSON consists of many such copies: without
//! this file they take a fifth of the CPU time of a source.
//!
//! `build.rs` has the linker call the wrapper (`--wrap`). That of `memmove` is a file of the program `milena`.

use std::mem::MaybeUninit;

#[cfg(wraps_copies)]
mod wrapper {
    unsafe extern "C" {
        fn __real_memcpy(to: *mut u8, from: *const u8, length: usize) -> *mut u8;
    }

    #[unsafe(no_mangle)]
    unsafe extern "C" fn __wrap_memcpy(to: *mut u8, from: *const u8, length: usize) -> *mut u8 {
        // SAFETY: the caller keeps the rules of `memcpy`.
        unsafe { if super::copy_if_short(to, from, length) { to } else { __real_memcpy(to, from, length) } }
    }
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
            32..=64 => copy_ends::<(u128, u128)>(to, from, length),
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
