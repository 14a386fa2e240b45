//! Separators on the command line: between key and value, and between the cells of a table.

/// The bytes of a separator, in which `\t`, `\n`, `\r` and `\\` have their usual meaning.
pub fn unescape(text: &str) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(text.len());
    let mut escaped = false;
    for byte in text.bytes() {
        match (escaped, byte) {
            (false, b'\\') => {
                escaped = true;
                continue;
            }
            (true, b't') => bytes.push(b'\t'),
            (true, b'n') => bytes.push(b'\n'),
            (true, b'r') => bytes.push(b'\r'),
            (true, b'\\') | (false, _) => bytes.push(byte),
            (true, _) => bytes.extend([b'\\', byte]),
        }
        escaped = false;
    }
    if escaped {
        bytes.push(b'\\');
    }
    bytes
}

/// Parses the separator between cells.
///
/// # Errors
/// Describes the expected form.
pub fn parse_cells(text: &str) -> Result<u8, String> {
    match *unescape(text) {
        [sign] if sign.is_ascii() && !matches!(sign, b'"' | b'\n' | b'\r') => Ok(sign),
        _ => Err("expected a single character, such as , or ; or \\t".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn separators_are_read_as_typed() {
        for (typed, bytes) in [("\\t", &b"\t"[..]), (":", b":"), ("\\\\", b"\\"), ("a\\qb\\", b"a\\qb\\")] {
            assert_eq!(unescape(typed), bytes, "{typed}");
        }
    }
}
