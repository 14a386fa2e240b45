//! Visits the records of a poll.

use std::ops::ControlFlow;

use client::ClientError;
use client::consumer::PartitionRecords;
use record::{BatchHeader, RecordView};

type Visitor<'a> = &'a mut dyn FnMut(Option<&BatchHeader>, RecordView<'_>) -> ControlFlow<()>;

/// [`PartitionRecords::for_each_with_batch`], for callers that are compiled for size: only `visit` is compiled in
/// the caller's crate, and the decoding of batches in this crate.
///
/// # Errors
/// If a batch is damaged.
pub fn for_each_record<B>(
    records: &PartitionRecords,
    mut visit: impl FnMut(Option<&BatchHeader>, RecordView<'_>) -> ControlFlow<B>,
) -> Result<ControlFlow<B>, ClientError> {
    let mut ended = ControlFlow::Continue(());
    decode(records, &mut |batch, record| match visit(batch, record) {
        ControlFlow::Continue(()) => ControlFlow::Continue(()),
        stopped => {
            ended = stopped;
            ControlFlow::Break(())
        }
    })?;
    Ok(ended)
}

fn decode(records: &PartitionRecords, visit: Visitor<'_>) -> Result<(), ClientError> {
    records.for_each_with_batch(visit).map(drop)
}
