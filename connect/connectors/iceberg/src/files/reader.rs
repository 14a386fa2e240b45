//! Reads the columns of a schema from a Parquet file. It holds one row group at a time.

use std::ops::Range;
use std::sync::Arc;

use arrow_array::RecordBatch;
use arrow_schema::Fields;
use bytes::Bytes;
use connector::Fault;
use iceberg::arrow::schema_to_arrow_schema;
use iceberg::spec::{DataFileFormat, Literal, SchemaRef, Transform};
use io::Blocking;
use parquet::DecodeResult;
use parquet::arrow::ProjectionMask;
use parquet::arrow::arrow_reader::ArrowReaderOptions;
use parquet::arrow::push_decoder::{ParquetPushDecoder, ParquetPushDecoderBuilder};
use parquet::errors::ParquetError;
use parquet::file::metadata::{PageIndexPolicy, ParquetMetaData, ParquetMetaDataPushDecoder};

use super::adaptation::{adapted, id_of};
use crate::inventory::LiveFile;
use crate::library::unsupported;
use crate::stores::{Source, Stores};
use crate::table::Table;

/// The first request reads this much of the end of a file, which is all of a small one.
const TAIL_BYTES: u64 = 1 << 20;
const BATCH_BYTES: i64 = 4 << 20;
const BATCH_ROWS_MAX: i64 = 8192;

pub(crate) struct Reader {
    file: File,
    /// `None` at the end.
    decoder: Option<ParquetPushDecoder>,
    schema: SchemaRef,
    fields: Fields,
    /// The columns of identity partitions, which a file can omit.
    constants: Arc<[(i32, Literal)]>,
    position: u64,
    rows: u64,
}

struct File {
    location: String,
    source: Source,
    tail_start: u64,
    tail: Bytes,
}

impl Reader {
    pub(crate) async fn open(
        stores: &Stores,
        table: &Table,
        LiveFile { entry, layout }: &LiveFile,
        schema: &SchemaRef,
    ) -> Result<Self, Fault> {
        let entry = &entry.data_file;
        let (location, size) = (entry.file_path().to_owned(), entry.file_size_in_bytes());
        if entry.file_format() != DataFileFormat::Parquet {
            return Err(unsupported(format!("{location} is not a Parquet file")));
        }
        let (source, tail_start) = (stores.source(table, &location).await?, size.saturating_sub(TAIL_BYTES));
        let file = File { tail: source.read(tail_start..size).await?, location, source, tail_start };
        let decoder = decoder(file.metadata(size).await?, schema).map_err(|error| file.corrupt(error))?;
        let fields = schema_to_arrow_schema(schema).map_err(unsupported)?.fields;
        let (schema, rows) = (schema.clone(), entry.record_count());
        let partition = layout.spec.fields().iter().zip(entry.partition().iter());
        let identities = partition.filter(|(field, _)| field.transform == Transform::Identity);
        let constants =
            identities.filter_map(|(field, value)| Some((field.source_id, value?.clone()))).collect();
        Ok(Self { file, decoder: Some(decoder), schema, fields, constants, position: 0, rows })
    }

    /// The position of the next row in the file, and rows from there on. The reader is useless after a fault.
    pub(crate) async fn next(&mut self) -> Result<Option<(u64, RecordBatch)>, Fault> {
        while let Some(mut decoder) = self.decoder.take() {
            let (schema, fields, constants) =
                (self.schema.clone(), self.fields.clone(), self.constants.clone());
            let decoding = move || {
                let step = match decoder.try_decode()? {
                    DecodeResult::Data(batch) => {
                        DecodeResult::Data(adapted(batch, (&schema, &constants), &fields)?)
                    }
                    other => other,
                };
                Ok((decoder, step))
            };
            let (mut decoder, step) =
                Blocking::Threads.run(decoding).await.map_err(|error| self.file.corrupt(error))?;
            match step {
                DecodeResult::NeedsData(ranges) => {
                    let parts = self.file.read(&ranges).await?;
                    decoder.push_ranges(ranges, parts).map_err(|error| self.file.corrupt(error))?;
                    self.decoder = Some(decoder);
                }
                DecodeResult::Data(batch) => {
                    let first = self.position;
                    (self.decoder, self.position) = (Some(decoder), first + batch.num_rows() as u64);
                    if self.position <= self.rows {
                        return Ok(Some((first, batch)));
                    }
                    break;
                }
                DecodeResult::Finished => {}
            }
        }
        if self.position == self.rows {
            return Ok(None);
        }
        Err(unsupported(format!(
            "{} does not have the {} rows of its manifest",
            self.file.location, self.rows
        )))
    }
}

impl File {
    async fn metadata(&self, size: u64) -> Result<ParquetMetaData, Fault> {
        let corrupt = |error| self.corrupt(error);
        let decoder = ParquetMetaDataPushDecoder::try_new(size).map_err(corrupt)?;
        let mut decoder = decoder.with_page_index_policy(PageIndexPolicy::Skip);
        loop {
            match decoder.try_decode().map_err(corrupt)? {
                DecodeResult::NeedsData(ranges) => {
                    let parts = self.read(&ranges).await?;
                    decoder.push_ranges(ranges, parts).map_err(corrupt)?;
                }
                DecodeResult::Data(metadata) => return Ok(metadata),
                DecodeResult::Finished => unreachable!("the decoder gives the metadata before it ends"),
            }
        }
    }

    async fn read(&self, ranges: &[Range<u64>]) -> Result<Vec<Bytes>, Fault> {
        let mut parts = Vec::new();
        for range in ranges {
            if range.start > range.end || range.end > self.tail_start + self.tail.len() as u64 {
                return Err(self.corrupt(ParquetError::EOF("a column is outside the file".into())));
            }
            parts.push(match range.start.checked_sub(self.tail_start) {
                Some(start) => self.tail.slice(start as usize..(range.end - self.tail_start) as usize),
                None => self.source.read(range.clone()).await?,
            });
        }
        Ok(parts)
    }

    fn corrupt(&self, error: ParquetError) -> Fault {
        unsupported(format!("{} cannot be read: {:.300}", self.location, error.to_string()))
    }
}

fn decoder(metadata: ParquetMetaData, schema: &SchemaRef) -> Result<ParquetPushDecoder, ParquetError> {
    let row_bytes = metadata.row_groups().iter().map(|it| it.total_byte_size() / it.num_rows().max(1));
    let batch_rows = (BATCH_BYTES / row_bytes.max().unwrap_or(1).max(1)).clamp(1, BATCH_ROWS_MAX);
    let options = ArrowReaderOptions::new().with_skip_arrow_metadata(true);
    let builder = ParquetPushDecoderBuilder::try_new_decoder_with_options(Arc::new(metadata), options)?;
    let mut wanted = Vec::new();
    for (at, field) in builder.schema().fields().iter().enumerate() {
        wanted.extend(schema.field_by_id(id_of(field)?).map(|_| at));
    }
    let projection = ProjectionMask::roots(builder.parquet_schema(), wanted);
    builder.with_projection(projection).with_batch_size(batch_rows as usize).build()
}
