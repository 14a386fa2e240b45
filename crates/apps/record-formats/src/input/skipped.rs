//! The lines above the records of an input, such as a title.

use std::io::{BufRead, BufReader};

use super::decoded::Source;

/// The input without its first `count` lines.
///
/// # Errors
/// If it cannot be read, or has fewer lines.
pub(super) fn lines(text: Source, count: u64) -> std::io::Result<Source> {
    if count == 0 {
        return Ok(text);
    }
    let mut text = BufReader::new(text);
    for number in 0..count {
        if text.skip_until(b'\n')? == 0 {
            let words = format!("--skip {count} leaves nothing: the input has {number} lines");
            return Err(std::io::Error::new(std::io::ErrorKind::InvalidData, words));
        }
    }
    Ok(Box::new(text))
}
