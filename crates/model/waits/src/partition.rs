//! What waits at a partition, and what blocks it.

use std::fmt;

use types::{NodeId, Offset, ProducerEpoch, ProducerId};

use super::{Explanation, TierWait, UnreadLog};

/// A client whose request waits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WaitingClient {
    /// Its client id.
    pub client_id: Option<String>,
    /// Its address in Kafka's form, such as `/127.0.0.1`; only a slash if the stream is not a socket.
    pub client_host: String,
}

impl fmt::Display for WaitingClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.client_id {
            Some(client_id) => write!(f, "client {client_id}")?,
            None => f.write_str("a client without id")?,
        }
        write!(f, " at {}", self.client_host)
    }
}

/// A Fetch request that waits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitingFetch {
    /// Its client.
    pub client: WaitingClient,
    /// Its fetch offset.
    pub fetch_offset: Offset,
    /// The end of its visible records: the high watermark, or the last stable offset with read_committed; exclusive.
    pub visible_end: Offset,
    /// Minimum bytes of all its partitions together for a response.
    pub min_bytes: usize,
    /// How long it has been waiting.
    pub waited_ms: i64,
    /// Milliseconds until it is answered with the available records (`fetch.max.wait.ms`).
    pub left_ms: i64,
}

/// The oldest transaction that is open at a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenTransaction {
    /// Its producer.
    pub producer_id: ProducerId,
    /// Its epoch.
    pub producer_epoch: ProducerEpoch,
    /// Its first record.
    pub first_offset: Offset,
    /// The last stable offset.
    pub last_stable: Offset,
    /// The high watermark.
    pub high_watermark: Offset,
    /// Milliseconds since the producer wrote, by its own clock.
    pub silent_ms: i64,
    /// Number of further open transactions.
    pub others: usize,
}

impl fmt::Display for OpenTransaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { producer_id, producer_epoch, first_offset, silent_ms, .. } = self;
        let Self { last_stable, high_watermark, .. } = self;
        write!(
            f,
            "producer id {producer_id} (epoch {producer_epoch}) has written from offset {first_offset} on, and last \
             {silent_ms} ms ago; last stable offset {last_stable}, high watermark {high_watermark}"
        )
    }
}

