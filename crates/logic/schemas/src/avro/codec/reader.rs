//! Reads the pieces of Avro's binary encoding. No length or count in the data causes an allocation.

use crate::data::{Checked, Fault, varint};

/// The bytes that are not yet read.
#[derive(Clone)]
pub struct Reader<'a>(pub &'a [u8]);

impl<'a> Reader<'a> {
    #[inline]
    pub fn boolean(&mut self) -> Checked<bool> {
        match self.array()? {
            [byte @ 2..=255] => Err(Fault::invalid(format!("a boolean is {byte}, not 0 or 1"))),
            [byte] => Ok(byte == 1),
        }
    }

    #[inline]
    pub fn long(&mut self) -> Checked<i64> {
        let is_short = self.0.len() < 10;
        varint::take(&mut self.0).ok_or_else(|| {
            if is_short { cut_off() } else { Fault::invalid("a number has more than 64 bits") }
        })
    }

    #[inline]
    pub fn int(&mut self) -> Checked<i32> {
        self.long()?.try_into().map_err(|_| Fault::invalid("an int has more than 32 bits"))
    }

    /// The symbol or branch whose index comes next.
    #[inline]
    pub fn one_of<'c, T>(&mut self, choices: &'c [T], noun: &str) -> Checked<&'c T> {
        let index = self.long()?;
        let choice = usize::try_from(index).ok().and_then(|index| choices.get(index));
        choice.ok_or_else(|| Fault::invalid(format!("no {noun} has the index {index}")))
    }

    /// The number of items in the next block of an array or map; 0 at the end.
    pub fn block(&mut self) -> Checked<u64> {
        let count = self.long()?;
        if count < 0 {
            // The size in bytes, for readers that skip the block.
            self.length()?;
        }
        Ok(count.unsigned_abs())
    }

    #[inline]
    pub fn string(&mut self) -> Checked<&'a str> {
        str::from_utf8(self.bytes()?).map_err(|_| Fault::invalid("a string is not UTF-8"))
    }

    #[inline]
    pub fn bytes(&mut self) -> Checked<&'a [u8]> {
        let length = self.length()?;
        self.fixed(length)
    }

    #[inline]
    pub fn fixed(&mut self, length: usize) -> Checked<&'a [u8]> {
        self.0.split_off(..length).ok_or_else(cut_off)
    }

    pub fn array<const N: usize>(&mut self) -> Checked<[u8; N]> {
        Ok(self.fixed(N)?.try_into().expect("the slice has N bytes"))
    }

    #[inline]
    fn length(&mut self) -> Checked<usize> {
        self.long()?.try_into().map_err(|_| Fault::invalid("a length is negative"))
    }
}

fn cut_off() -> Fault {
    Fault::invalid("the data ends too early")
}
