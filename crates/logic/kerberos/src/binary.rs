//! The numbers and counted bytes of keytabs and ticket caches.

use crate::error::{Cause, Result};
use crate::name::Name;

/// What is still to be read. A `width` is the size of a big-endian number in bytes.
pub(crate) struct Reader<'a>(pub &'a [u8]);

impl<'a> Reader<'a> {
    pub fn take(&mut self, bytes: u32) -> Result<&'a [u8]> {
        self.0.split_off(..bytes as usize).ok_or_else(|| Cause::Malformed.error("the file is cut off"))
    }

    pub fn number(&mut self, width: u32) -> Result<u32> {
        Ok(self.take(width)?.iter().fold(0, |number, byte| number << 8 | u32::from(*byte)))
    }

    pub fn counted(&mut self, width: u32) -> Result<&'a [u8]> {
        self.number(width).and_then(|bytes| self.take(bytes))
    }

    pub fn name(&mut self, width: u32) -> Result<Name> {
        let count = self.number(width)?;
        Cause::Malformed.unless(count <= 16, "a name has more than 16 parts")?;
        let mut text = || self.counted(width).map(|bytes| String::from_utf8_lossy(bytes).into_owned());
        Ok(Name { realm: text()?, parts: (0..count).map(|_| text()).collect::<Result<_>>()? })
    }
}