/// What waits at a partition, or blocks it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PartitionWait {
    /// It has no leader.
    NoLeader {
        /// All replicas.
        replicas: Vec<NodeId>,
        /// Those that are in sync.
        in_sync: Vec<NodeId>,
        /// Those that may become leader without a loss of records when they are running: in sync, or eligible leader
        /// replicas (KIP-966). If there are none, the last leader.
        eligible: Vec<NodeId>,
    },
    /// Its leader is still opening the log.
    LogOpening {
        /// The leader.
        node: NodeId,
    },
    /// Its leader could not open the log.
    LogNotOpened {
        /// The leader.
        node: NodeId,
        /// Why.
        reason: String,
    },
    /// Its leader had no disk space or no file descriptor to open the log, or the topic's settings were in the way. It retries.
    LogNotOpenedYet {
        /// The leader.
        node: NodeId,
        /// What was in the way.
        reason: String,
    },
    /// Its leader could not create the log, and retries.
    LogNotMade {
        /// The leader.
        node: NodeId,
        /// Why.
        reason: String,
    },
    /// A write failed; the log accepts no more appends.
    LogFailed {
        /// The leader.
        node: NodeId,
    },
    /// The start found that the log has lost records: some or all of its files are missing.
    RecordsLost {
        /// What is missing.
        missing: Vec<String>,
    },
    /// The last append failed: the disk may be full.
    AppendRefused {
        /// The leader.
        node: NodeId,
        /// The error of the disk.
        reason: String,
        /// Milliseconds since the append.
        ago_ms: i64,
        /// Whether another replica was asked to become leader instead, and the result.
        handover: Option<String>,
    },
    /// Its leader is a coordinator of groups or transactions, and cannot read this log.
    CoordinatorLogNotRead(UnreadLog),
    /// Producers with acks=all are refused.
    TooFewInSync {
        /// Number of in-sync replicas.
        in_sync: usize,
        /// The required number: min(`min.insync.replicas`, replicas).
        needed: usize,
    },
    /// The partition is under-replicated.
    ReplicasNotInSync {
        /// Replicas whose nodes are not running.
        missing: Vec<NodeId>,
        /// Replicas whose nodes are running, and that have not caught up yet.
        behind: Vec<NodeId>,
    },
    /// It is being reassigned to other replicas.
    Reassigning {
        /// Its name for commands.
        partition: String,
        /// The added replicas, which must catch up.
        adding: Vec<NodeId>,
        /// The removed replicas.
        removing: Vec<NodeId>,
        /// Added replicas whose nodes are not running: the reassignment waits for them.
        missing: Vec<NodeId>,
    },
    /// Appended records are not flushed, and the topic only commits flushed records.
    NotFlushed {
        /// First offset that is not committed.
        high_watermark: Offset,
        /// First offset that is not flushed.
        flushed: Offset,
        /// The log's end.
        log_end: Offset,
    },
    /// Appended records are not yet on every in-sync replica.
    NotReplicated {
        /// First offset that is not committed.
        high_watermark: Offset,
        /// The log's end.
        log_end: Offset,
        /// The in-sync replicas.
        in_sync: Vec<NodeId>,
    },
    /// The oldest open transaction blocks the last stable offset.
    OpenTransaction(OpenTransaction),
    /// The log can no longer be compacted.
    NotCleaned {
        /// First offset that was not cleaned.
        first_dirty: Offset,
    },
    /// The topic is a mirror, to which only its link writes.
    Mirror {
        /// The name of the link.
        link: String,
        /// The state of the mirror, such as `FAILED`.
        state: &'static str,
        /// Why it has failed; otherwise empty.
        cause: String,
    },
    /// Its remote storage.
    Tier(TierWait),
    /// A producer with acks=all waits until its records are committed.
    ProduceNotCommitted {
        /// The client of the request.
        client: WaitingClient,
        /// The high watermark has to reach this.
        end: Offset,
        /// How long it has been waiting.
        waited_ms: i64,
        /// Milliseconds until its timeout.
        left_ms: i64,
    },
    /// A producer waits until its records are flushed (`flush.messages`).
    ProduceNotFlushed {
        /// The client of the request.
        client: WaitingClient,
        /// The log has to be flushed up to this.
        end: Offset,
        /// How long it has been waiting.
        waited_ms: i64,
        /// Milliseconds until its timeout.
        left_ms: i64,
    },
    /// A consumer has read everything, and waits for more.
    FetchAtEnd(WaitingFetch),
    /// A read_committed consumer has read everything before an open transaction.
    FetchBehindTransaction(WaitingFetch),
    /// A consumer waits for a download from remote storage.
    FetchFromTier(WaitingFetch),
    /// A consumer requested more bytes than are available.
    FetchBelowMinBytes(WaitingFetch),
}

const UNCLEAN_ELECTION: &str =
    "an unclean election, which may lose records: `milena partition elect --unclean`";

