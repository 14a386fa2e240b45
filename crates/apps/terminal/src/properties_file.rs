//! Files of settings that this program writes, in the syntax that Java and [`Properties::parse`] read.

use std::fmt::Write as _;
use std::fs::{File, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use config::Properties;

/// Only the owner may read it.
const PRIVATE: u32 = 0o600;

/// The text of a file; each line of `comment` is one.
pub fn text(comment: &str, properties: &Properties) -> String {
    let mut text = String::new();
    for line in comment.lines() {
        writeln!(text, "# {line}").expect("a string takes all");
    }
    for (key, value) in properties.iter() {
        writeln!(text, "{key}={}", escaped(value)).expect("a string takes all");
    }
    text
}

/// Creates a file that only its owner may read.
///
/// # Errors
/// Also if the file exists.
pub fn create(path: &Path, text: &str) -> std::io::Result<()> {
    write(OpenOptions::new().create_new(true), path, text).map(drop)
}

/// Writes a file that only its owner may read, in place of one that exists.
pub fn replace(path: &Path, text: &str) -> std::io::Result<()> {
    let new = path.with_extension("properties.tmp");
    write(OpenOptions::new().create(true).truncate(true), &new, text)?.sync_all()?;
    std::fs::rename(&new, path)?;
    path.parent().map_or(Ok(()), |directory| File::open(directory)?.sync_all())
}

fn write(how: &mut OpenOptions, path: &Path, text: &str) -> std::io::Result<File> {
    let mut file = how.write(true).mode(PRIVATE).open(path)?;
    file.write_all(text.as_bytes())?;
    Ok(file)
}

fn escaped(value: &str) -> String {
    let mut escaped = String::new();
    for letter in value.chars() {
        match letter {
            '\\' => escaped.push_str("\\\\"),
            '\n' => escaped.push_str("\\n"),
            '\r' => escaped.push_str("\\r"),
            ' ' if escaped.is_empty() => escaped.push_str("\\ "),
            // Java reads ISO 8859-1, so it needs escapes. Beyond U+FFFF these would be pairs, which our reader rejects.
            '\u{80}'..='\u{ffff}' => {
                write!(escaped, "\\u{:04x}", u32::from(letter)).expect("a string takes all")
            }
            letter => escaped.push(letter),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn what_is_written_is_read_again_and_only_by_its_owner() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let path = directory.path().join("a.properties");
        let mut properties = Properties::default();
        for (key, value) in [("a", " x = \\ \u{e9}\u{4e2d}\u{1f98a}"), ("b", "one\ntwo\r\n"), ("c", "")] {
            properties.set(key, value);
        }
        let written = text("one line\nand another", &properties);
        create(&path, &written).expect("created");
        assert!(create(&path, &written).is_err(), "it exists");
        replace(&path, &written).expect("replaced");
        let read = std::fs::read(&path).expect("readable");
        assert_eq!(Properties::parse(&read).expect("valid"), properties);
        assert_eq!(std::fs::metadata(&path).expect("it is there").permissions().mode() & 0o777, PRIVATE);
    }
}
