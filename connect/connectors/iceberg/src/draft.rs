//! What a task holds for one table until its next commit. Files are open, then closed, then encoded, then stored.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use connector::reuse::fingerprint;
use connector::{Fault, Origin};
use iceberg::spec::Struct;
use io::TaskSet;
use types::Offset;
use uuid::Uuid;

use crate::data_file::{Entry, OpenFile};
use crate::offsets::{Input, Span, Spans, Verdict};
use crate::rows::Row;
use crate::settings::Rules;
use crate::shape::Shape;
use crate::stores::{REQUESTS_MAX, Stores};
use crate::table::Table;

pub(crate) struct Draft {
    pub(crate) table: Table,
    /// Of further rows.
    pub(crate) shape: Arc<Shape>,
    /// Whether the table has to be loaded again before the next row.
    pub(crate) is_stale: bool,
    /// The last schema of records that needed no evolution.
    pub(crate) fitting: Option<connect_model::Schema>,
    pub(crate) spans: Spans,
    pub(crate) size_bytes: usize,
    pub(crate) stored: Vec<Entry>,
    /// The table for which the first row was made. A table that is created again has another id.
    table_id: Uuid,
    open: HashMap<Struct, OpenFile>,
    closed: Vec<OpenFile>,
    encoded: Vec<(Entry, Bytes)>,
}

impl Draft {
    pub(crate) fn new(table: Table, rules: &Rules) -> Result<Self, Fault> {
        Ok(Self {
            shape: Shape::of(&table, rules)?.into(),
            table_id: table.metadata.uuid(),
            table,
            is_stale: false,
            fitting: None,
            spans: Spans::new(),
            size_bytes: 0,
            stored: Vec::new(),
            open: HashMap::new(),
            closed: Vec::new(),
            encoded: Vec::new(),
        })
    }

    /// Continues with a newer state of the table. Files with an older schema stay valid.
    pub(crate) fn follow(&mut self, table: Table, rules: &Rules) -> Result<(), Fault> {
        if (table.metadata.current_schema(), table.metadata.default_partition_spec())
            != (&self.shape.schema, &self.shape.spec)
        {
            self.close();
            (self.shape, self.fitting) = (Shape::of(&table, rules)?.into(), None);
        }
        (self.table, self.is_stale) = (table, false);
        Ok(())
    }

    /// The table has the records before this offset.
    pub(crate) fn base(&self, input: &Input) -> Option<Offset> {
        self.spans.get(input).map_or_else(|| self.table.offsets.get(input), |span| span.base)
    }

    pub(crate) fn judge(&self, table: &Table) -> Verdict {
        if table.metadata.uuid() == self.table_id {
            table.offsets.judge(&self.spans)
        } else {
            Verdict::Outdated
        }
    }

    pub(crate) fn unstored_files(&self) -> usize {
        self.open.len() + self.closed.len() + self.encoded.len()
    }

    pub(crate) fn push(
        &mut self,
        input: &Input,
        origin: &Origin,
        partition: Struct,
        row: Row,
    ) -> Result<(), Fault> {
        let first = self.spans.get(input).map_or(origin.offset, |span| span.first);
        let (base, end) = (self.base(input), Offset(origin.offset.0 + 1));
        self.spans.insert(input.clone(), Span { base, first, end, fingerprint: fingerprint(origin) });
        let file = self
            .open
            .entry(partition.clone())
            .or_insert_with(|| OpenFile::new(self.shape.clone(), partition.clone()));
        self.size_bytes -= file.size_bytes();
        file.push(row)?;
        self.size_bytes += file.size_bytes();
        if file.is_full() {
            self.closed.extend(self.open.remove(&partition));
        }
        Ok(())
    }

    /// Writes some files. `table` is freshly loaded, because its credentials expire.
    pub(crate) async fn store_some(&mut self, table: Arc<Table>, stores: &Stores) -> Result<(), Fault> {
        self.close();
        while self.encoded.len() < REQUESTS_MAX
            && let Some(file) = self.closed.pop()
        {
            self.encoded.push(file.encode().await?);
        }
        let (mut writes, mut outcome) = (TaskSet::new(), Ok(()));
        for (entry, content) in self.encoded.drain(..) {
            let (table, stores) = (table.clone(), stores.clone());
            writes.spawn(async move {
                (stores.put(&table, entry.file.file_path(), content.clone()).await, entry, content)
            });
        }
        for (written, entry, content) in writes.join_all().await {
            match written {
                Ok(()) => self.stored.push(entry),
                Err(_) => self.encoded.push((entry, content)),
            }
            outcome = outcome.and(written);
        }
        outcome
    }

    fn close(&mut self) {
        self.closed.extend(self.open.drain().map(|(_, file)| file));
    }
}