impl From<&PartitionWait> for Explanation {
    fn from(wait: &PartitionWait) -> Self {
        match wait {
            PartitionWait::NoLeader { replicas, in_sync, eligible } => Self::of(
                "partition.no-leader",
                "the partition has no leader",
                format!("replicas: {}; in sync: {}", nodes(replicas), nodes(in_sync)),
                &match eligible.as_slice() {
                    [] => UNCLEAN_ELECTION.to_owned(),
                    eligible => {
                        let nodes = listed(eligible, " or ");
                        format!("the start of node {nodes}; if that is impossible, {UNCLEAN_ELECTION}")
                    }
                },
            ),
            PartitionWait::LogOpening { node } => Self::of(
                "partition.log-opening",
                "the leader is opening the log",
                format!("node {node} is the leader, and does not serve the partition yet"),
                "the end of the recovery, which checks the records that were not flushed before a crash",
            ),
            PartitionWait::LogNotOpened { node, reason } => Self::of(
                "partition.log-not-opened",
                "the leader could not open the log",
                reason.clone(),
                &format!("a restart of node {node}, when its files can be read again"),
            ),
            PartitionWait::LogNotOpenedYet { node, reason } => Self::of(
                "partition.log-not-opened-yet",
                "the leader cannot open the log: it lacks space on its disk, or a file descriptor, or the remote storage of the topic",
                reason.clone(),
                &format!("the removal of this cause: node {node} retries every second"),
            ),
            PartitionWait::LogNotMade { node, reason } => Self::of(
                "partition.log-not-made",
                "the leader could not create the log",
                reason.clone(),
                &format!("a disk that accepts the log: node {node} retries every second"),
            ),
            PartitionWait::LogFailed { node } => Self::of(
                "partition.log-failed",
                "a write was incomplete, so the partition accepts no more records",
                format!("node {node} has reported the error in its own log"),
                &format!("a restart of node {node}, which repairs the partition"),
            ),
            PartitionWait::RecordsLost { missing } => Self::of(
                "partition.records-lost",
                "the log has lost records, and consumers may wait for records that do not exist any more",
                missing.join("; "),
                "a restart with the missing files in place; for groups that had read further, `milena group reset`",
            ),
            PartitionWait::AppendRefused { node, reason, ago_ms, handover } => {
                let mut explanation = Self::of(
                    "partition.append-refused",
                    "the disk does not accept records, so producers get errors",
                    format!("{ago_ms} ms ago: {reason}"),
                    &format!("the next append that the disk of node {node} accepts"),
                );
                explanation.evidence.extend(handover.clone());
                explanation
            }
            PartitionWait::CoordinatorLogNotRead(log) => log.explain("partition.coordinator-log-not-read"),
            PartitionWait::TooFewInSync { in_sync, needed } => Self::of(
                "partition.too-few-in-sync",
                "producers with acks=all get errors",
                format!("{in_sync} replicas are in sync, min.insync.replicas requires {needed}"),
                "a replica that catches up",
            ),
            PartitionWait::ReplicasNotInSync { missing, behind } => {
                let told = |nodes: &[NodeId], how: &str| {
                    nodes.iter().map(|node| format!("node {node} {how}")).collect::<Vec<_>>()
                };
                let freed_by = match missing.as_slice() {
                    [] => "the replicas, which copy the missing records; if one stays behind, `milena doctor` and its node's log \
                           say whether it could open its log"
                        .to_owned(),
                    missing => format!(
                        "the start of node {}; if its disks are permanently lost, replace it: `milena start --join \
                         HOST:PORT --replace {}`",
                        listed(missing, " and "),
                        missing[0]
                    ),
                };
                let cause = "some replicas do not have every record";
                let mut explanation =
                    Self::of("partition.replicas-not-in-sync", cause, String::new(), &freed_by);
                explanation.evidence = told(missing, "is not in service");
                explanation.evidence.extend(told(behind, "is in service, but has not caught up yet"));
                explanation
            }
            PartitionWait::Reassigning { partition, adding, removing, missing } => {
                let mut explanation = Self::of(
                    "partition.reassigning",
                    "the partition is being moved to other replicas",
                    format!("adding: {}; removing: {}", nodes(adding), nodes(removing)),
                    &format!(
                        "the added replicas, when they have every record; `milena partition reassign {partition}=` \
                         cancels the move"
                    ),
                );
                let missing = missing.iter().map(|node| format!("node {node} is not in service: start it"));
                explanation.evidence.extend(missing);
                explanation
            }
            PartitionWait::NotFlushed { high_watermark, flushed, log_end } => Self::of(
                "partition.not-flushed",
                "records are not committed before their leader has flushed them",
                format!("high watermark {high_watermark}, flushed up to {flushed}, log end {log_end}"),
                "the flush",
            ),
            PartitionWait::NotReplicated { high_watermark, log_end, in_sync } => Self::of(
                "partition.not-replicated",
                "records are not committed before every replica in sync has them",
                format!("high watermark {high_watermark}, log end {log_end}, in sync: {}", nodes(in_sync)),
                "the fetches of these replicas, or their removal from the ISR",
            ),
            PartitionWait::OpenTransaction(transaction) => {
                let mut explanation = Self::of(
                    "partition.open-transaction",
                    "read_committed consumers wait for the end of a transaction",
                    transaction.to_string(),
                    "its commit or abort",
                );
                if transaction.others > 0 {
                    explanation.evidence.push(format!("further open transactions: {}", transaction.others));
                }
                explanation
            }
            PartitionWait::NotCleaned { first_dirty } => Self::of(
                "partition.not-cleaned",
                "the log cannot be compacted",
                format!("compaction has failed, and is not retried; compacted up to offset {first_dirty}"),
                "a restart of the node; its own log shows the error",
            ),
            PartitionWait::Mirror { link, state, cause } => Self::of(
                "partition.mirror",
                "producers are rejected, because the topic is a mirror of another cluster",
                format!(
                    "its state in the link {link} is {state}{}{cause}",
                    if cause.is_empty() { "" } else { ": " }
                ),
                "`milena link promote`; `milena link describe` shows the lag, and what the copy waits for",
            ),
            PartitionWait::Tier(wait) => wait.into(),
            PartitionWait::ProduceNotCommitted { client, end, waited_ms, left_ms } => Self::of(
                "partition.produce-not-committed",
                "a producer with acks=all waits until its records are committed",
                format!("{client} has waited for {waited_ms} ms"),
                &format!("a high watermark of {end}"),
            )
            .within(*left_ms),
            PartitionWait::ProduceNotFlushed { client, end, waited_ms, left_ms } => Self::of(
                "partition.produce-not-flushed",
                "a producer waits until its records are flushed (flush.messages)",
                format!("{client} has waited for {waited_ms} ms"),
                &format!("the flush up to {end}"),
            )
            .within(*left_ms),
            PartitionWait::FetchAtEnd(fetch) => Self::of(
                "partition.fetch-at-end",
                "a consumer waits for new records",
                reader(fetch),
                "a new committed record",
            )
            .within(fetch.left_ms),
            PartitionWait::FetchBehindTransaction(fetch) => Self::of(
                "partition.fetch-behind-transaction",
                "a read_committed consumer waits for the end of a transaction",
                reader(fetch),
                "the commit or abort of the oldest open transaction",
            )
            .within(fetch.left_ms),
            PartitionWait::FetchFromTier(fetch) => Self::of(
                "partition.fetch-from-tier",
                "a consumer waits for records from remote storage",
                reader(fetch),
                "their download, at the rate of remote.log.manager.fetch.max.bytes.per.second",
            )
            .within(fetch.left_ms),
            PartitionWait::FetchBelowMinBytes(fetch) => Self::of(
                "partition.fetch-below-min-bytes",
                "a consumer waits until more bytes are available (fetch.min.bytes)",
                format!("{}; it requests at least {} bytes", reader(fetch), fetch.min_bytes),
                "more records",
            )
            .within(fetch.left_ms),
        }
    }
}

