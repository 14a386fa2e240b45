//! The records of `__remote_log_metadata`, as Kafka prints them.

use tiering::{Event, SegmentId, SegmentState, UnknownRecord};

/// The text for a value of `__remote_log_metadata`.
///
/// # Errors
/// If the value is no record of a segment.
pub fn remote_log(value: &[u8]) -> Result<String, UnknownRecord> {
    Ok(match Event::decode(value.to_vec().into())? {
        Event::Started(it) => {
            let epochs: Vec<_> =
                it.epochs.iter().map(|(epoch, offset)| format!("{epoch}={offset}")).collect();
            format!(
                "RemoteLogSegmentMetadata{{remoteLogSegmentId={}, startOffset={}, endOffset={}, brokerId={}, maxTimestampMs={}, \
                 eventTimestampMs={}, segmentLeaderEpochs={{{}}}, segmentSizeInBytes={}, customMetadata=Optional.empty, state={}, txnIdxEmpty={}}}",
                id(&it.id),
                it.start,
                it.end.plus(-1),
                it.broker,
                it.max_timestamp_ms,
                it.started_ms,
                epochs.join(", "),
                it.bytes,
                state(SegmentState::CopyStarted),
                it.has_no_aborts,
            )
        }
        Event::Changed(it) => format!(
            "RemoteLogSegmentMetadataUpdate{{remoteLogSegmentId={}, customMetadata=Optional{}, state={}, eventTimestampMs={}, brokerId={}}}",
            id(&it.id),
            it.custom_metadata
                .map_or(".empty".to_owned(), |bytes| format!("[CustomMetadata{{{} bytes}}]", bytes.len())),
            state(it.state),
            it.at_ms,
            it.broker,
        ),
    })
}

fn id(SegmentId { topic, partition, id }: &SegmentId) -> String {
    format!(
        "RemoteLogSegmentId{{topicIdPartition={}:{topic}-{}, id={id}}}",
        partition.topic_id, partition.partition
    )
}

fn state(state: SegmentState) -> &'static str {
    match state {
        SegmentState::CopyStarted => "COPY_SEGMENT_STARTED",
        SegmentState::CopyFinished => "COPY_SEGMENT_FINISHED",
        SegmentState::DeleteStarted => "DELETE_SEGMENT_STARTED",
        SegmentState::DeleteFinished => "DELETE_SEGMENT_FINISHED",
    }
}
