//! Numbers, delimiters and texts as a program in C reads them.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// For [`leading_number`]: `0x` begins a hexadecimal number, and `0` an octal one.
pub const BY_PREFIX: u32 = 0;

/// The number at the beginning of a text, and what follows it, as `strtoll` finds them; `None` without a digit.
pub fn leading_number(text: &[u8], radix: u32) -> Option<(i64, &[u8])> {
    let (sign, text) = match text.trim_ascii_start() {
        [b'-', rest @ ..] => (-1, rest),
        [b'+', rest @ ..] | rest => (1, rest),
    };
    let (radix, text) = match (radix, text) {
        (BY_PREFIX | 16, [b'0', b'x' | b'X', digit, ..]) if digit.is_ascii_hexdigit() => (16, &text[2..]),
        (BY_PREFIX, [b'0', ..]) => (8, text),
        (BY_PREFIX, _) => (10, text),
        other => other,
    };
    let (mut number, mut length) = (0_i64, 0);
    for digit in text.iter().map_while(|byte| char::from(*byte).to_digit(radix)) {
        number = number.saturating_mul(radix.into()).saturating_add(sign * i64::from(digit));
        length += 1;
    }
    (length > 0).then(|| (number, &text[length..]))
}

/// The decimal number at the beginning of a text; 0 if there is none.
pub fn number_or_zero(text: &[u8]) -> i64 {
    leading_number(text, 10).map_or(0, |(number, _)| number)
}

/// The bytes before the first zero byte.
pub fn until_zero(bytes: &[u8]) -> &[u8] {
    split(bytes, b"\0").map_or(bytes, |(before, _)| before)
}

/// The bytes before and after the first delimiter; `None` if there is none, or if it is empty.
pub fn split<'a>(bytes: &'a [u8], delimiter: &[u8]) -> Option<(&'a [u8], &'a [u8])> {
    let (first, mut from) = (delimiter.first()?, 0);
    loop {
        let at = from + bytes[from..].iter().position(|byte| byte == first)?;
        if let Some(after) = bytes[at..].strip_prefix(delimiter) {
            return Some((&bytes[..at], after));
        }
        from = at + 1;
    }
}

/// The value of `-D` or `-K`, with `\n`, `\t` and `\xNN`.
pub fn delimiter(mut typed: &[u8]) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    loop {
        let (byte, rest) = match typed {
            [] => return Ok(until_zero(&bytes).to_vec()),
            [b'\\', b'n', rest @ ..] => (b'\n', rest),
            [b'\\', b't', rest @ ..] => (b'\t', rest),
            [b'\\', b'x', digits @ ..] => match leading_number(digits, 16) {
                Some((number, rest)) => (number as u8, rest),
                None => return Err(format!("Delimiter {} expects hex number", text(typed))),
            },
            [byte, rest @ ..] => (*byte, rest),
        };
        bytes.push(byte);
        typed = rest;
    }
}

/// The bytes as text, for a message.
pub fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// The bytes as the path of a file.
pub fn path(bytes: &[u8]) -> &Path {
    Path::new(OsStr::from_bytes(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_ends_where_its_digits_do() {
        let read = |text: &'static str| {
            leading_number(text.as_bytes(), BY_PREFIX).map(|(number, rest)| (number, rest.len()))
        };
        assert_eq!([" -12x", "0x1F:", "010", "0x"].map(read), [(-12, 1), (31, 1), (8, 0), (0, 1)].map(Some));
        assert_eq!(["", "-", "x1"].map(read), [None; 3]);
        assert_eq!(read("-99999999999999999999"), Some((i64::MIN, 0)));
    }

    #[test]
    fn delimiters_have_three_escapes() {
        assert_eq!(delimiter(br"\t\x41-\n\r\"), Ok(b"\tA-\n\\r\\".to_vec()));
        assert_eq!(delimiter(br"a\xq"), Err(r"Delimiter \xq expects hex number".to_owned()));
    }
}
