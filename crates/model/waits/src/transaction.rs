//! What a transactional id waits for.

use types::{ProducerEpoch, ProducerId, TopicPartition};

use super::{Explanation, UnopenedLog, UnreadLog};

/// Maximum number of listed partitions; the others are counted.
const PARTITIONS_TOLD_MAX: usize = 20;

/// What a transaction waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransactionWait {
    /// Its coordinator is loading the log.
    Loading,
    /// Its coordinator's log is not open: the disk may be full.
    LogNotOpened(UnopenedLog),
    /// Its coordinator cannot read the log.
    LogNotRead(UnreadLog),
    /// Records of its coordinator are not committed yet, and responses of the coordinator wait for this; possibly for
    /// other transactional ids.
    NotCommitted {
        /// The partition of the internal topic with the transactional id.
        partition: TopicPartition,
        /// Number of waiting responses.
        replies: usize,
    },
    /// It is open: its producer has not ended it.
    Open {
        /// Its producer.
        producer: (ProducerId, ProducerEpoch),
        /// For how long it has been open, if known.
        open_for_ms: i64,
        /// Its partitions.
        partitions: Vec<TopicPartition>,
        /// Milliseconds until it is aborted because of its timeout; `None` if an external coordinator decides
        /// (KIP-939).
        left_ms: Option<i64>,
    },
    /// It is decided, and its markers are not all written: read_committed consumers cannot read beyond it.
    MarkersNotWritten {
        /// Whether it was committed, else aborted.
        is_committed: bool,
        /// Time since the decision, or since its coordinator loaded it.
        decided_for_ms: i64,
        /// Whether they are being written, else they are queued.
        is_being_written: bool,
        /// The partitions without a marker.
        partitions: Vec<TopicPartition>,
    },
}

impl From<&TransactionWait> for Explanation {
    fn from(wait: &TransactionWait) -> Self {
        match wait {
            TransactionWait::Loading => Self {
                code: "transaction.loading".into(),
                cause: "the coordinator is reading its log".to_owned(),
                evidence: Vec::new(),
                freed_by: "the coordinator, when it has read its log".to_owned(),
                left_ms: None,
            },
            TransactionWait::LogNotOpened(log) => log.explain("transaction.log-not-opened"),
            TransactionWait::LogNotRead(log) => log.explain("transaction.log-not-read"),
            TransactionWait::NotCommitted { partition, replies } => Self::of(
                "transaction.not-committed",
                "the last records of the coordinator are not committed yet",
                format!("pending responses to transactional ids in {partition}: {replies}"),
                &format!("their commit in {partition} (`milena why partition {partition}`)"),
            ),
            TransactionWait::Open { producer: (id, epoch), open_for_ms, partitions, left_ms } => {
                let evidence = format!("producer id {id} (epoch {epoch}), open for {open_for_ms} ms");
                let freed_by =
                    "a commit or abort by its producer, or the next producer with this transactional id";
                let mut told = Self::of(
                    "transaction.open",
                    "the transaction is open: it was neither committed nor aborted",
                    evidence,
                    freed_by,
                );
                told.evidence.extend(in_partitions("contains", partitions));
                Self { left_ms: *left_ms, ..told }
            }
            TransactionWait::MarkersNotWritten {
                is_committed,
                decided_for_ms,
                is_being_written,
                partitions,
            } => {
                let decision = if *is_committed { "commit" } else { "abort" };
                let progress = if *is_being_written { "are being written" } else { "are queued" };
                let evidence = format!("{decision} decided {decided_for_ms} ms ago, markers {progress}");
                let mut told = Self::of(
                    "transaction.markers-not-written",
                    "the transaction has ended, but some partitions do not have its marker yet",
                    evidence,
                    "the leaders of these partitions (`milena why partition`)",
                );
                told.evidence.extend(in_partitions("no marker", partitions));
                told
            }
        }
    }
}

fn in_partitions(what: &str, partitions: &[TopicPartition]) -> Vec<String> {
    let mut told: Vec<String> =
        partitions.iter().take(PARTITIONS_TOLD_MAX).map(|partition| format!("{what}: {partition}")).collect();
    if let Some(others) = partitions.len().checked_sub(PARTITIONS_TOLD_MAX).filter(|others| *others > 0) {
        told.push(format!("further partitions: {others}"));
    }
    told
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partitions(count: i32) -> Vec<TopicPartition> {
        (0..count).map(|index| TopicPartition::new("t", index)).collect()
    }

    #[test]
    fn an_open_transaction_is_told_with_its_producer_and_its_timeout() {
        let wait = TransactionWait::Open {
            producer: (ProducerId(7), ProducerEpoch(3)),
            open_for_ms: 500,
            partitions: partitions(1),
            left_ms: Some(59_500),
        };
        let text = Explanation::from(&wait).to_string();
        let expected = "the transaction is open: it was neither committed nor aborted [transaction.open]\n  \
                        seen: producer id 7 (epoch 3), open for 500 ms\n  seen: contains: t-0\n  \
                        freed by: a commit or abort by its producer, or the next producer with this transactional id; \
                        at the latest in 59500 ms";
        assert_eq!(text, expected);
    }

    #[test]
    fn many_partitions_are_told_in_part_and_the_others_counted() {
        let evidence = |count| {
            let wait = TransactionWait::MarkersNotWritten {
                is_committed: true,
                decided_for_ms: 9,
                is_being_written: false,
                partitions: partitions(count),
            };
            Explanation::from(&wait).evidence
        };
        assert_eq!(evidence(1), ["commit decided 9 ms ago, markers are queued", "no marker: t-0"]);
        assert_eq!(evidence(20).len(), 21);
        assert_eq!(evidence(25).last().map(String::as_str), Some("further partitions: 5"));
    }
}
