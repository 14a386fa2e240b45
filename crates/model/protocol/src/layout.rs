//! Reads a record of any type into [`FieldValue`]s, for commands that show records. One interpreter over a table is much
//! smaller than generated code for each type.

use bytes::Bytes;
use types::Uuid;

use crate::tagged_fields::TagReader;
use crate::{DecodeBudget, DecodeError, FieldValue, Reader};

static LAYOUTS: &[Layout] = include!(concat!(env!("OUT_DIR"), "/layouts.rs"));

/// The memory for the fields of one record, besides their texts.
const BUDGET: DecodeBudget = DecodeBudget::new(256 << 20);

/// The records whose types are numbered together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are those of the tables of facts")]
pub enum Family {
    Metadata,
    GroupKey,
    GroupValue,
    ShareKey,
    ShareValue,
    TransactionKey,
    TransactionValue,
    Data,
}

/// Which fields of a struct are returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shown {
    /// Those of every version; one that the bytes do not have has its default.
    All,
    /// Those of Kafka's JSON: only those of the version, and tagged ones only if they do not have their default.
    AsInKafka,
}

/// A type of record.
#[derive(Debug)]
pub struct Layout {
    family: Family,
    key: i16,
    /// Kafka's name, such as `TopicRecord`.
    pub name: &'static str,
    /// The newest version.
    pub version_max: i16,
    flexible_since: i16,
    fields: &'static [Field],
}

#[derive(Debug)]
struct Field {
    name: &'static str,
    element: Element,
    is_list: bool,
    is_nullable: bool,
    /// The first and the last.
    versions: [i16; 2],
    tag: Option<u8>,
    /// `None` is null; 0 also stands for false and for empty.
    default: Option<i8>,
}

#[derive(Debug)]
enum Element {
    Bool,
    I8,
    I16,
    U16,
    I32,
    U32,
    I64,
    F64,
    Uuid,
    String,
    Bytes,
    Struct(&'static [Field]),
}

/// Why a record cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{error}")]
pub struct FieldError {
    /// The name of the field that was read last; empty before the first.
    pub field: &'static str,
    /// Whether the length of a string or of bytes was read, and its content was next.
    pub is_in_content: bool,
    /// What is wrong.
    pub error: DecodeError,
}

impl Layout {
    /// The type with this number.
    pub fn find(family: Family, key: i16) -> Option<&'static Self> {
        LAYOUTS.iter().find(|layout| layout.family == family && layout.key == key)
    }

    /// The type with this name.
    pub fn named(name: &str) -> Option<&'static Self> {
        LAYOUTS.iter().find(|layout| layout.name == name)
    }

    /// Reads a record; afterwards the reader is after it. Unknown tagged fields are skipped. As in Kafka, a record of an
    /// unknown version is read like one of the nearest, unless it contains a struct.
    ///
    /// # Errors
    /// If the bytes are not an encoding at this version.
    pub fn read(&self, reader: &mut Reader, version: i16, shown: Shown) -> Result<FieldValue, FieldError> {
        let nearest = version.clamp(0, self.version_max);
        let mut walk = Walk {
            reader,
            version: nearest,
            is_flexible: nearest >= self.flexible_since,
            unknown_version: (version != nearest)
                .then_some(DecodeError::UnsupportedVersion { message: self.name, version }),
            unknown_tags: 0,
            shown,
            budget: BUDGET,
            field: "",
            is_in_content: false,
        };
        let read = walk.fields(self.fields);
        read.map_err(|error| FieldError { field: walk.field, is_in_content: walk.is_in_content, error })
    }
}

/// The reading of one record.
struct Walk<'a> {
    reader: &'a mut Reader,
    version: i16,
    is_flexible: bool,
    unknown_version: Option<DecodeError>,
    /// How many were skipped so far. A struct with one does not equal its default.
    unknown_tags: usize,
    shown: Shown,
    budget: DecodeBudget,
    field: &'static str,
    is_in_content: bool,
}

