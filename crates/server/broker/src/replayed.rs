//! State in a broker's memory that is made from the records of one partition, whichever broker leads that partition.

use std::sync::Arc;

use record::{AnyBatch, Batches, Limits, RecordView};
use storage::OffsetQuery;
use types::{Offset, TopicIdPartition};

use crate::leaders::Leaders;

/// State that is made from a partition.
pub(crate) trait Replayed: Send + Sync {
    /// The first offset that is not applied.
    fn next(&self) -> Offset;

    /// Applies a batch with [`each_record`]. The thread may block.
    fn apply(&self, batch: &AnyBatch) -> Result<(), String>;

    /// Continues at `start`, because the records before that offset are deleted.
    fn skip_to(&self, start: Offset);
}

/// Applies all records that were committed before this call.
pub(crate) async fn read_to_end(
    leaders: &Leaders,
    id: TopicIdPartition,
    state: Arc<dyn Replayed>,
) -> Result<(), String> {
    let end = leaders.offset(id, OffsetQuery::Latest).await?;
    while state.next() < end {
        let before = state.next();
        let batches = match leaders.read(id, before).await {
            Ok(batches) => batches,
            Err(reason) => {
                let start = leaders.offset(id, OffsetQuery::Earliest).await.ok();
                state.skip_to(start.filter(|start| *start > before).ok_or(reason)?);
                continue;
            }
        };
        let applying = state.clone();
        // An incomplete batch at the end is ignored.
        let apply = move || {
            Batches::new(batches).map_while(Result::ok).try_for_each(|batch| {
                batch.verify_crc().map_err(|error| error.to_string())?;
                applying.apply(&batch)
            })
        };
        leaders.partitions.blocking().run(apply).await?;
        if state.next() == before {
            return Err(format!("its leader has no batch at offset {before}"));
        }
    }
    Ok(())
}

/// Calls `apply` for the records of a batch from the offset `next` on, except for markers. Returns the new next offset.
pub fn each_record(
    batch: &AnyBatch,
    next: Offset,
    apply: &mut dyn FnMut(&RecordView<'_>),
) -> Result<Offset, String> {
    let is_control = matches!(batch, AnyBatch::Batch(it) if it.header().attributes.is_control());
    let mut records = batch.records(Limits::default()).map_err(|error| error.to_string())?;
    while let Some(record) = records.next().map_err(|error| error.to_string())? {
        if !is_control && record.offset >= next {
            apply(&record);
        }
    }
    Ok(next.max(batch.last_offset().plus(1)))
}
