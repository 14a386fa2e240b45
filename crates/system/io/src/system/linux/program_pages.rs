//! Takes the unchanged pages of the program and its libraries out of the resident memory of this process.

use std::fs;
use std::ops::Range;

/// See [`crate::release_program_pages`].
#[allow(unsafe_code, reason = "madvise")]
pub(crate) fn release_program_pages() {
    // Without /proc, the pages stay.
    let mappings = fs::read_to_string("/proc/self/smaps").unwrap_or_default();
    for range in unchanged_files(&mappings) {
        let start = std::ptr::without_provenance_mut(range.start);
        // SAFETY: the range is a read-only mapping of a file, and no page of it differs from the file. The next access maps the same
        // bytes again. Such mappings are those of the loader, which stay until the process ends.
        unsafe { libc::madvise(start, range.len(), libc::MADV_DONTNEED) };
    }
}

/// The read-only mappings of files without private copies of pages, such as those with relocations or a debugger's breakpoints.
fn unchanged_files(smaps: &str) -> Vec<Range<usize>> {
    let mut unchanged = Vec::new();
    let mut candidate = None;
    for line in smaps.lines() {
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            ["Anonymous:" | "Swap:", kilobytes, _] if kilobytes != "0" => candidate = None,
            // The last line about a mapping.
            ["VmFlags:", ..] => unchanged.extend(candidate.take()),
            [addresses, "r--p" | "r-xp", _offset, _device, inode, ..] if inode != "0" => {
                candidate = range(addresses)
            }
            _ => {}
        }
    }
    unchanged
}

fn range(addresses: &str) -> Option<Range<usize>> {
    let (start, end) = addresses.split_once('-')?;
    Some(usize::from_str_radix(start, 16).ok()?..usize::from_str_radix(end, 16).ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_the_file_can_give_back_is_released() {
        let mapping = |heading: &str, anonymous: u8, swap: u8| {
            format!("{heading}\nRss: 8 kB\nAnonymous: {anonymous} kB\nSwap: {swap} kB\nVmFlags: rd mr\n")
        };
        let smaps = [
            mapping("1000-3000 r--p 00000000 fe:00 17 /usr/bin/milena", 0, 0),
            mapping("3000-a000 r-xp 00002000 fe:00 17 /usr/bin/milena (deleted)", 0, 0),
            mapping("a000-b000 r--p 00009000 fe:00 17 /usr/bin/milena", 4, 0),
            mapping("b000-c000 r--p 0000a000 fe:00 17 /usr/bin/milena", 0, 4),
            mapping("c000-d000 rw-p 0000b000 fe:00 17 /usr/bin/milena", 0, 0),
            mapping("d000-e000 r-xp 00000000 00:00 0 [vdso]", 0, 0),
        ];
        assert_eq!(unchanged_files(&smaps.concat()), [0x1000..0x3000, 0x3000..0xa000]);
    }

    #[test]
    fn the_code_of_this_process_is_released_and_comes_back() {
        let own = unchanged_files(&fs::read_to_string("/proc/self/smaps").expect("Linux has it"));
        let function = range as fn(&str) -> Option<Range<usize>>;
        assert!(own.iter().any(|mapping| mapping.contains(&(function as usize))), "{own:x?}");
        release_program_pages();
        assert_eq!(function("a-b"), Some(10..11));
    }
}