impl Walk<'_> {
    fn has(&self, field: &Field) -> bool {
        (field.versions[0]..=field.versions[1]).contains(&self.version)
    }

    fn fields(&mut self, fields: &[Field]) -> Result<FieldValue, DecodeError> {
        self.budget.charge(fields.len() * size_of::<(&str, FieldValue)>())?;
        let mut values = Vec::with_capacity(fields.len());
        for field in fields {
            values.push(if field.tag.is_none() && self.has(field) { Some(self.value(field)?) } else { None });
        }
        if self.is_flexible {
            let mut tags = TagReader::start(self.reader)?;
            while let Some(tag) = tags.next(self.reader)? {
                match fields.iter().position(|field| field.tag.map(u32::from) == Some(tag)) {
                    Some(at) if self.has(&fields[at]) => values[at] = self.tagged_value(&fields[at])?,
                    Some(_) => return Err(self.reader.tag_not_in_version(tag)),
                    None => {
                        self.unknown_tags += 1;
                        tags.keep_unknown(self.reader)?;
                    }
                }
            }
        }
        Ok(self.completed(fields, values))
    }

    /// `None` if it is the default.
    fn tagged_value(&mut self, field: &Field) -> Result<Option<FieldValue>, DecodeError> {
        let before = self.unknown_tags;
        let value = self.value(field)?;
        Ok((value != self.default(field) || self.unknown_tags > before).then_some(value))
    }

    /// A struct with these values, and with the defaults of other fields where they are shown.
    fn completed(&self, fields: &[Field], values: Vec<Option<FieldValue>>) -> FieldValue {
        let named = fields.iter().zip(values).filter_map(|(field, value)| {
            let is_shown = self.shown == Shown::All || field.tag.is_none() && self.has(field);
            Some((field.name, value.or_else(|| is_shown.then(|| self.default(field)))?))
        });
        FieldValue::Struct(named.collect())
    }

    fn default(&self, field: &Field) -> FieldValue {
        let Some(number) = field.default else { return FieldValue::Null };
        match field.element {
            _ if field.is_list => FieldValue::List(Vec::new()),
            Element::Bool => FieldValue::Bool(number != 0),
            Element::I8 | Element::I16 | Element::U16 | Element::I32 | Element::U32 | Element::I64 => {
                FieldValue::Integer(number.into())
            }
            Element::F64 => FieldValue::Float(number.into()),
            Element::Uuid => FieldValue::Text(Uuid::default().to_string()),
            Element::String => FieldValue::Text(String::new()),
            Element::Bytes => FieldValue::Bytes(Bytes::new()),
            Element::Struct(fields) => self.completed(fields, vec![None; fields.len()]),
        }
    }

    fn value(&mut self, field: &Field) -> Result<FieldValue, DecodeError> {
        self.field = field.name;
        let value = match field.element {
            _ if field.is_list => self.list(&field.element)?,
            Element::Struct(_) if field.is_nullable && self.is_null_struct(field)? => FieldValue::Null,
            _ => self.element(&field.element)?,
        };
        if value == FieldValue::Null && !field.is_nullable {
            return self.reader.null();
        }
        Ok(value)
    }

    fn is_null_struct(&mut self, field: &Field) -> Result<bool, DecodeError> {
        Ok(if field.tag.is_some() { self.reader.unsigned_varint()? == 0 } else { self.reader.i8()? < 0 })
    }

    fn list(&mut self, element: &Element) -> Result<FieldValue, DecodeError> {
        let Some(count) = self.reader.array_length(self.is_flexible, 1)? else { return Ok(FieldValue::Null) };
        self.budget.charge(count.saturating_mul(size_of::<FieldValue>()))?;
        let mut values = Vec::with_capacity(count);
        for _ in 0..count {
            match self.element(element)? {
                FieldValue::Null => return self.reader.null(),
                value => values.push(value),
            }
        }
        Ok(FieldValue::List(values))
    }

    fn element(&mut self, element: &Element) -> Result<FieldValue, DecodeError> {
        let reader = &mut *self.reader;
        Ok(match element {
            Element::Bool => FieldValue::Bool(reader.bool()?),
            Element::I8 => FieldValue::Integer(reader.i8()?.into()),
            Element::I16 => FieldValue::Integer(reader.i16()?.into()),
            Element::U16 => FieldValue::Integer(reader.u16()?.into()),
            Element::I32 => FieldValue::Integer(reader.i32()?.into()),
            Element::U32 => FieldValue::Integer(reader.u32()?.into()),
            Element::I64 => FieldValue::Integer(reader.i64()?),
            Element::F64 => FieldValue::Float(reader.f64()?),
            Element::Uuid => FieldValue::Text(reader.uuid()?.to_string()),
            Element::String => {
                let length = reader.string_length(self.is_flexible)?;
                self.content(length, |reader, length| reader.string_of(length).map(FieldValue::Text))?
            }
            Element::Bytes => {
                let length = reader.bytes_length(self.is_flexible)?;
                self.content(length, |reader, length| reader.slice(length).map(FieldValue::Bytes))?
            }
            Element::Struct(fields) => {
                self.unknown_version.clone().map_or_else(|| self.fields(fields), Err)?
            }
        })
    }

    fn content(
        &mut self,
        length: Option<usize>,
        read: fn(&mut Reader, usize) -> Result<FieldValue, DecodeError>,
    ) -> Result<FieldValue, DecodeError> {
        let value = length.map_or(Ok(FieldValue::Null), |length| read(self.reader, length));
        self.is_in_content = value.is_err();
        value
    }
}
