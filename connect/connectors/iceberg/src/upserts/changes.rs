//! The latest change of each key in a draft. A row that a later change replaces is never written.

use std::collections::HashMap;
use std::sync::Arc;

use arrow_array::{Array, RecordBatch};
use connector::Fault;
use iceberg::spec::Struct;

use super::keys::{KeyColumns, KeyHash};
use crate::data_file::{OpenFiles, Place};
use crate::files::adapted;
use crate::library::unsupported;
use crate::rows::{self, Row};
use crate::shape::Shape;

/// While the map grows, it has its old and its new slots. A commit also makes a list of the keys.
const KEY_BYTES: usize = 3 * size_of::<(KeyHash, Latest)>() + size_of::<KeyHash>();

pub(crate) enum Change {
    Append {
        partition: Struct,
        row: Row,
    },
    Upsert {
        key: KeyHash,
        /// The key of the row before this update, if it differs.
        former: Option<KeyHash>,
        partition: Struct,
        row: Row,
        /// The positions of the columns that keep their earlier values.
        lacking: Vec<usize>,
    },
    Delete(KeyHash),
    Truncate,
}

pub(crate) struct Changes {
    /// Those with which the first key was hashed.
    pub(crate) columns: KeyColumns,
    /// Whether all rows of the table are deleted.
    pub(crate) truncates: bool,
    /// The rows that have kept a placeholder, because their key had no earlier row.
    pub(crate) unfilled: u64,
    /// Whether later keys were hashed with other columns.
    is_mixed: bool,
    latest: HashMap<KeyHash, Latest>,
    /// The rows that need values from the table. `latest` has their keys as deleted.
    waiting: HashMap<KeyHash, Waiting>,
    waiting_bytes: usize,
}

#[derive(Clone, Copy)]
enum Latest {
    Row(Place),
    Deleted,
}

struct Waiting {
    row: Row,
    lacking: Vec<usize>,
}

impl Changes {
    pub(crate) fn new(columns: KeyColumns) -> Self {
        let (latest, waiting) = Default::default();
        Self { columns, truncates: false, unfilled: 0, is_mixed: false, latest, waiting, waiting_bytes: 0 }
    }

    /// Whether these columns give the hashes of all keys.
    pub(crate) fn fit(&self, columns: &KeyColumns) -> bool {
        !self.is_mixed && self.columns.is_like(columns)
    }

    pub(crate) fn size_bytes(&self) -> usize {
        self.latest.len() * KEY_BYTES + self.waiting_bytes
    }

    /// The keys whose rows in the table are outdated.
    pub(crate) fn keys(&self) -> Vec<KeyHash> {
        self.latest.keys().copied().collect()
    }

    /// The keys whose rows need values from the table.
    pub(crate) fn waiting(&self) -> Vec<KeyHash> {
        self.waiting.keys().copied().collect()
    }

    pub(crate) fn is_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    pub(crate) fn apply(
        &mut self,
        change: Change,
        shape: &Arc<Shape>,
        files: &mut OpenFiles,
    ) -> Result<(), Fault> {
        match change {
            Change::Append { .. } => unreachable!("a draft with keys gets no appends"),
            Change::Truncate => {
                *self = Self { truncates: true, is_mixed: self.is_mixed, ..Self::new(self.columns.clone()) };
                *files = OpenFiles::default();
            }
            Change::Delete(key) => self.set(key, Latest::Deleted, files),
            Change::Upsert { key, former, partition, row, lacking } => {
                former.into_iter().for_each(|former| self.set(former, Latest::Deleted, files));
                if !lacking.is_empty() {
                    return self.take_incomplete(key, Waiting { row, lacking }, shape, files);
                }
                let place = files.push(shape, partition, row)?;
                self.set(key, Latest::Row(place), files);
            }
        }
        Ok(())
    }

    /// Completes a waiting row. `earlier` is the table's row with this key, in the columns of `shape`.
    pub(crate) fn complete(
        &mut self,
        key: KeyHash,
        earlier: Option<RecordBatch>,
        shape: &Arc<Shape>,
        files: &mut OpenFiles,
    ) -> Result<(), Fault> {
        let Some(waiting) = self.waiting.remove(&key) else { return Ok(()) };
        self.waiting_bytes -= waiting.row.size_bytes;
        self.write(key, waiting, earlier, shape, files)
    }

