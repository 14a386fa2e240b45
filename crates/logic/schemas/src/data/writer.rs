//! How a program's own values are encoded without JSON on the way.
//!
//! A [`Source`] describes its value to a [`Writer`], which follows the prepared schema and asks for each part when it is due. The
//! bytes and the errors are those for the same value in JSON: parsed JSON is encoded by the same calls.

use core::fmt::NumBuffer;

use types::base64;

use super::datum::Datum;
use super::error::{Checked, DataError, Fault};
use crate::json::{Json, Quoted};

/// A value that can be encoded.
pub trait Source {
    /// Passes the value to one method of `writer`.
    ///
    /// # Errors
    /// Those of the writer, or a [`Fault::of_source`].
    fn write<W: Writer>(&self, writer: &mut W, place: W::Place) -> Result<(), Fault>;

    /// About the size of the value as JSON. It sets the budget for the choice among the branches of unions.
    fn json_bytes(&self) -> usize;
}

/// A member of an object.
pub trait Named {
    /// The name of a field, the key in a map, or the label of a branch.
    fn name(&self) -> &str;

    /// Whether the value is null. Protobuf does not ask for such a field.
    fn is_null(&self) -> bool;
}

/// The encoder of one format. A method that writes a value fails if it does not fit the schema at `place`.
pub trait Writer: Sized {
    /// A position in the schema.
    type Place: Copy;

    /// Writes a value without parts.
    fn scalar(&mut self, place: Self::Place, datum: Datum<'_>) -> Result<(), Fault>;

    /// Writes any value that is given as JSON.
    fn json(&mut self, place: Self::Place, json: &Json) -> Result<(), Fault>;

    /// Selects the branch besides null, if the type is an Avro union of null and one other type, and returns the place for its
    /// value. Any other type needs no selection.
    fn present(&mut self, place: Self::Place) -> Self::Place {
        place
    }

    /// Writes an array, and calls `write` for each item.
    fn array<T>(
        &mut self,
        place: Self::Place,
        items: &[T],
        write: impl FnMut(&mut Self, Self::Place, &T) -> Result<(), Fault>,
    ) -> Result<(), Fault>;

    /// Writes a record, a map, or the wrapper of a branch of a union. It calls `write` for the members in the order of the
    /// format. Their names must differ.
    fn object<T: Named>(
        &mut self,
        place: Self::Place,
        members: &[T],
        write: impl FnMut(&mut Self, Self::Place, &T) -> Result<(), Fault>,
    ) -> Result<(), Fault>;
}

impl Named for (String, Json) {
    fn name(&self) -> &str {
        &self.0
    }

    fn is_null(&self) -> bool {
        matches!(self.1, Json::Null)
    }
}

impl<T: Named> Named for &T {
    fn name(&self) -> &str {
        T::name(self)
    }

    fn is_null(&self) -> bool {
        T::is_null(self)
    }
}

/// The value as JSON text, with bytes in Base64.
pub(crate) fn json_text(source: &impl Source) -> Result<String, DataError> {
    let mut text = JsonText(String::with_capacity(source.json_bytes().min(1024)));
    source.write(&mut text, ())?;
    Ok(text.0)
}

/// Bytes as JSON Schema and Protobuf have them in JSON.
pub(crate) fn in_base64(bytes: &[u8]) -> Json {
    Json::String(base64::encode(bytes))
}

struct JsonText(String);

impl JsonText {
    fn list<T>(
        &mut self,
        [opening, closing]: [char; 2],
        parts: &[T],
        mut write: impl FnMut(&mut Self, &T) -> Checked,
    ) -> Checked {
        self.0.push(opening);
        for (at, part) in parts.iter().enumerate() {
            if at > 0 {
                self.0.push(',');
            }
            write(self, part)?;
        }
        self.0.push(closing);
        Ok(())
    }
}

impl Writer for JsonText {
    type Place = ();

    fn scalar(&mut self, (): (), datum: Datum<'_>) -> Checked {
        match datum {
            Datum::Text(text) => Quoted(text).append_to(&mut self.0),
            Datum::Integer(number) => self.0.push_str(number.format_into(&mut NumBuffer::new())),
            _ => datum.to_json(in_base64).append_to(&mut self.0),
        }
        Ok(())
    }

    fn json(&mut self, (): (), json: &Json) -> Checked {
        json.append_to(&mut self.0);
        Ok(())
    }

    fn array<T>(
        &mut self,
        (): (),
        items: &[T],
        mut write: impl FnMut(&mut Self, (), &T) -> Checked,
    ) -> Checked {
        self.list(['[', ']'], items, |this, item| write(this, (), item))
    }

    fn object<T: Named>(
        &mut self,
        (): (),
        members: &[T],
        mut write: impl FnMut(&mut Self, (), &T) -> Checked,
    ) -> Checked {
        self.list(['{', '}'], members, |this, member| {
            Quoted(member.name()).append_to(&mut this.0);
            this.0.push(':');
            write(this, (), member)
        })
    }
}
