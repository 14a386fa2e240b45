//! Escapes strings for JSON output.

use crate::reader::plain_length;

/// The case of the hex digits in an escape such as `\u001F`. It matters where output must match another program byte for byte.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HexCase {
    /// As in `serde_json` and JavaScript.
    Lower,
    /// As in Jackson and kcat.
    Upper,
}

/// Appends `text` as a JSON string, with its quotes.
pub fn push_quoted(json: &mut String, text: &str, case: HexCase) {
    json.push('"');
    push_escaped(json, text, case);
    json.push('"');
}

/// Appends `text` without quotes. It escapes only what JSON requires: quotes, backslashes and characters below U+0020.
pub fn push_escaped(json: &mut String, mut text: &str, case: HexCase) {
    loop {
        let (plain, rest) = text.split_at(plain_length(text.as_bytes()));
        json.push_str(plain);
        let Some(special) = rest.bytes().next() else { return };
        escape(special.into(), case, |byte| json.push(byte.into()));
        text = &rest[1..];
    }
}

/// Passes the ASCII bytes of the shortest escape sequence for any character to `push`.
pub fn escape(character: char, case: HexCase, mut push: impl FnMut(u8)) {
    let short = match character {
        '"' | '\\' => character as u8,
        '\n' => b'n',
        '\r' => b'r',
        '\t' => b't',
        '\x08' => b'b',
        '\x0c' => b'f',
        _ => {
            let digits = match case {
                HexCase::Lower => b"0123456789abcdef",
                HexCase::Upper => b"0123456789ABCDEF",
            };
            for unit in character.encode_utf16(&mut [0; 2]) {
                let [a, b, c, d] = [12, 8, 4, 0].map(|shift| digits[usize::from(*unit >> shift & 15)]);
                [b'\\', b'u', a, b, c, d].into_iter().for_each(&mut push);
            }
            return;
        }
    };
    push(b'\\');
    push(short);
}
