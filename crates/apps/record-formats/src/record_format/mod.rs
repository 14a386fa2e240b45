//! `-f FORMAT` of `milena consume`: the format of printed records, with the letters of kcat, and those of rpk that kcat does not
//! have.
//!
//! docs/commands.md lists the letters, and the words that may follow them in braces. Other braces are printed.

mod number;
mod strftime;

use std::io::{self, Write};
use std::str::Chars;

use record::{BatchHeader, Headers, RecordView};
use terminal::output::suggest::{nearest, or_nearest};
use types::base64;

use self::number::{Digits, Number};
use self::strftime::TimeFormat;

/// A parsed format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordFormat(Vec<Piece>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Piece {
    Bytes(Vec<u8>),
    Topic(Encoding),
    Key(Encoding),
    Value(Encoding),
    Number(Number, Digits),
    /// The timestamp as date and time.
    Time(TimeFormat),
    /// The name of the codec.
    Codec,
    /// The headers as `name=value`, separated by commas.
    Headers,
    /// Each header in this format; its name is printed as the key.
    EachHeader(RecordFormat),
}

/// The position of a record.
#[derive(Clone, Copy, Debug)]
pub struct Place<'a> {
    /// Its topic.
    pub topic: &'a str,
    /// Its partition.
    pub partition: i32,
    /// The header of its batch; `None` for magic 0 and 1.
    pub batch: Option<&'a BatchHeader>,
    /// Its number in the output, from 1.
    pub number: i64,
}

/// The encoding of bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Encoding {
    AsTheyAre,
    Hex,
    Base64,
    /// Without padding.
    Base64Raw,
}

impl Encoding {
    const WORDS: [(&str, Self); 3] =
        [("hex", Self::Hex), ("base64", Self::Base64), ("base64raw", Self::Base64Raw)];

    /// Reads the part after a letter.
    fn read(letters: &mut Chars<'_>) -> Result<Self, String> {
        Ok(word(letters, &Self::WORDS)?.unwrap_or(Self::AsTheyAre))
    }

    fn write(self, output: &mut impl Write, bytes: &[u8]) -> io::Result<()> {
        match self {
            Self::AsTheyAre => output.write_all(bytes),
            Self::Hex => bytes.iter().try_for_each(|byte| write!(output, "{byte:02x}")),
            Self::Base64 => output.write_all(base64::encode(bytes).as_bytes()),
            Self::Base64Raw => output.write_all(base64::encode(bytes).trim_end_matches('=').as_bytes()),
        }
    }
}

impl RecordFormat {
    /// Parses a format.
    ///
    /// # Errors
    /// Names the unknown letter.
    pub fn parse(typed: &str) -> Result<Self, String> {
        let mut pieces = Vec::new();
        let mut text: Vec<u8> = Vec::new();
        let mut letters = typed.chars();
        while let Some(letter) = letters.next() {
            match letter {
                '\\' => text.extend(escaped(&mut letters)?),
                '%' => match letters.next() {
                    Some(itself @ ('%' | '{' | '}')) => {
                        text.extend(itself.encode_utf8(&mut [0; 4]).as_bytes());
                    }
                    Some(letter) => {
                        pieces.push(Piece::Bytes(std::mem::take(&mut text)));
                        pieces.push(Piece::of(letter, &mut letters)?);
                    }
                    None => return Err("the format ends with a lone %".to_owned()),
                },
                other => text.extend(other.encode_utf8(&mut [0; 4]).as_bytes()),
            }
        }
        pieces.push(Piece::Bytes(text));
        pieces.retain(|piece| *piece != Piece::Bytes(Vec::new()));
        Ok(Self(pieces))
    }

    /// Writes one record.
    pub fn write(
        &self,
        output: &mut impl Write,
        place: Place<'_>,
        record: &RecordView<'_>,
    ) -> io::Result<()> {
        for piece in &self.0 {
            match piece {
                Piece::Bytes(bytes) => output.write_all(bytes)?,
                Piece::Topic(encoding) => encoding.write(output, place.topic.as_bytes())?,
                Piece::Key(encoding) => encoding.write(output, record.key.unwrap_or_default())?,
                Piece::Value(encoding) => encoding.write(output, record.value.unwrap_or_default())?,
                Piece::Number(number, digits) => digits.write(output, number.of(place, record))?,
                Piece::Time(format) => output.write_all(format.fill(record.timestamp).as_bytes())?,
                Piece::Codec => {
                    let codec = place.batch.and_then(|batch| batch.attributes.codec().ok());
                    output.write_all(codec.map_or("unknown", |codec| codec.name()).as_bytes())?;
                }
                Piece::Headers => write_headers(output, record)?,
                Piece::EachHeader(format) => {
                    for header in record.headers.iter() {
                        let (offset, timestamp) = (record.offset, record.timestamp);
                        let (key, value, headers) = (Some(header.key), header.value, Headers::default());
                        format.write(
                            output,
                            place,
                            &RecordView { offset, timestamp, key, value, headers },
                        )?;
                    }
                }
            }
        }
        Ok(())
    }
}

