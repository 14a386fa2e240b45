//! Writes the live rows of some data files into new ones, in their order.

use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{ArrayRef, BooleanArray, Int64Array, RecordBatch};
use arrow_schema::ArrowError;
use arrow_select::filter::filter_record_batch;
use connector::Fault;
use iceberg::spec::{FormatVersion, Literal, ManifestEntry, Struct};
use roaring::RoaringTreemap;

use crate::data_file::{Entry, ROWS_MAX};
use crate::files::{Encoder, Reader};
use crate::inventory::{Inventory, LiveFile, Positions, Rows};
use crate::library::unsupported;
use crate::rows::promoted;
use crate::shape::Shape;
use crate::stores::Stores;
use crate::table::{Layout, Table};

pub(super) struct Rewrite {
    /// With the rows that were left out.
    pub(super) sources: Vec<(Arc<LiveFile>, RoaringTreemap)>,
    /// Each is stored, or its write has failed.
    pub(super) outputs: Vec<Entry>,
    layout: Layout,
    partition: Struct,
}

impl Rewrite {
    /// The sources are in one partition. `None` if the table no longer has a column of that partition.
    pub(super) fn new(sources: &[&Rows], shape: &Shape) -> Option<Self> {
        let first = &sources.first()?.file;
        let layout = Layout { schema: shape.layout.schema.clone(), spec: first.layout.spec.clone() };
        let kind = layout.spec.partition_type(&layout.schema).ok()?.into();
        let partition = Literal::Struct(first.entry.data_file.partition().clone());
        let Literal::Struct(partition) = promoted(partition, &kind) else { return None };
        let sources = sources.iter().map(|it| (it.file.clone(), it.deleted.clone())).collect();
        Some(Self { sources, outputs: Vec::new(), layout, partition })
    }

    /// `shape` is [`Shape::for_rewrites`].
    pub(super) async fn run(&mut self, table: &Table, shape: &Shape, stores: &Stores) -> Result<(), Fault> {
        let mut open = None;
        for (source, deleted) in self.sources.clone() {
            if deleted.range_cardinality(..source.entry.record_count()) == source.entry.record_count() {
                continue;
            }
            let mut reader = Reader::open(stores, table, &source, &shape.written).await?;
            while let Some((first, mut batch)) = reader.next().await? {
                if table.metadata.format_version() >= FormatVersion::V3 {
                    batch = with_lineage(&batch, first, &source.entry).map_err(unsupported)?;
                }
                let positions = first..first + batch.num_rows() as u64;
                let live = BooleanArray::from_iter(positions.map(|position| !deleted.contains(position)));
                let batch = filter_record_batch(&batch, &live).map_err(unsupported)?;
                // The estimate of the size can be far too high. If it split merged files, they would be merged again without end.
                let is_full = |it: &mut Encoder| {
                    it.rows() + batch.num_rows() > ROWS_MAX
                        || self.sources.len() == 1 && it.size_bytes() > shape.full_bytes()
                };
                let full = open.take_if(is_full);
                self.store(full, table, stores).await?;
                let encoder = match open.take() {
                    Some(encoder) => encoder,
                    None => shape.encoder().await?,
                };
                open = Some(encoder.write([batch]).await?);
            }
        }
        self.store(open, table, stores).await
    }

    async fn store(&mut self, encoder: Option<Encoder>, table: &Table, stores: &Stores) -> Result<(), Fault> {
        let Some(encoder) = encoder else { return Ok(()) };
        let Some((file, content)) = encoder.finish().await? else { return Ok(()) };
        let entry = Entry::new(self.layout.clone(), self.partition.clone(), file)?;
        let written = stores.put(table, entry.file.file_path(), content).await;
        self.outputs.push(entry);
        written
    }

    /// The rows of the outputs that commits have deleted in the sources since. `None` if the outputs cannot replace the sources.
    pub(super) fn deleted_since(&self, now: &Inventory) -> Option<Positions> {
        let (mut found, mut earlier_rows) = (Positions::new(), 0);
        let mut outputs = self.outputs.iter().map(|it| &it.file);
        let (mut output, mut output_start) = (outputs.next(), 0);
        for (source, left_out) in &self.sources {
            let rows = source.entry.record_count();
            // A rollback brings rows back.
            let deleted =
                &now.data.get(source.entry.file_path()).filter(|it| left_out.is_subset(&it.deleted))?.deleted;
            for position in (deleted - left_out).into_iter().take_while(|position| *position < rows) {
                let row = earlier_rows + position - left_out.rank(position);
                while row >= output_start + output?.record_count() {
                    (output_start, output) = (output_start + output?.record_count(), outputs.next());
                }
                found.entry(output?.file_path().to_owned()).or_default().insert(row - output_start);
            }
            earlier_rows += rows - left_out.range_cardinality(..rows);
        }
        Some(found)
    }
}

/// The last two columns are the id of each row and the sequence number of its last update. A row that moves can no longer inherit them.
fn with_lineage(batch: &RecordBatch, first: u64, source: &ManifestEntry) -> Result<RecordBatch, ArrowError> {
    let Some(first_id) = source.data_file.first_row_id() else { return Ok(batch.clone()) };
    let mut columns = batch.columns().to_vec();
    let [ids, numbers] = columns.last_chunk_mut().expect("the shape has both columns");
    let fill = |column: &mut ArrayRef, inherited: &dyn Fn(i64) -> Option<i64>| {
        let cells = column.as_primitive::<Int64Type>().iter().zip(first.cast_signed()..);
        *column = Arc::new(Int64Array::from_iter(cells.map(|(cell, position)| cell.or(inherited(position)))));
    };
    fill(ids, &|position| first_id.checked_add(position));
    fill(numbers, &|_| source.sequence_number);
    RecordBatch::try_new(batch.schema(), columns)
}