fn reader(fetch: &WaitingFetch) -> String {
    let WaitingFetch { client, fetch_offset, visible_end, waited_ms, .. } = fetch;
    format!(
        "{client} is at offset {fetch_offset}, can read up to {visible_end}, has waited for {waited_ms} ms"
    )
}

fn nodes(nodes: &[NodeId]) -> String {
    if nodes.is_empty() { "none".to_owned() } else { listed(nodes, ", ") }
}

fn listed(nodes: &[NodeId], between: &str) -> String {
    nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(between)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(wait: &PartitionWait, expected: &str) {
        assert_eq!(Explanation::from(wait).to_string(), expected);
    }

    #[test]
    fn a_transaction_is_named_by_its_producer_and_its_first_offset() {
        let wait = PartitionWait::OpenTransaction(OpenTransaction {
            producer_id: ProducerId(7),
            producer_epoch: ProducerEpoch(2),
            first_offset: Offset(12),
            last_stable: Offset(12),
            high_watermark: Offset(15),
            silent_ms: 300,
            others: 1,
        });
        check(
            &wait,
            "read_committed consumers wait for the end of a transaction [partition.open-transaction]\n  seen: producer id 7 \
             (epoch 2) has written from offset 12 on, and last 300 ms ago; last stable offset 12, high watermark 15\n  \
             seen: further open transactions: 1\n  freed by: its commit or abort",
        );
    }

    #[test]
    fn a_fetch_is_told_with_its_client_and_its_place() {
        let client =
            WaitingClient { client_id: Some("rdkafka".to_owned()), client_host: "/10.0.0.7".to_owned() };
        let fetch = WaitingFetch {
            client,
            fetch_offset: Offset(3),
            visible_end: Offset(3),
            min_bytes: 1,
            waited_ms: 20,
            left_ms: 480,
        };
        check(
            &PartitionWait::FetchAtEnd(fetch),
            "a consumer waits for new records [partition.fetch-at-end]\n  seen: client rdkafka at /10.0.0.7 is at offset 3, \
             can read up to 3, has waited for 20 ms\n  freed by: a new committed record; at the latest in 480 ms",
        );
    }

    #[test]
    fn a_producer_is_told_with_what_it_waits_for() {
        let client = WaitingClient { client_id: None, client_host: "/10.0.0.7".to_owned() };
        let wait = PartitionWait::ProduceNotCommitted { client, end: Offset(5), waited_ms: 1, left_ms: 9 };
        check(
            &wait,
            "a producer with acks=all waits until its records are committed [partition.produce-not-committed]\n  seen: a \
             client without id at /10.0.0.7 has waited for 1 ms\n  freed by: a high watermark of 5; at the latest in 9 ms",
        );
    }

    #[test]
    fn a_partition_without_leader_names_who_may_lead() {
        let no_leader = |eligible: &[i32]| PartitionWait::NoLeader {
            replicas: vec![NodeId(1), NodeId(2)],
            in_sync: Vec::new(),
            eligible: eligible.iter().copied().map(NodeId).collect(),
        };
        let seen = "the partition has no leader [partition.no-leader]\n  seen: replicas: 1, 2; in sync: none\n  freed by: ";
        let start = "the start of node 1 or 2; if that is impossible, ";
        check(&no_leader(&[1, 2]), &format!("{seen}{start}{UNCLEAN_ELECTION}"));
        check(&no_leader(&[]), &format!("{seen}{UNCLEAN_ELECTION}"));
    }

    #[test]
    fn replicas_that_lack_records_are_told_with_what_they_need() {
        let wait = PartitionWait::ReplicasNotInSync { missing: vec![NodeId(3)], behind: vec![NodeId(2)] };
        check(
            &wait,
            "some replicas do not have every record [partition.replicas-not-in-sync]\n  seen: node 3 is not in \
             service\n  seen: node 2 is in service, but has not caught up yet\n  freed by: the start of node 3; if its disks are permanently lost, replace it: `milena start --join HOST:PORT --replace 3`",
        );
        let (partition, adding) = ("t-0".to_owned(), vec![NodeId(3)]);
        let wait =
            PartitionWait::Reassigning { partition, missing: adding.clone(), adding, removing: vec![] };
        check(
            &wait,
            "the partition is being moved to other replicas [partition.reassigning]\n  seen: adding: 3; removing: none\n  seen: \
             node 3 is not in service: start it\n  freed by: the added replicas, when they have every record; `milena \
             partition reassign t-0=` cancels the move",
        );
    }
}
