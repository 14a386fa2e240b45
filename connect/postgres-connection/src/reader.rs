//! Reads the fields of a message.

/// The rest of a message. Each method gives `None` if the rest is too short, or a text is not UTF-8.
pub struct Reader<'a>(pub &'a [u8]);

impl<'a> Reader<'a> {
    /// The next `count` bytes.
    pub fn bytes(&mut self, count: usize) -> Option<&'a [u8]> {
        self.0.split_off(..count)
    }

    /// One byte.
    pub fn u8(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    /// Two bytes, big-endian.
    pub fn u16(&mut self) -> Option<u16> {
        self.bytes(2)?.try_into().ok().map(u16::from_be_bytes)
    }

    /// Four bytes, big-endian.
    pub fn u32(&mut self) -> Option<u32> {
        self.bytes(4)?.try_into().ok().map(u32::from_be_bytes)
    }

    /// Eight bytes, big-endian.
    pub fn i64(&mut self) -> Option<i64> {
        self.bytes(8)?.try_into().ok().map(i64::from_be_bytes)
    }

    /// A text that ends with a zero.
    pub fn name(&mut self) -> Option<&'a str> {
        let end = self.0.iter().position(|byte| *byte == 0)?;
        str::from_utf8(&self.bytes(end + 1)?[..end]).ok()
    }

    /// A text after its length, or null.
    pub fn cell(&mut self) -> Option<Option<&'a str>> {
        match self.u32()? {
            u32::MAX => Some(None),
            length => str::from_utf8(self.bytes(length as usize)?).ok().map(Some),
        }
    }

    /// Items after their number, which has 16 bits.
    pub fn list<T>(&mut self, item: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let count = self.u16()?;
        let mut items = Vec::with_capacity(count.into());
        for _ in 0..count {
            items.push(item(self)?);
        }
        Some(items)
    }

    /// The cells of a `DataRow`.
    pub fn row(mut self) -> Option<Vec<Option<&'a str>>> {
        self.list(Self::cell)
    }

    /// The names in a `RowDescription`.
    pub fn column_names(mut self) -> Option<Vec<&'a str>> {
        self.list(|field| Some((field.name()?, field.bytes(18)?).0))
    }
}
