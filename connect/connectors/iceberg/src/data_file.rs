//! The rows of one partition, until they are a Parquet file.

use std::sync::Arc;

use arrow_array::RecordBatch;
use bytes::Bytes;
use connector::Fault;
use iceberg::spec::{DataFile, Struct};
use iceberg::writer::file_writer::location_generator::LocationGenerator;
use iceberg::writer::file_writer::{FileWriter, FileWriterBuilder};
use parquet::file::properties::DEFAULT_MAX_ROW_GROUP_ROW_COUNT;
use uuid::Uuid;

use crate::library::{self, unsupported};
use crate::rows::{self, Row};
use crate::shape::Shape;

/// So many rows become columns together.
const BATCH_ROWS: usize = 256;

pub(crate) struct OpenFile {
    shape: Arc<Shape>,
    partition: Struct,
    batches: Vec<RecordBatch>,
    batch_bytes: usize,
    rows: Vec<Struct>,
    row_bytes: usize,
}

/// The entry of a file in a manifest, and the schema and the partitions to which it refers.
pub(crate) struct Entry {
    pub(crate) shape: Arc<Shape>,
    pub(crate) file: DataFile,
}

impl OpenFile {
    pub(crate) fn new(shape: Arc<Shape>, partition: Struct) -> Self {
        Self { shape, partition, batches: Vec::new(), batch_bytes: 0, rows: Vec::new(), row_bytes: 0 }
    }

    pub(crate) fn size_bytes(&self) -> usize {
        self.batch_bytes + self.row_bytes
    }

    /// A file has one row group: see [`Shape::of`].
    pub(crate) fn is_full(&self) -> bool {
        self.batch_bytes >= self.shape.file_bytes_max
            || (self.batches.len() + 1) * BATCH_ROWS > DEFAULT_MAX_ROW_GROUP_ROW_COUNT
    }

    pub(crate) fn push(&mut self, row: Row) -> Result<(), Fault> {
        self.rows.push(row.cells);
        self.row_bytes += row.size_bytes;
        if self.rows.len() < BATCH_ROWS { Ok(()) } else { self.end_batch() }
    }

    fn end_batch(&mut self) -> Result<(), Fault> {
        let batch = rows::batch(&self.shape.columns, std::mem::take(&mut self.rows)).map_err(unsupported)?;
        (self.batch_bytes, self.row_bytes) = (self.batch_bytes + batch.get_array_memory_size(), 0);
        self.batches.push(batch);
        Ok(())
    }

    /// The name has no text of records, because readers find partitions in manifests. All faults are lasting.
    pub(crate) async fn encode(mut self) -> Result<(Entry, Bytes), Fault> {
        self.end_batch()?;
        let Self { shape, partition, batches, .. } = self;
        let (location, writer) = (
            shape.directory.generate_location(None, &format!("{}.parquet", Uuid::new_v4())),
            shape.writer.clone(),
        );
        let (mut files, content) = library::encode(location, async move |output| {
            let mut writer = writer.build(output).await?;
            for batch in batches {
                writer.write(&batch).await?;
            }
            writer.close().await
        })
        .await?;
        let mut file = files.pop().expect("an open file has a row");
        let file =
            file.partition(partition).partition_spec_id(shape.spec.spec_id()).build().map_err(unsupported)?;
        Ok((Entry { shape, file }, content))
    }
}
