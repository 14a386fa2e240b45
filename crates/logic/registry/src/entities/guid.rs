//! The name of a schema that is the same in every context and every registry.

use std::fmt;

/// The MD5 of a schema's content. `Display` prints it as a UUID; the header of a record has the bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Guid(pub [u8; 16]);

impl Guid {
    /// Reads 32 hexadecimal digits, with or without hyphens.
    pub fn parse(text: &str) -> Option<Self> {
        let digits =
            Some(text.replace('-', "")).filter(|digits| digits.len() == 32 && !digits.starts_with('+'))?;
        Some(Self(u128::from_str_radix(&digits, 16).ok()?.to_be_bytes()))
    }

    /// The last eight bytes, which are enough for an index.
    pub(crate) fn half(self) -> u64 {
        u128::from_be_bytes(self.0) as u64
    }
}

impl fmt::Display for Guid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, byte) in self.0.iter().enumerate() {
            write!(f, "{}{byte:02x}", if matches!(at, 4 | 6 | 8 | 10) { "-" } else { "" })?;
        }
        Ok(())
    }
}
