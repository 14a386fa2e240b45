//! The escapes in the strings of a `.proto` file, which are those of C.

/// Bytes, each with the letter that follows the backslash in its escape.
const SHORT: [(u8, u8); 10] = [
    (b'\n', b'n'),
    (b'\r', b'r'),
    (b'\t', b't'),
    (b'\\', b'\\'),
    (b'\'', b'\''),
    (b'"', b'"'),
    (7, b'a'),
    (8, b'b'),
    (11, b'v'),
    (12, b'f'),
];

/// A string with its quotes.
pub(super) fn quoted(bytes: &[u8]) -> String {
    let mut text = String::from('"');
    for chunk in bytes.utf8_chunks() {
        for letter in chunk.valid().chars() {
            match SHORT.iter().find(|(plain, _)| char::from(*plain) == letter) {
                Some((_, short)) => text.extend(['\\', char::from(*short)]),
                None if letter == '\0' => text.push_str("\\000"),
                None => text.push(letter),
            }
        }
        text.push_str(&ascii(chunk.invalid()));
    }
    text + "\""
}

/// Bytes in printable ASCII, as a descriptor has the default of a field of the type `bytes`.
pub(super) fn ascii(bytes: &[u8]) -> String {
    let escape = |byte: &u8| match byte {
        b' '..=b'~' | b'\n' | b'\r' | b'\t' => byte.escape_ascii().to_string(),
        _ => format!("\\{byte:03o}"),
    };
    bytes.iter().map(escape).collect()
}

/// Appends the bytes of a string, up to the byte `end` or else up to the end of `rest`. `None` for a wrong escape.
pub(super) fn unescape(rest: &mut &[u8], end: u8, out: &mut Vec<u8>) -> Option<()> {
    while rest.first().is_some_and(|first| *first != end) {
        match *rest.split_off_first()? {
            b'\\' if matches!(rest.first()?, b'0'..=b'7') => out.push(digits(rest, 8, 3)?.try_into().ok()?),
            b'\\' => match *rest.split_off_first()? {
                b'x' | b'X' => out.push(digits(rest, 16, 2)? as u8),
                letter @ (b'u' | b'U') => {
                    let mut code = digits(rest, 16, if letter == b'u' { 4 } else { 8 })?;
                    if (0xD800..0xDC00).contains(&code) {
                        *rest = rest.strip_prefix(b"\\u")?;
                        code = char::decode_utf16([code as u16, digits(rest, 16, 4)? as u16])
                            .next()?
                            .ok()?
                            .into();
                    }
                    out.extend_from_slice(char::from_u32(code)?.encode_utf8(&mut [0; 4]).as_bytes());
                }
                other => out
                    .push(SHORT.iter().find(|(_, short)| *short == other).map_or(other, |(plain, _)| *plain)),
            },
            byte => out.push(byte),
        }
    }
    Some(())
}

fn digits(rest: &mut &[u8], radix: u32, count_max: usize) -> Option<u32> {
    let count = rest.iter().take(count_max).take_while(|digit| char::from(**digit).is_digit(radix)).count();
    u32::from_str_radix(str::from_utf8(rest.split_off(..count)?).ok()?, radix).ok()
}
