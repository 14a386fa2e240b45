//! Strings: their ends and their escapes.

use std::borrow::Cow;

use super::Reader;
use crate::dialect::{Dialect, HalfSurrogates};
use crate::errors::Expected;

impl<'a, D: Dialect> Reader<'a, D> {
    /// The next string, decoded. It is borrowed unless it has escapes.
    ///
    /// # Errors
    /// If no valid string comes next.
    #[inline]
    pub fn text(&mut self) -> Result<Cow<'a, str>, D::Error> {
        self.expect(b'"', Expected::String)?;
        self.content()
    }

    /// The rest of a string, after its opening quote.
    #[inline]
    pub(super) fn content(&mut self) -> Result<Cow<'a, str>, D::Error> {
        let plain = self.plain();
        if self.byte() != b'"' {
            return self.decoded(plain).map(Cow::Owned);
        }
        self.position += 1;
        Ok(Cow::Borrowed(plain))
    }

    /// Moves past the rest of a string, after its opening quote.
    #[inline]
    pub(super) fn skip_content(&mut self) -> Result<(), D::Error> {
        loop {
            self.position += plain_length(self.bytes());
            if self.byte() == b'"' {
                self.position += 1;
                return Ok(());
            }
            match self.bytes() {
                // JSON within a string has this escape every few bytes.
                [b'\\', b'"', ..] => self.position += 2,
                _ => _ = self.escape()?,
            }
        }
    }

    #[inline(always)]
    fn plain(&mut self) -> &'a str {
        let start = self.position;
        self.position += plain_length(self.bytes());
        &self.text[start..self.position]
    }

    /// The string that has `beginning` before the reader's position.
    #[inline(never)]
    fn decoded(&mut self, beginning: &str) -> Result<String, D::Error> {
        let mut text = beginning.to_owned();
        while self.byte() != b'"' {
            let unit = self.escape()?;
            text.push(match char::from_u32(unit.into()) {
                Some(character) => character,
                None => self.pair(unit)?,
            });
            text.push_str(self.plain());
        }
        self.position += 1;
        Ok(text)
    }

    /// The unit of UTF-16 that the next escape stands for.
    #[inline(always)]
    fn escape(&mut self) -> Result<u16, D::Error> {
        if self.byte() != b'\\' {
            return Err(self.expected(Expected::ClosingQuote));
        }
        self.position += 1;
        let byte = match self.byte() {
            byte @ (b'"' | b'\\' | b'/') => byte,
            b'b' => 0x08,
            b'f' => 0x0c,
            b'n' => b'\n',
            b'r' => b'\r',
            b't' => b'\t',
            b'u' => {
                self.position += 1;
                let unit =
                    code_unit(self.bytes()).ok_or_else(|| self.expected(Expected::HexadecimalDigits))?;
                self.position += 4;
                return Ok(unit);
            }
            _ => return Err(self.expected(Expected::Escape)),
        };
        self.position += 1;
        Ok(byte.into())
    }

    /// The character that begins with the surrogate `first`. An escape that is not its other half stays unread.
    fn pair(&mut self, first: u16) -> Result<char, D::Error> {
        let second = self.bytes().strip_prefix(b"\\u").and_then(code_unit).unwrap_or(0);
        if let Some(Ok(character)) = char::decode_utf16([first, second]).next() {
            self.position += r"\u0000".len();
            return Ok(character);
        }
        match D::HALF_SURROGATES {
            HalfSurrogates::Replaced => Ok(char::REPLACEMENT_CHARACTER),
            HalfSurrogates::Refused => Err(self.expected(Expected::SurrogatePair)),
        }
    }
}

/// The value of the first four bytes, if they are hexadecimal digits.
#[inline]
fn code_unit(bytes: &[u8]) -> Option<u16> {
    let digits = bytes.first_chunk::<4>()?;
    digits.iter().try_fold(0, |unit, digit| Some(unit * 16 + char::from(*digit).to_digit(16)? as u16))
}

/// The number of bytes before the first quote, backslash or control character. Eight bytes are tested at a time.
#[inline(always)]
pub fn plain_length(bytes: &[u8]) -> usize {
    const ONES: u64 = u64::MAX / 255;
    // The lowest byte that is below the limit gets its high bit. Higher bytes may get it wrongly.
    let below = |word: u64, limit: u64| word.wrapping_sub(ONES * limit) & !word & (ONES * 0x80);
    let (words, rest) = bytes.as_chunks();
    for (index, word) in words.iter().enumerate() {
        let word = u64::from_le_bytes(*word);
        let found = below(word, 0x20) | below(word ^ (ONES * 0x22), 1) | below(word ^ (ONES * 0x5c), 1);
        if found != 0 {
            return 8 * index + found.trailing_zeros() as usize / 8;
        }
    }
    8 * words.len() + rest.iter().take_while(|byte| !matches!(byte, ..0x20 | b'"' | b'\\')).count()
}