impl Piece {
    /// Parses the letter after a percent sign, and the word after it in braces.
    fn of(letter: char, letters: &mut Chars<'_>) -> Result<Self, String> {
        Ok(match letter {
            's' | 'v' => Self::Value(Encoding::read(letters)?),
            'k' => Self::Key(Encoding::read(letters)?),
            't' => Self::Topic(Encoding::read(letters)?),
            'R' => Self::Number(Number::ValueLength, Digits::Big(4)),
            'h' => match in_braces(letters)? {
                Some(format) => Self::EachHeader(RecordFormat::parse(format)?),
                None => Self::Headers,
            },
            'a' => Self::attribute(in_braces(letters)?.unwrap_or_default())?,
            'T' | 'd' => match TimeFormat::read(letters)? {
                Some(format) => Self::Time(format),
                None => Self::Number(Number::Timestamp, Digits::read(letters)?),
            },
            letter => match Number::of_letter(letter) {
                Some(number) => Self::Number(number, Digits::read(letters)?),
                None => {
                    let known = "%s %S %k %K %t %p %o %T %h %H %R %a %e %x %y %i %%";
                    return Err(format!("%{letter} is unknown; there are {known}"));
                }
            },
        })
    }

    /// `%a{NAME}`, or `%a{NAME;DIGITS}`.
    fn attribute(typed: &str) -> Result<Self, String> {
        let (name, digits) = typed.split_once(';').unwrap_or((typed, ""));
        let known = Number::ATTRIBUTES.map(|(name, _)| name);
        let number =
            Number::ATTRIBUTES.into_iter().find(|(known, _)| *known == name).map(|(_, number)| number);
        match (number, digits) {
            (None, _) => {
                let (known, nearest) = (known.join("}, {"), or_nearest(nearest(name, known)));
                Err(format!("%a needs one of {{{known}}}{nearest}"))
            }
            (Some(Number::Codec), "") => Ok(Self::Codec),
            (Some(number), "") => Ok(Self::Number(number, Digits::Ascii)),
            (Some(number), digits) => Ok(Self::Number(number, Digits::of_word(digits)?)),
        }
    }
}

/// Reads the next word in braces, if it is one of these. As in kcat, braces around other words are printed; a similar word is an
/// error.
fn word<T: Copy>(letters: &mut Chars<'_>, known: &[(&'static str, T)]) -> Result<Option<T>, String> {
    let inside = letters.as_str().strip_prefix('{').and_then(|inside| inside.split_once('}'));
    let Some((typed, rest)) = inside else { return Ok(None) };
    if let Some((_, meaning)) = known.iter().find(|(word, _)| *word == typed) {
        *letters = rest.chars();
        return Ok(Some(*meaning));
    }
    match nearest(typed, known.iter().map(|(word, _)| *word)) {
        Some(meant) => Err(format!("{{{typed}}} is unknown; did you mean {{{meant}}}?")),
        None => Ok(None),
    }
}

/// Reads the text between the next brace and its closing one.
fn in_braces<'a>(letters: &mut Chars<'a>) -> Result<Option<&'a str>, String> {
    let Some(inside) = letters.as_str().strip_prefix('{') else { return Ok(None) };
    let (mut depth, mut is_behind_percent) = (1, false);
    for (at, letter) in inside.char_indices() {
        match letter {
            _ if is_behind_percent => {}
            '{' => depth += 1,
            '}' => depth -= 1,
            _ => {}
        }
        is_behind_percent = letter == '%' && !is_behind_percent;
        if depth == 0 {
            *letters = inside[at + 1..].chars();
            return Ok(Some(&inside[..at]));
        }
    }
    Err(format!("the {{ before {inside:?} is not closed; %{{ is a brace"))
}

/// Reads the character after a backslash.
fn escaped(letters: &mut Chars<'_>) -> Result<Vec<u8>, String> {
    Ok(match letters.next() {
        Some('n') => vec![b'\n'],
        Some('r') => vec![b'\r'],
        Some('t') => vec![b'\t'],
        Some('\\') | None => vec![b'\\'],
        Some('x') => {
            let digits = letters.as_str().get(..2).unwrap_or_default();
            let byte =
                u8::from_str_radix(digits, 16).map_err(|_| "\\x needs two hexadecimal digits".to_owned())?;
            letters.nth(1);
            vec![byte]
        }
        Some(other) => {
            let mut kept = vec![b'\\'];
            kept.extend(other.encode_utf8(&mut [0; 4]).as_bytes());
            kept
        }
    })
}

fn write_headers(output: &mut impl Write, record: &RecordView<'_>) -> io::Result<()> {
    for (number, header) in record.headers.iter().enumerate() {
        if number > 0 {
            output.write_all(b",")?;
        }
        output.write_all(header.key)?;
        output.write_all(b"=")?;
        output.write_all(header.value.unwrap_or(b"NULL"))?;
    }
    Ok(())
}

#[cfg(test)]
mod record_format_test;
