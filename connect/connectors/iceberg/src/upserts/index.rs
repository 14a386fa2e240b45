//! Where a table has the rows of each key. The index learns only by reading the key columns of data files, which never change. So it
//! cannot be wrong: it can only lack files, or know of files that are gone. The inventory tells which rows are deleted.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use connector::Fault;
use iceberg::spec::DataFile;
use io::Blocking;
use tokio::time::Instant;
use types::Mutex;

use super::keys::{KeyColumns, KeyHash, ROW_BITS};
use super::runs::Runs;
use crate::files::Reader;
use crate::inventory::{Inventory, LiveFile};
use crate::library::unsupported;
use crate::stores::Stores;
use crate::table::Table;

const ROW_MASK: u64 = (1 << ROW_BITS) - 1;

/// The live rows of some keys: by the location of each data file, their keys by position.
pub(crate) type Found = BTreeMap<String, BTreeMap<u64, KeyHash>>;

pub(crate) struct KeyIndex {
    pub(crate) columns: Arc<KeyColumns>,
    state: Arc<Mutex<State>>,
}

/// An entry is the hash of a key and the number of a row. Each data file gets a range of numbers.
struct State {
    directory: PathBuf,
    runs: Runs,
    /// By the number of their first row.
    files: BTreeMap<u64, Known>,
    next_row: u64,
}

struct Known {
    location: String,
    rows: u64,
    is_complete: bool,
}

impl KeyIndex {
    pub(crate) fn new(columns: KeyColumns, directory: PathBuf) -> Self {
        Self { columns: columns.into(), state: Arc::new(Mutex::new(State::new(directory))) }
    }

    /// Reads the files that the index lacks. Returns false if some are left at `deadline`.
    pub(crate) async fn follow(
        &self,
        table: &Table,
        inventory: &Inventory,
        stores: &Stores,
        deadline: Instant,
    ) -> Result<bool, Fault> {
        let missing = self.state.lock().missing(inventory);
        for (at, file) in missing.into_iter().enumerate() {
            if at > 0 && Instant::now() >= deadline {
                return Ok(false);
            }
            let mut reader = Reader::open(stores, table, file, &self.columns.schema).await?;
            let first = self.state.lock().begin(&file.entry.data_file)?;
            while let Some((position, batch)) = reader.next().await? {
                let columns = self.columns.clone();
                self.with_files(move |State { runs, files, .. }| {
                    let keys = columns.of_batch(&batch).map_err(std::io::Error::other)?;
                    let needed = |entry| place(files, entry).is_some();
                    let mut entries = keys.into_iter().zip(first + position..);
                    entries.try_for_each(|(key, row)| runs.insert(key.0 | u128::from(row), &needed))
                })
                .await?;
            }
            self.state.lock().files.entry(first).and_modify(|known| known.is_complete = true);
        }
        Ok(true)
    }

    /// Collects the position and the key of each live row with one of these keys, by the location of its data file. The index has
    /// followed this inventory.
    pub(crate) async fn find<T: Default + Send + 'static>(
        &self,
        mut keys: Vec<KeyHash>,
        inventory: Arc<Inventory>,
        collect: fn(&mut T, u64, KeyHash),
    ) -> Result<BTreeMap<String, T>, Fault> {
        self.with_files(move |State { runs, files, .. }| {
            let mut found = BTreeMap::new();
            keys.sort_unstable();
            runs.find(keys.iter().map(|key| key.0..=key.0 | u128::from(ROW_MASK)), |entry| {
                let Some((first, known, position)) = place(files, entry) else { return };
                let (deleted, rows) =
                    found.entry(first).or_insert_with(|| (&inventory.data[&known.location].deleted, None));
                if !deleted.contains(position) {
                    collect(rows.get_or_insert_default(), position, KeyHash(entry >> ROW_BITS << ROW_BITS));
                }
            })?;
            Ok(found
                .into_iter()
                .filter_map(|(first, (_, rows))| Some((files[&first].location.clone(), rows?)))
                .collect())
        })
        .await
    }

    /// After an error, the index is empty.
    async fn with_files<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut State) -> std::io::Result<T> + Send + 'static,
    ) -> Result<T, Fault> {
        let state = self.state.clone();
        let working = move || {
            let state = &mut *state.lock();
            work(state).map_err(|error| {
                *state = State::new(state.directory.clone());
                let cause = format!("the index of keys in {}: {error}", state.directory.display());
                if io::disk::is_no_space(&error) {
                    return Fault::temporary(cause);
                }
                Fault::lasting(cause, "set milena.index.directory to a writable directory")
            })
        };
        Blocking::Threads.run(working).await
    }
}

impl State {
    fn new(directory: PathBuf) -> Self {
        Self { runs: Runs::new(directory.clone()), directory, files: BTreeMap::new(), next_row: 0 }
    }

    /// Forgets the files that are gone, and returns those that are new.
    fn missing<'a>(&mut self, inventory: &'a Inventory) -> Vec<&'a LiveFile> {
        if self.next_row > ROW_MASK / 2 {
            *self = Self::new(self.directory.clone());
        }
        self.files.retain(|_, known| known.is_complete && inventory.data.contains_key(&known.location));
        let known = BTreeSet::from_iter(self.files.values().map(|it| &it.location));
        let new = inventory.data.iter().filter(|(location, _)| !known.contains(location));
        new.map(|(_, rows)| &*rows.file).collect()
    }

    /// The number of the file's first row.
    fn begin(&mut self, file: &DataFile) -> Result<u64, Fault> {
        let (first, rows) = (self.next_row, file.record_count());
        let end = first.checked_add(rows.max(1)).filter(|end| *end <= ROW_MASK);
        self.next_row = end.ok_or_else(|| unsupported("the table has too many rows for upserts"))?;
        self.files.insert(first, Known { location: file.file_path().into(), rows, is_complete: false });
        Ok(first)
    }
}

/// The number of the first row of an entry's data file, the file, and the position in it; unless the file is forgotten.
fn place(files: &BTreeMap<u64, Known>, entry: u128) -> Option<(u64, &Known, u64)> {
    let row = entry as u64 & ROW_MASK;
    let (first, known) = files.range(..=row).next_back()?;
    (row - first < known.rows).then_some((*first, known, row - first))
}
