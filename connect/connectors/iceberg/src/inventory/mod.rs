//! The live files of one snapshot, and the deleted rows of each. Files never change, so the next inventory reads only the new ones.

pub(crate) mod deletes;
pub(crate) mod entries;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use connector::Fault;
use iceberg::spec::{DataContentType, DataFile, ManifestEntry, ManifestFile};
use roaring::RoaringTreemap;

use crate::stores::Stores;
use crate::table::{Layout, Table};

/// The location, and for a deletion vector its offset in the file.
pub(crate) type FileId = (String, Option<i64>);
/// Positions of rows, by the location of their data file.
pub(crate) type Positions = BTreeMap<String, RoaringTreemap>;

#[derive(Default)]
pub(crate) struct Inventory {
    /// The location of the snapshot's list of manifests.
    list: Option<String>,
    pub(crate) manifests: Vec<(ManifestFile, Arc<[Arc<LiveFile>]>)>,
    /// By location.
    pub(crate) data: BTreeMap<String, Rows>,
    pub(crate) deletes: BTreeMap<FileId, Deletes>,
    /// Another engine has written them.
    pub(crate) has_equality_deletes: bool,
}

/// The entry has the numbers that it inherits from its manifest.
pub(crate) struct LiveFile {
    pub(crate) entry: ManifestEntry,
    pub(crate) layout: Layout,
}

/// A data file.
pub(crate) struct Rows {
    pub(crate) file: Arc<LiveFile>,
    pub(crate) deleted: RoaringTreemap,
    /// Its deletion vector.
    pub(crate) vector: Option<FileId>,
}

/// A position delete file, or a deletion vector.
#[derive(Clone)]
pub(crate) struct Deletes {
    pub(crate) file: Arc<LiveFile>,
    /// Also in files that are no longer live.
    pub(crate) positions: Arc<Positions>,
}

impl Inventory {
    /// The inventory of the head of a branch.
    pub(crate) async fn follow(
        self: &Arc<Self>,
        table: &Table,
        branch: &str,
        stores: &Stores,
    ) -> Result<Arc<Self>, Fault> {
        let head = table.parent(branch)?;
        let mut next = Self { list: head.map(|it| it.manifest_list().to_owned()), ..Self::default() };
        if next.list == self.list {
            return Ok(self.clone());
        }
        let known: HashMap<_, _> = self.manifests.iter().map(|(manifest, files)| (manifest, files)).collect();
        for manifest in entries::with_files(table, head, stores).await? {
            let files = match known.get(&manifest) {
                Some(files) => Arc::clone(files),
                None => entries::rewritable(table, &manifest, stores).await?,
            };
            next.manifests.push((manifest, files));
        }
        for file in next.manifests.iter().flat_map(|(_, files)| files.iter()).cloned() {
            match file.entry.content_type() {
                DataContentType::Data => {
                    let rows = Rows { file, deleted: RoaringTreemap::new(), vector: None };
                    next.data.insert(rows.file.entry.file_path().to_owned(), rows);
                }
                DataContentType::PositionDeletes => {
                    let id = id_of(&file.entry.data_file);
                    let positions = match self.deletes.get(&id) {
                        Some(known) => known.positions.clone(),
                        None => deletes::read(table, &file, stores).await?.into(),
                    };
                    next.deletes.insert(id, Deletes { file, positions });
                }
                DataContentType::EqualityDeletes => next.has_equality_deletes = true,
            }
        }
        for (id, deletes) in &next.deletes {
            for (location, positions) in deletes.positions.iter() {
                if let Some(rows) = next.data.get_mut(location).filter(|rows| deletes.applies_to(rows)) {
                    rows.deleted |= positions;
                    rows.vector = id.1.map(|_| id.clone()).or(rows.vector.take());
                }
            }
        }
        Ok(next.into())
    }

    pub(crate) fn files(&self) -> impl Iterator<Item = &DataFile> {
        self.manifests.iter().flat_map(|(_, files)| files.iter()).map(|file| &file.entry.data_file)
    }
}

impl Deletes {
    pub(crate) fn applies_to(&self, rows: &Rows) -> bool {
        rows.file.entry.sequence_number <= self.file.entry.sequence_number
    }
}

pub(crate) fn id_of(file: &DataFile) -> FileId {
    (file.file_path().to_owned(), file.content_offset())
}
