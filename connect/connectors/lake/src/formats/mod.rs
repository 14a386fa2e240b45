//! The content of files. A writer collects rows in memory, and compresses them at the end.

mod avro;
mod compression;
mod lines;
mod parquet;

use connect_model::{Data, DataError, Schema, Type, Value};

pub(crate) use self::avro::Avro;
pub(crate) use self::compression::Compression;
pub(crate) use self::lines::Lines;
pub(crate) use self::parquet::{FineTimes, Parquet};

#[derive(Clone)]
pub(crate) enum Format {
    Lines(Lines),
    Avro(Avro),
    Parquet(Parquet),
}

/// A file in memory.
pub(crate) trait Writer: Send {
    /// The schema that all rows must have, if the file has one.
    fn schema(&self) -> Option<&Schema>;

    /// Adds a row. After an error, [`Writer::undo`] must follow.
    fn push(&mut self, data: &Data) -> Result<(), DataError>;

    /// Removes what the last `push` has added.
    fn undo(&mut self);

    /// The memory of the rows.
    fn size_bytes(&self) -> usize;

    /// The whole file. The call can take seconds.
    fn finish(self: Box<Self>) -> std::io::Result<Vec<u8>>;
}

impl Format {
    /// An empty file for rows like `first`.
    pub(crate) fn writer(&self, first: &Data) -> Result<Box<dyn Writer>, DataError> {
        Ok(match self {
            Self::Lines(lines) => Box::new(lines.file()),
            Self::Avro(avro) => Box::new(avro.file(schema_of(first)?)?),
            Self::Parquet(parquet) => Box::new(parquet.file(schema_of(first)?)?),
        })
    }
}

/// The schema of data. That of a primitive value can be inferred.
pub(crate) fn schema_of(data: &Data) -> Result<Schema, DataError> {
    match (&data.schema, data.value.kind()) {
        (Some(schema), _) => Ok(schema.clone()),
        (None, Some(Type::Array | Type::Map | Type::Struct) | None) => Err(DataError::new(
            "Avro and Parquet need a schema: use a converter that gives one, or write JSON",
        )),
        (None, Some(kind)) => Ok(kind.into()),
    }
}

/// The bytes of a value that is written as it is; none for null.
pub(crate) fn bytes_of(value: &Value) -> Result<&[u8], DataError> {
    match value {
        Value::Null => Ok(&[]),
        Value::Bytes(bytes) => Ok(bytes),
        Value::String(text) => Ok(text.as_bytes()),
        other => {
            Err(DataError::new(format!("this format takes no {}: use ByteArrayConverter", other.type_name())))
        }
    }
}
