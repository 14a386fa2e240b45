//! A file that grows, is cut, is rotated, or has odd content.

use std::fs;
use std::path::PathBuf;

use tempfile::TempDir;

use super::*;

fn reader(scratch: &TempDir) -> (Reader, PathBuf) {
    let reader = Reader {
        source: FileSource { name: "in".into(), topic: "lines".into(), lines_max: 2, skips_bad_lines: false },
        directories: Directories {
            roots: vec![scratch.path().canonicalize().unwrap()],
            withheld: Vec::new(),
        },
        place: Place::default(),
        file: None,
        unfinished_reads: 0,
        notices: Notices::default(),
    };
    (reader, scratch.path().join("in"))
}

#[test]
fn only_complete_lines_are_read_and_a_cut_or_rotated_file_fails() {
    let scratch = tempfile::tempdir().unwrap();
    let (mut reader, path) = reader(&scratch);
    assert!(reader.next_lines().unwrap_err().is_temporary());
    fs::write(&path, "ä\r\n\nthird\nunfinished").unwrap();
    assert_eq!(reader.next_lines().unwrap(), ["ä", ""]);
    assert_eq!(reader.next_lines().unwrap(), ["third"]);
    assert_eq!((reader.next_lines().unwrap().len(), reader.place.position), (0, 11));
    fs::write(&path, "new\n").unwrap();
    assert!(reader.next_lines().unwrap_err().cause.contains("was cut"));
    fs::rename(&path, scratch.path().join("old")).unwrap();
    assert!(!reader.next_lines().unwrap_err().is_temporary());
}

#[test]
fn only_the_byte_order_mark_at_the_start_of_the_file_is_dropped() {
    let scratch = tempfile::tempdir().unwrap();
    let (mut reader, path) = reader(&scratch);
    fs::write(&path, "\u{feff}a\r\n\u{feff}b\n").unwrap();
    assert_eq!(reader.next_lines().unwrap(), ["a", "\u{feff}b"]);
    assert_eq!(reader.place.position, 11);
}

#[test]
fn a_replaced_file_is_read_to_its_end_before_the_task_fails() {
    let scratch = tempfile::tempdir().unwrap();
    let (mut reader, path) = reader(&scratch);
    fs::write(&path, "1\n2\n3\n").unwrap();
    assert_eq!(reader.next_lines().unwrap(), ["1", "2"]);
    fs::remove_file(&path).unwrap();
    fs::write(&path, "1\n2\n4\n5\n").unwrap();
    assert_eq!(reader.next_lines().unwrap(), ["3"]);
    assert!(!reader.next_lines().unwrap_err().is_temporary());
}

#[test]
fn a_line_arrives_unchanged_or_fails_the_task() {
    let scratch = tempfile::tempdir().unwrap();
    let lines = hard_values::texts().into_iter().map(String::into_bytes).chain(hard_values::bytes());
    for line in lines.filter(|line| !line.contains(&b'\n')) {
        let (mut reader, path) = reader(&scratch);
        fs::write(path, [&line[..], b"\n"].concat()).unwrap();
        let expected =
            str::from_utf8(&line).ok().map(|text| vec![Text::from(text.trim_start_matches('\u{feff}'))]);
        assert_eq!(reader.next_lines().ok(), expected, "{line:?}");
    }
}

#[test]
fn only_a_tolerant_task_gets_past_a_line_that_is_not_utf_8() {
    let scratch = tempfile::tempdir().unwrap();
    let (mut reader, path) = reader(&scratch);
    fs::write(path, b"a\n\xff\nb\n").unwrap();
    assert_eq!(reader.next_lines().unwrap(), ["a"]);
    assert!(reader.next_lines().unwrap_err().cause.contains("at byte 2 is not UTF-8"));
    reader.source.skips_bad_lines = true;
    assert_eq!(reader.next_lines().unwrap(), ["b"]);
    assert_eq!(reader.notices.dropped_count(), 1);
}

#[test]
fn a_line_that_stays_without_its_end_gives_a_warning() {
    let scratch = tempfile::tempdir().unwrap();
    let (mut reader, path) = reader(&scratch);
    fs::write(&path, "a\rb").unwrap();
    for _ in 0..=UNFINISHED_READS_MAX {
        assert!(reader.notices.lines().is_empty() && reader.next_lines().unwrap().is_empty());
    }
    assert_eq!(reader.notices.lines(), ["file: its last 3 bytes wait for a line feed"]);
    fs::write(&path, "a\rb\n").unwrap();
    assert_eq!((reader.next_lines().unwrap().len(), reader.notices.lines().len()), (1, 0));
}
