//! Parquet files with one row group. `tree` splits a row into columns, `leaf` has their types, and `column` holds their values.

mod column;
mod fine_times;
mod leaf;
mod tree;
#[cfg(test)]
mod values_test;

use std::sync::Arc;

use connect_model::{Data, DataError, Schema, Type};
use parquet::basic::Compression as Codec;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::types::{Type as Node, TypePtr};

use self::column::{Column, Levels};
pub(crate) use self::fine_times::FineTimes;
use self::tree::{Builder, Tree};
use super::{Compression, Writer};

#[derive(Clone)]
pub(crate) struct Parquet {
    pub(crate) codec: Compression,
    /// Whether Debezium's names of schemas become logical types.
    pub(crate) knows_debezium: bool,
    pub(crate) fine_times: FineTimes,
    /// The name of the only column, if a row is not a struct.
    pub(crate) column: &'static str,
}

pub(super) struct ParquetFile {
    codec: Compression,
    schema: Schema,
    message: TypePtr,
    tree: Tree,
    columns: Vec<Column>,
}

impl Parquet {
    pub(super) fn file(&self, schema: Schema) -> Result<ParquetFile, DataError> {
        let mut builder = Builder { format: self, columns: Vec::new() };
        let is_row = schema.kind() == Type::Struct;
        if is_row && schema.fields().is_empty() {
            return Err(DataError::new("Parquet needs at least one field"));
        }
        let (tree, node) =
            builder.field(self.column, &schema.clone().optional_if(schema.is_optional() && !is_row), 0)?;
        let fields = if is_row && node.is_group() { node.get_fields().to_vec() } else { vec![node] };
        let message = built(Node::group_type_builder("schema").with_fields(fields).build())?;
        Ok(ParquetFile { codec: self.codec, schema, message, tree, columns: builder.columns })
    }
}

impl Writer for ParquetFile {
    fn schema(&self) -> Option<&Schema> {
        Some(&self.schema)
    }

    fn push(&mut self, data: &Data) -> Result<(), DataError> {
        self.columns.iter_mut().for_each(Column::mark);
        self.tree.split(&data.value, Levels::default(), &mut self.columns)
    }

    fn undo(&mut self) {
        self.columns.iter_mut().for_each(Column::return_to_mark);
    }

    fn size_bytes(&self) -> usize {
        self.columns.iter().map(Column::size_bytes).sum()
    }

    fn finish(self: Box<Self>) -> std::io::Result<Vec<u8>> {
        let properties = WriterProperties::builder().set_compression(match self.codec {
            Compression::None => Codec::UNCOMPRESSED,
            Compression::Gzip(_) => Codec::GZIP(Default::default()),
            Compression::Snappy => Codec::SNAPPY,
            Compression::Zstd => Codec::ZSTD(Default::default()),
        });
        let mut file = SerializedFileWriter::new(Vec::new(), self.message, Arc::new(properties.build()))?;
        let mut group = file.next_row_group()?;
        for column in self.columns {
            let mut writer = group.next_column()?.expect("each column is a leaf of the message");
            column.write(writer.untyped())?;
            writer.close()?;
        }
        group.close()?;
        Ok(file.into_inner()?)
    }
}

fn built(node: parquet::errors::Result<Node>) -> Result<TypePtr, DataError> {
    node.map(Arc::new).map_err(|error| DataError::new(error.to_string()))
}
