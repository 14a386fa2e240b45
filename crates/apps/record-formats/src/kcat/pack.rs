//! `-s`: binary keys and values as text.

use super::c_text::until_zero;

/// What a key or a value consists of, a letter for each part.
pub struct Pack {
    /// `key` or `value`.
    subject: &'static str,
    letters: Vec<u8>,
}

impl Pack {
    /// Parses the letters for the `key` or the `value`. An error is kcat's message.
    pub fn parse(subject: &'static str, letters: &[u8]) -> Result<Self, String> {
        match letters.iter().find(|letter| !b" <>bBhHiIqQcs$".contains(letter)) {
            Some(letter) => Err(format!(
                "Invalid token '{}' in {subject} pack-format, see -s usage.",
                char::from(*letter)
            )),
            None if letters.is_empty() => Err(format!("{subject} pack-format must not be empty")),
            None => Ok(Self { subject, letters: letters.to_vec() }),
        }
    }

    /// Writes the parts, up to the first that `bytes` do not have.
    pub fn write(&self, output: &mut Vec<u8>, mut bytes: &[u8]) -> Result<(), String> {
        for &letter in &self.letters {
            let (subject, left) = (self.subject, bytes.len());
            let size = match letter.to_ascii_lowercase() {
                b'b' | b'c' => 1,
                b'h' => 2,
                b'i' => 4,
                b'q' => 8,
                b's' => left,
                _ => 0,
            };
            let Some(part) = bytes.split_off(..size) else {
                let letter = char::from(letter);
                return Err(format!(
                    "{subject} truncated, expected {size} bytes to unpack {letter} but only {left} bytes remaining"
                ));
            };
            match letter {
                b'$' if left > 0 => {
                    return Err(format!("expected {subject} end-of-input, but {left} bytes remaining"));
                }
                // kcat 1.7.1 reads big-endian numbers after both signs.
                b'$' | b'<' | b'>' => {}
                b' ' => output.push(b' '),
                b'c' => output.extend_from_slice(part),
                b's' => output.extend_from_slice(until_zero(part)),
                _ => {
                    let number = part.iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
                    let unused = 64 - 8 * size;
                    let signed = (number << unused).cast_signed() >> unused;
                    let text =
                        if letter.is_ascii_lowercase() { signed.to_string() } else { number.to_string() };
                    output.extend_from_slice(text.as_bytes());
                }
            }
        }
        Ok(())
    }
}

#[test]
fn parts_are_printed_until_one_is_missing() {
    let mut output = Vec::new();
    let pack = Pack::parse("key", b"h H cc").expect("valid");
    let reason = pack.write(&mut output, b"\xff\xfe\xff\xfea").expect_err("a byte is missing");
    assert_eq!(output, b"-2 65534 a");
    assert_eq!(reason, "key truncated, expected 1 bytes to unpack c but only 0 bytes remaining");
}
