//! Reads binary data piece by piece. The JSON printer uses it, and so do programs that have values of their own.

use super::AvroCodec;
use super::reader::Reader;
use crate::avro::model::{Field, Kind, TypeId};
use crate::data::{Datum, Fault};

/// A position in the data of one record. The caller reads every value, in the order of the data.
///
/// A few bytes can stand for any number of empty items, or of levels, so the caller has to limit its work.
#[derive(Clone)]
pub struct Cursor<'a> {
    codec: &'a AvroCodec,
    pub(super) reader: Reader<'a>,
    size_bytes: usize,
}

/// A type in the schema of a [`Cursor`].
#[derive(Clone, Copy, Debug)]
pub struct Place(pub(super) TypeId);

/// A value without parts, or the start of another value.
pub enum Piece<'a> {
    /// The whole value. The null in a union is one, too.
    Scalar(Datum<'a>),
    /// While [`Cursor::has_item`], an item of this type follows.
    Array(Place),
    /// While [`Cursor::has_item`], a [`Cursor::key`] and a value of this type follow.
    Map(Place),
    /// A value of each of these types follows.
    Record(Fields<'a>),
    /// A union has this branch, whose value follows.
    Branch(Place),
}

/// The types of a record's fields.
pub struct Fields<'a>(pub(super) std::slice::Iter<'a, Field>);

impl Iterator for Fields<'_> {
    type Item = Place;

    #[inline]
    fn next(&mut self) -> Option<Place> {
        self.0.next().map(|field| Place(field.type_id))
    }
}

impl<'a> Cursor<'a> {
    pub(crate) fn new(codec: &'a AvroCodec, data: &'a [u8]) -> Self {
        Self { codec, reader: Reader(data), size_bytes: data.len() }
    }

    /// The type of the whole data.
    pub fn root(&self) -> Place {
        Place(self.codec.root)
    }

    /// The name of a type as a branch of a union: its full name, or a word such as `long`.
    pub fn label(&self, place: Place) -> &'a str {
        &self.codec.plans[place.0].label
    }

    /// Reads the next value, which has the type `place`, up to its first part.
    ///
    /// # Errors
    /// If the data is corrupt. The same applies to the other methods.
    #[inline(always)]
    pub fn piece(&mut self, place: Place) -> Result<Piece<'a>, Fault> {
        let (types, reader) = (&self.codec.types, &mut self.reader);
        Ok(Piece::Scalar(match &types[place.0].kind {
            Kind::Null => Datum::Null,
            Kind::Boolean => Datum::Boolean(reader.boolean()?),
            Kind::Int => Datum::Integer(reader.int()?.into()),
            Kind::Long => Datum::Integer(reader.long()?),
            Kind::Float => Datum::Float(f32::from_le_bytes(reader.array()?)),
            Kind::Double => Datum::Double(f64::from_le_bytes(reader.array()?)),
            Kind::Bytes if self.codec.is_only_bytes() => Datum::Bytes(std::mem::take(&mut reader.0)),
            Kind::Bytes => Datum::Bytes(reader.bytes()?),
            Kind::Fixed(size) => Datum::Bytes(reader.fixed(*size as usize)?),
            Kind::String => Datum::Text(reader.string()?),
            Kind::Enum(it) => Datum::Text(reader.one_of(&it.symbols, "symbol of the enum")?),
            Kind::Array(inner) => return Ok(Piece::Array(Place(*inner))),
            Kind::Map(inner) => return Ok(Piece::Map(Place(*inner))),
            Kind::Record(record) => return Ok(Piece::Record(Fields(record.fields.iter()))),
            Kind::Union(branches) => match *reader.one_of(branches, "branch of the union")? {
                id if matches!(types[id].kind, Kind::Null) => Datum::Null,
                id => return Ok(Piece::Branch(Place(id))),
            },
        }))
    }

    /// Whether an array or a map has another item. `left` counts the items of a block, and starts at 0.
    pub fn has_item(&mut self, left: &mut u64) -> Result<bool, Fault> {
        if *left == 0 {
            *left = self.reader.block()?;
        }
        Ok(left.checked_sub(1).map(|rest| *left = rest).is_some())
    }

    /// Reads the key of a map's item.
    pub fn key(&mut self) -> Result<&'a str, Fault> {
        self.reader.string()
    }

    /// Checks that all data is read.
    pub fn end(&self) -> Result<(), Fault> {
        match (self.reader.0.len(), self.size_bytes) {
            (0, _) => Ok(()),
            (left, size) => {
                Err(Fault::invalid(format!("the value ends after {} of {size} bytes", size - left)))
            }
        }
    }
}