    /// Converts the waiting rows to a new schema.
    pub(crate) fn follow(&mut self, old: &Shape, new: &Shape) -> Result<(), Fault> {
        self.is_mixed |= new.key.as_ref().is_none_or(|key| !key.is_like(&self.columns));
        let [from, to] = [old, new].map(|it| it.layout.schema.as_struct().fields());
        for Waiting { row, lacking } in self.waiting.values_mut() {
            let batch = rows::batch(&old.columns, vec![row.cells.clone()]).map_err(unsupported)?;
            row.cells = first_row(
                adapted(batch, (&new.layout.schema, &[]), &new.columns).map_err(unsupported)?,
                new,
            )?;
            *lacking =
                lacking.iter().filter_map(|at| to.iter().position(|it| it.id == from[*at].id)).collect();
        }
        Ok(())
    }

    fn take_incomplete(
        &mut self,
        key: KeyHash,
        mut new: Waiting,
        shape: &Arc<Shape>,
        files: &mut OpenFiles,
    ) -> Result<(), Fault> {
        match (self.waiting.remove(&key), self.latest.get(&key)) {
            (Some(Waiting { row, lacking }), _) => {
                self.waiting_bytes -= row.size_bytes;
                let from_earlier = new.lacking.iter().any(|at| !lacking.contains(at));
                new.fill(&row.cells, if from_earlier { row.size_bytes } else { 0 });
                new.lacking.retain(|at| lacking.contains(at));
                if new.lacking.is_empty() {
                    return self.write(key, new, None, shape, files);
                }
            }
            (None, Some(Latest::Row(place))) => {
                let earlier = adapted(files.row(*place)?, (&shape.layout.schema, &[]), &shape.columns);
                return self.write(key, new, Some(earlier.map_err(unsupported)?), shape, files);
            }
            (None, None) if !self.truncates => self.set(key, Latest::Deleted, files),
            (None, _) => return self.write(key, new, None, shape, files),
        }
        self.waiting_bytes += new.row.size_bytes;
        self.waiting.insert(key, new);
        Ok(())
    }

    fn write(
        &mut self,
        key: KeyHash,
        mut new: Waiting,
        earlier: Option<RecordBatch>,
        shape: &Arc<Shape>,
        files: &mut OpenFiles,
    ) -> Result<(), Fault> {
        match earlier {
            Some(earlier) => {
                let size = |at: &usize| earlier.column(*at).to_data().get_slice_memory_size().unwrap_or(0);
                let size_bytes = new.lacking.iter().map(size).sum();
                new.fill(&first_row(earlier, shape)?, size_bytes);
            }
            None => self.unfilled += u64::from(!new.lacking.is_empty()),
        }
        let partition = shape.partitioner.of(&new.row.cells).map_err(unsupported)?;
        let place = files.push(shape, partition, new.row)?;
        self.set(key, Latest::Row(place), files);
        Ok(())
    }

    fn set(&mut self, key: KeyHash, latest: Latest, files: &mut OpenFiles) {
        if let Some(Latest::Row(place)) = self.latest.insert(key, latest) {
            files.discard(place);
        }
        if self.is_waiting() {
            self.waiting_bytes -= self.waiting.remove(&key).map_or(0, |it| it.row.size_bytes);
        }
    }
}

impl Waiting {
    fn fill(&mut self, earlier: &Struct, size_bytes: usize) {
        let mut cells = Vec::from_iter(std::mem::replace(&mut self.row.cells, Struct::empty()));
        self.lacking.iter().for_each(|at| cells[*at].clone_from(&earlier.fields()[*at]));
        self.row.cells = cells.into_iter().collect();
        self.row.size_bytes += size_bytes;
    }
}

fn first_row(batch: RecordBatch, shape: &Shape) -> Result<Struct, Fault> {
    rows::first_row(batch, &shape.layout.schema).map_err(|error| unsupported(error.message()))
}
