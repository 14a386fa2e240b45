//! DER (X.690): values with a tag, a length and a content, read from bytes that may be anything.

/// Tags that certificates and key stores use.
#[allow(missing_docs, reason = "the names are those of X.680")]
pub mod tag {
    pub const INTEGER: u8 = 0x02;
    pub const BIT_STRING: u8 = 0x03;
    pub const OCTET_STRING: u8 = 0x04;
    pub const OBJECT_IDENTIFIER: u8 = 0x06;
    pub const UTC_TIME: u8 = 0x17;
    pub const GENERALIZED_TIME: u8 = 0x18;
    pub const SEQUENCE: u8 = 0x30;
    pub const SET: u8 = 0x31;
    /// `[number]`, primitive.
    pub const fn context(number: u8) -> u8 {
        0x80 | number
    }
    /// `[number]`, constructed: around other values.
    pub const fn context_constructed(number: u8) -> u8 {
        0xa0 | number
    }
}

/// The bytes are not the DER that is expected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("malformed DER")]
pub struct DerError;

/// Reads values one after the other.
#[derive(Clone, Copy, Debug)]
pub struct DerReader<'a> {
    rest: &'a [u8],
}

/// One value.
#[derive(Clone, Copy, Debug)]
pub struct DerValue<'a> {
    /// The type of the value.
    pub tag: u8,
    /// The bytes after tag and length.
    pub content: &'a [u8],
    /// Tag, length and content.
    pub encoded: &'a [u8],
}

impl<'a> DerReader<'a> {
    /// A reader at the first value of `bytes`.
    pub fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    /// Whether all values are read.
    pub fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    /// What has not been read yet.
    pub fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// The next value, of any type. Indefinite lengths, which BER allows and DER does not, are refused.
    pub fn value(&mut self) -> Result<DerValue<'a>, DerError> {
        let (tag, length, header) = match *self.rest {
            [tag, length, ..] if length < 0x80 => (tag, usize::from(length), 2),
            [tag, form, ..] if (0x81..=0x84).contains(&form) => {
                let bytes = usize::from(form & 0x7f);
                let length = self.rest.get(2..2 + bytes).ok_or(DerError)?;
                (tag, length.iter().fold(0, |length, byte| length << 8 | usize::from(*byte)), 2 + bytes)
            }
            _ => return Err(DerError),
        };
        let end = header.checked_add(length).ok_or(DerError)?;
        let (encoded, rest) = self.rest.split_at_checked(end).ok_or(DerError)?;
        self.rest = rest;
        Ok(DerValue { tag, content: &encoded[header..], encoded })
    }

    /// The content of the next value, which has this tag.
    pub fn content(&mut self, tag: u8) -> Result<&'a [u8], DerError> {
        let value = self.value()?;
        if value.tag == tag { Ok(value.content) } else { Err(DerError) }
    }

    /// The content of the next value if it has this tag; otherwise nothing is read.
    pub fn optional(&mut self, tag: u8) -> Result<Option<&'a [u8]>, DerError> {
        if self.rest.first() == Some(&tag) { self.content(tag).map(Some) } else { Ok(None) }
    }

    /// The values in the next value, which has this tag.
    pub fn inside(&mut self, tag: u8) -> Result<Self, DerError> {
        self.content(tag).map(Self::new)
    }

    /// The values of the next sequence.
    pub fn sequence(&mut self) -> Result<Self, DerError> {
        self.inside(tag::SEQUENCE)
    }

    /// An integer between 0 and 2^32 - 1.
    pub fn unsigned(&mut self) -> Result<u32, DerError> {
        let content = self.content(tag::INTEGER)?;
        let digits = content.strip_prefix(&[0]).unwrap_or(content);
        let is_negative = content.first().is_none_or(|first| first & 0x80 != 0);
        if is_negative || digits.len() > 4 {
            return Err(DerError);
        }
        Ok(digits.iter().fold(0, |number, byte| number << 8 | u32::from(*byte)))
    }

    /// An object identifier with dots, such as `1.2.840.113549.1.7.1`.
    pub fn object_identifier(&mut self) -> Result<String, DerError> {
        let content = self.content(tag::OBJECT_IDENTIFIER)?;
        if content.is_empty() || content.len() > 64 {
            return Err(DerError);
        }
        dotted(content)
    }
}

/// The content of an object identifier with dots. Bytes at the end that finish no number are ignored.
pub(crate) fn dotted(content: &[u8]) -> Result<String, DerError> {
    let mut arcs: Vec<u64> = Vec::new();
    let mut arc: u64 = 0;
    for byte in content {
        arc = arc.checked_mul(128).ok_or(DerError)? | u64::from(byte & 0x7f);
        if byte & 0x80 == 0 {
            if arcs.is_empty() {
                // The first number of the encoding contains the first two numbers of the identifier.
                let first = (arc / 40).min(2);
                arcs.push(first);
                arc -= first * 40;
            }
            arcs.push(std::mem::take(&mut arc));
        }
    }
    Ok(arcs.iter().map(u64::to_string).collect::<Vec<_>>().join("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_read_in_order() {
        let bytes = [0x30, 0x81, 0x0a, 0x02, 0x02, 0x00, 0xff, 0x06, 0x03, 0x2a, 0x86, 0x48, 0x05];
        // The length announces a byte more than there is.
        assert_eq!(DerReader::new(&bytes[..12]).value().map(|value| value.tag), Err(DerError));
        let bytes = [&bytes[..], &[0x00]].concat();
        let mut sequence = DerReader::new(&bytes[..13]).sequence().expect("it is a sequence");
        assert_eq!(sequence.unsigned(), Ok(255));
        assert_eq!(sequence.optional(tag::INTEGER), Ok(None));
        assert_eq!(sequence.object_identifier().as_deref(), Ok("1.2.840"));
    }

    #[test]
    fn malformed_values_are_refused() {
        for bytes in [&[][..], &[0x30], &[0x30, 0x80, 0, 0], &[0x30, 0x85, 0, 0, 0, 0, 1, 0], &[4, 2, 0]] {
            assert!(DerReader::new(bytes).value().is_err(), "{bytes:?}");
        }
        for number in [&[2, 0][..], &[2, 1, 0x80], &[2, 5, 1, 0, 0, 0, 0], &[4, 1, 1]] {
            assert_eq!(DerReader::new(number).unsigned(), Err(DerError), "{number:?}");
        }
    }
}
