//! The one shape of Kerberos' messages: a sequence of numbered fields.

use security::der::{DerError, DerReader, tag};
use types::calendar::{Date, DateTime};

type Result<T> = std::result::Result<T, DerError>;

pub(crate) const GENERAL_STRING: u8 = 0x1b;
pub(crate) const APPLICATION: u8 = 0x60;
const ITEMS_MAX: usize = 256;

/// A field. An absent one is empty, so that reading it fails.
#[derive(Clone, Copy, Default)]
pub(crate) struct Field<'a>(pub &'a [u8]);

impl<'a> Field<'a> {
    pub fn present(self) -> Option<Self> {
        (!self.0.is_empty()).then_some(self)
    }

    fn content(self, tag: u8) -> Result<&'a [u8]> {
        DerReader::new(self.0).content(tag)
    }

    /// The first `N` fields, by their numbers.
    pub fn fields<const N: usize>(self) -> Result<[Self; N]> {
        let mut fields = [Self::default(); N];
        self.fill(&mut fields).map(|()| fields)
    }

    fn fill(self, fields: &mut [Self]) -> Result<()> {
        let mut reader = DerReader::new(self.0).sequence()?;
        for (number, field) in (0..).zip(fields) {
            field.0 = reader.optional(tag::context_constructed(number))?.unwrap_or_default();
        }
        Ok(())
    }

    pub fn application(self, number: u8) -> Result<Self> {
        self.content(APPLICATION | number).map(Self)
    }

    /// The items of a list; none if it is absent.
    pub fn items(self) -> Result<Vec<Self>> {
        let mut items = Vec::new();
        if self.0.is_empty() {
            return Ok(items);
        }
        let mut reader = DerReader::new(self.0).sequence()?;
        while !reader.is_empty() && items.len() < ITEMS_MAX {
            items.push(Self(reader.value()?.encoded));
        }
        if reader.is_empty() { Ok(items) } else { Err(DerError) }
    }

    /// 32 bits. Implementations disagree on whether nonces, sequence numbers and key versions have a sign.
    pub fn number(self) -> Result<u32> {
        let digits = self.content(tag::INTEGER)?;
        let sign = match (digits.first(), digits.len()) {
            (Some(0x80..), ..=4) => u32::MAX,
            (Some(_), ..=4) | (Some(0), 5) => 0,
            _ => return Err(DerError),
        };
        Ok(digits.iter().fold(sign, |number, digit| number << 8 | u32::from(*digit)))
    }

    pub fn number_or_zero(self) -> Result<u32> {
        self.present().map_or(Ok(0), Self::number)
    }

    pub fn octets(self) -> Result<&'a [u8]> {
        self.content(tag::OCTET_STRING)
    }

    /// A type and its bytes: a key, a checksum, an address.
    pub fn typed(self) -> Result<(u32, &'a [u8])> {
        let [kind, bytes] = self.fields()?;
        Ok((kind.number()?, bytes.octets()?))
    }

    pub fn text(self) -> Result<&'a str> {
        str::from_utf8(self.content(GENERAL_STRING)?).map_err(|_| DerError)
    }

    pub fn flags(self) -> Result<u32> {
        let bits = self.content(tag::BIT_STRING)?;
        Ok((1..5).fold(0, |flags, at| flags << 8 | u32::from(*bits.get(at).unwrap_or(&0))))
    }

    pub fn time_ms(self) -> Result<i64> {
        let digits = self.content(tag::GENERALIZED_TIME)?.strip_suffix(b"Z");
        let digits =
            digits.filter(|it| it.len() == 14 && it.iter().all(u8::is_ascii_digit)).ok_or(DerError)?;
        let pair = |at: usize| i64::from((digits[at] - b'0') * 10 + (digits[at + 1] - b'0'));
        let date = Date { year: pair(0) * 100 + pair(2), month: pair(4), day: pair(6) };
        let time = DateTime { date, hour: pair(8), minute: pair(10), second: pair(12) };
        let exists = date.exists() && time.hour < 24 && time.minute < 60 && time.second <= 60;
        if exists { Ok(time.seconds_since_1970() * 1000) } else { Err(DerError) }
    }
}

/// A flag by its number in the RFC, which counts from the left.
pub(crate) const fn bit(number: u32) -> u32 {
    1 << (31 - number)
}

pub(crate) fn value(tag: u8, content: &[u8]) -> Vec<u8> {
    if content.len() < 0x80 {
        return [&[tag, content.len() as u8], content].concat();
    }
    let length = &content.len().to_be_bytes()[content.len().leading_zeros() as usize / 8..];
    [&[tag, 0x80 | length.len() as u8], length, content].concat()
}

/// Empty fields are left out.
pub(crate) fn fields(fields: &[(u8, &[u8])]) -> Vec<u8> {
    let mut content = Vec::new();
    for (number, field) in fields.iter().filter(|(_, field)| !field.is_empty()) {
        content.extend(value(tag::context_constructed(*number), field));
    }
    list(&content)
}

pub(crate) fn message(number: u8, content: &[(u8, &[u8])]) -> Vec<u8> {
    value(APPLICATION | number, &fields(content))
}

pub(crate) fn list(items: &[u8]) -> Vec<u8> {
    value(tag::SEQUENCE, items)
}

pub(crate) fn number(number: u32) -> Vec<u8> {
    let wide = u64::from(number);
    value(tag::INTEGER, &wide.to_be_bytes()[(wide.leading_zeros() as usize - 1) / 8..])
}

pub(crate) fn octets(bytes: &[u8]) -> Vec<u8> {
    value(tag::OCTET_STRING, bytes)
}

pub(crate) fn typed(kind: u32, bytes: &[u8]) -> Vec<u8> {
    fields(&[(0, &number(kind)), (1, &octets(bytes))])
}

pub(crate) fn text(text: &str) -> Vec<u8> {
    value(GENERAL_STRING, text.as_bytes())
}

pub(crate) fn flags(flags: u32) -> Vec<u8> {
    value(tag::BIT_STRING, &u64::from(flags).to_be_bytes()[3..])
}

pub(crate) fn time(time_ms: i64) -> Vec<u8> {
    let DateTime { date: Date { year, month, day }, hour, minute, second } =
        DateTime::of_seconds(time_ms / 1000);
    value(
        tag::GENERALIZED_TIME,
        format!("{year:04}{month:02}{day:02}{hour:02}{minute:02}{second:02}Z").as_bytes(),
    )
}
