//! Objects and arrays, visited or skipped.

use std::borrow::Cow;

use super::Reader;
use crate::dialect::Dialect;
use crate::errors::Expected;

impl<'a, D: Dialect> Reader<'a, D> {
    /// Calls `visit` with each name of an object, and its position in bytes. `visit` has to read the value.
    ///
    /// # Errors
    /// If no valid object comes next, it is too deep, or `visit` fails.
    #[inline]
    pub fn object(
        &mut self,
        mut visit: impl FnMut(&mut Self, Cow<'a, str>, usize) -> Result<(), D::Error>,
    ) -> Result<(), D::Error> {
        self.open(b'{', Expected::Object)?;
        let mut has_more = self.peek() != b'}';
        while has_more {
            let at = self.start();
            let name = self.name()?;
            visit(self, name, at)?;
            has_more = self.comma();
        }
        self.close(b'}', Expected::CommaOrBrace)
    }

    /// Calls `visit` before each item of an array. `visit` has to read the item.
    ///
    /// # Errors
    /// If no valid array comes next, it is too deep, or `visit` fails.
    #[inline]
    pub fn array(
        &mut self,
        mut visit: impl FnMut(&mut Self) -> Result<(), D::Error>,
    ) -> Result<(), D::Error> {
        self.open(b'[', Expected::Array)?;
        let mut has_more = self.peek() != b']';
        while has_more {
            visit(self)?;
            has_more = self.comma();
        }
        self.close(b']', Expected::CommaOrBracket)
    }

    /// What `read` makes of each item of an array.
    ///
    /// # Errors
    /// As [`Self::array`].
    #[inline]
    pub fn items<T>(
        &mut self,
        mut read: impl FnMut(&mut Self) -> Result<T, D::Error>,
    ) -> Result<Vec<T>, D::Error> {
        let mut items = Vec::new();
        self.array(|reader| read(reader).map(|item| items.push(item)))?;
        Ok(items)
    }

    /// The name of a member. Its colon is read, too.
    ///
    /// # Errors
    /// If anything else comes next.
    #[inline]
    pub fn name(&mut self) -> Result<Cow<'a, str>, D::Error> {
        self.expect(b'"', Expected::Name)?;
        let name = self.content()?;
        self.expect(b':', Expected::Colon)?;
        Ok(name)
    }

    /// The exact text of the next value.
    ///
    /// # Errors
    /// As [`Self::skip`].
    #[inline]
    pub fn value(&mut self) -> Result<&'a str, D::Error> {
        let start = self.start();
        self.skip()?;
        Ok(&self.text[start..self.position])
    }

    /// Moves past the next value. Up to 64 levels, that allocates nothing.
    ///
    /// # Errors
    /// If no valid value comes next, or it is too deep.
    #[inline]
    pub fn skip(&mut self) -> Result<(), D::Error> {
        match self.peek() {
            b'{' | b'[' => self.skip_container(),
            first => self.skip_scalar(first),
        }
    }

    fn skip_container(&mut self) -> Result<(), D::Error> {
        let mut levels = Levels::default();
        loop {
            let mut has_more = match self.peek() {
                first @ (b'{' | b'[') => {
                    self.open(first, Expected::Value)?;
                    levels.push(first);
                    self.peek() != if first == b'{' { b'}' } else { b']' }
                }
                first => {
                    self.skip_scalar(first)?;
                    self.comma()
                }
            };
            while !has_more {
                match levels.is_in_object() {
                    true => self.close(b'}', Expected::CommaOrBrace)?,
                    false => self.close(b']', Expected::CommaOrBracket)?,
                }
                if levels.count == 1 {
                    return Ok(());
                }
                levels.pop();
                has_more = self.comma();
            }
            if levels.is_in_object() {
                self.expect(b'"', Expected::Name)?;
                self.skip_content()?;
                self.expect(b':', Expected::Colon)?;
            }
        }
    }

    #[inline]
    fn open(&mut self, bracket: u8, expected: Expected) -> Result<(), D::Error> {
        if self.depth >= D::DEPTH_MAX {
            return Err(self.expected(Expected::DepthAtMost(D::DEPTH_MAX)));
        }
        self.depth += 1;
        self.expect(bracket, expected)
    }

    #[inline]
    fn close(&mut self, bracket: u8, expected: Expected) -> Result<(), D::Error> {
        self.depth -= 1;
        self.expect(bracket, expected)
    }

    #[inline]
    fn comma(&mut self) -> bool {
        if self.byte() != b',' && self.peek() != b',' {
            return false;
        }
        self.position += 1;
        true
    }
}

/// The open containers of a skipped value, as a stack of bits: 1 for an object, 0 for an array.
#[derive(Default)]
struct Levels {
    count: usize,
    /// The innermost level is the lowest bit.
    inner: u64,
    outer: Vec<u64>,
}

impl Levels {
    #[inline]
    fn push(&mut self, bracket: u8) {
        if self.count > 0 && self.count.is_multiple_of(64) {
            self.outer.push(self.inner);
        }
        self.inner <<= 1;
        if bracket == b'{' {
            self.inner |= 1;
        }
        self.count += 1;
    }

    #[inline]
    fn pop(&mut self) {
        self.count -= 1;
        self.inner >>= 1;
        if self.count.is_multiple_of(64) {
            self.inner = self.outer.pop().unwrap_or(0);
        }
    }

    #[inline]
    fn is_in_object(&self) -> bool {
        self.inner & 1 == 1
    }
}
