//! Reads the values that updates have not changed, and for which PostgreSQL has sent only placeholders.

use std::sync::Arc;

use connector::Fault;
use tokio::time::Instant;

use super::Committer;
use crate::draft::Draft;
use crate::files::Reader;
use crate::inventory::Inventory;
use crate::table::Table;
use crate::upserts::Found;

impl Committer {
    /// Completes the waiting rows of a draft, one data file after the other, until `deadline`. `found` has their earlier rows.
    pub(super) async fn complete(
        &self,
        draft: &mut Draft,
        table: &Arc<Table>,
        inventory: &Inventory,
        found: Found,
        deadline: Instant,
    ) -> Result<(), Fault> {
        let (stores, shape) = (&self.warehouse.stores, draft.shape.clone());
        for (location, rows) in found {
            let file = &inventory.data[&location].file;
            let mut reader = Reader::open(stores, table, file, &shape.layout.schema).await?;
            while let Some((first, batch)) = reader.next().await? {
                let end = first + batch.num_rows() as u64;
                for (position, key) in rows.range(first..end) {
                    let earlier = Some(batch.slice((position - first) as usize, 1));
                    let changes = draft.changes.as_mut().expect("rows are waiting");
                    changes.complete(*key, earlier, &shape, &mut draft.open)?;
                }
                // The values can be much larger than the records.
                while draft.open.size_bytes > self.warehouse.rules.bytes_max {
                    draft.store_some(table, stores).await?;
                }
                if rows.range(end..).next().is_none() {
                    break;
                }
            }
            if Instant::now() >= deadline {
                return Ok(());
            }
        }
        let changes = draft.changes.as_mut().expect("rows are waiting");
        changes.waiting().into_iter().try_for_each(|key| changes.complete(key, None, &shape, &mut draft.open))
    }
}
