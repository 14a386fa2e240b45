//! Finds out what separates the cells of a table.

use std::io::Read;

/// Possible separators; the first one applies if there is none at all.
const SEPARATORS: [u8; 4] = *b",;\t|";

/// The first line of files in which Excel defines the separator.
pub(super) const SEPARATOR_LINE: &[u8] = b"sep=";

/// How many lines without any separator are read before the table has only one column. The first ones may be a title.
const LINES_MAX: usize = 10;

/// The maximum size of these lines in bytes.
const START_MAX: usize = 1 << 20;

/// The separator, and the text that was read to find it, which is the beginning of the table. `named` is that of the command line.
///
/// # Errors
/// If the text cannot be read, or two separators are equally frequent in the first line that has any.
pub(super) fn find(text: &mut impl Read, named: Option<u8>) -> Result<(Vec<u8>, u8), String> {
    let mut start = Vec::new();
    let mut buffer = [0; 4096];
    let lines_max = if named.is_some() { 1 } else { LINES_MAX };
    let counts = loop {
        let count = text.read(&mut buffer).map_err(|error| error.to_string())?;
        start.extend_from_slice(&buffer[..count]);
        let found = count_signs(&start, lines_max);
        if count == 0 || found.is_complete || start.len() > START_MAX {
            break found.counts;
        }
    };
    let defined = start.strip_prefix(SEPARATOR_LINE).and_then(|rest| rest.first().copied());
    let most = counts.into_iter().max().unwrap_or(0);
    let mut found = SEPARATORS.into_iter().zip(counts).filter(|(_, count)| *count == most);
    let separator = match (named.or(defined), most, found.next(), found.next()) {
        (Some(named), ..) => named,
        (None, 1.., Some((one, _)), Some((other, _))) => {
            return Err(format!(
                "the header has as many {:?} as {:?}: choose the one that separates the cells, with --csv-separator",
                char::from(one),
                char::from(other)
            ));
        }
        (None, _, one, _) => one.map_or(SEPARATORS[0], |(one, _)| one),
    };
    Ok((start, separator))
}

struct Signs {
    /// How often the first line that has any separator has each of them.
    counts: [usize; SEPARATORS.len()],
    /// Whether later bytes cannot change this.
    is_complete: bool,
}

fn count_signs(start: &[u8], lines_max: usize) -> Signs {
    let mut counts = [0; SEPARATORS.len()];
    let (mut is_quoted, mut is_blank, mut lines) = (false, true, 0);
    for byte in start {
        match byte {
            b'"' => is_quoted = !is_quoted,
            b'\n' | b'\r' if !is_quoted => {
                lines += usize::from(!is_blank);
                is_blank = true;
                if counts != [0; SEPARATORS.len()] || lines == lines_max {
                    return Signs { counts, is_complete: true };
                }
            }
            _ if is_quoted => {}
            _ => {
                is_blank &= byte.is_ascii_whitespace();
                if let Some(found) = SEPARATORS.iter().position(|separator| separator == byte) {
                    counts[found] += 1;
                }
            }
        }
    }
    Signs { counts, is_complete: false }
}
