//! Reads the fields of a message.

/// The rest of a message. Each method gives `None` if the rest is too short.
pub struct Fields<'a>(pub &'a [u8]);

impl<'a> Fields<'a> {
    /// The next `count` bytes.
    pub fn bytes(&mut self, count: usize) -> Option<&'a [u8]> {
        self.0.split_off(..count)
    }

    /// One byte.
    pub fn u8(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    /// An integer of `width` bytes, little-endian.
    pub fn integer(&mut self, width: usize) -> Option<u64> {
        Some(self.bytes(width)?.iter().rfold(0, |sum, byte| sum << 8 | u64::from(*byte)))
    }

    /// An integer whose first byte tells its width.
    pub fn count(&mut self) -> Option<u64> {
        match self.u8()? {
            small @ ..=0xfa => Some(small.into()),
            0xfc => self.integer(2),
            0xfd => self.integer(3),
            0xfe => self.integer(8),
            _ => None,
        }
    }

    /// Bytes after their [`Self::count`], or null.
    pub fn cell(&mut self) -> Option<Option<&'a [u8]>> {
        if self.0.starts_with(&[0xfb]) {
            return self.u8().map(|_| None);
        }
        let length = self.count()?.try_into().ok()?;
        self.bytes(length).map(Some)
    }

    /// UTF-8 that ends with a zero.
    pub fn name(&mut self) -> Option<&'a str> {
        let end = self.0.iter().position(|byte| *byte == 0)?;
        str::from_utf8(&self.bytes(end + 1)?[..end]).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cell_cannot_exceed_its_message() {
        assert_eq!(Fields(b"\xfc\x02\0abc").cell(), Some(Some(&b"ab"[..])));
        assert_eq!(Fields(b"\xfe\xff\xff\xff\xff\xff\xff\xff\xffa").cell(), None);
    }
}
