//! `kafka-replica-verification`. It runs until a signal comes, or until replicas have different offsets.

use std::collections::BTreeMap;
use std::time::Duration;

use client::admin::{Admin, OffsetSpec, ReplicaBatches};
use futures_util::future::join_all;
use io::Clock;
use tokio::time::{Instant, sleep_until};
use types::{NodeId, Offset, TopicPartition};

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::date_format::DateFormat;
use crate::exception::{Outcome, Stop, all, failed};
use crate::offsets;
use crate::say;
use crate::signals::Signals;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, value};
use crate::topic_filter::{self, Internal, TopicFilter};

const SYNTAX: Syntax = Syntax {
    name: "kafka-replica-verification",
    about: "Reads all replicas of topics, and prints where their batches differ.",
    flags: &[
        value("broker-list", "HOST:PORT", "The same as --bootstrap-server."),
        SERVER,
        COMMAND_CONFIG,
        value("topics-include", "PATTERN", "The topics, as a regular expression; the default is all.")
            .alias("topic-white-list"),
        value("time", "MS", "Begin at this time, at the start (-2), or at the end (-1, the default)."),
        value("fetch-size", "BYTES", "How much of a partition a request reads; the default is 1 MiB."),
        value("max-wait-ms", "MS", "How long a request waits for records; the default is 1000."),
        value(
            "report-interval-ms",
            "MS",
            "The time between lines with the largest lag; the default is 30000.",
        ),
    ],
};

/// The least time between two requests to a broker if no replica has new batches.
const PAUSE: Duration = Duration::from_millis(100);

/// A partition whose replicas are compared.
struct Verified {
    replicas: Vec<NodeId>,
    /// All replicas were compared up to here.
    next: Offset,
}

/// How the same batch differs between the first replica and another one.
#[derive(Debug, PartialEq, Eq)]
struct Mismatch {
    text: String,
    /// Batches that end at different offsets cannot be compared further.
    is_final: bool,
}

pub(crate) fn run(words: &[String]) -> Outcome {
    let mut options = SYNTAX.parse(words)?;
    if !options.has(SERVER.name) {
        options.require(&["broker-list"])?;
    }
    options.rename("broker-list", SERVER.name);
    connect::check_servers(&options)?;
    let admin = connect::admin(&options)?;
    connect::run(async {
        let mut signals = Signals::listen()?;
        tokio::select! {
            biased;
            code = signals.next() => Err(Stop::Exit(code)),
            ended = async { verify(&admin, &options, chosen(&admin, &options).await?).await } => ended,
        }
    })
}

async fn chosen(admin: &Admin, options: &Options) -> Outcome<BTreeMap<TopicPartition, Verified>> {
    let pattern = options.one("topics-include")?.unwrap_or(".*");
    let filter = TopicFilter::new(pattern).map_err(|_| failed(format!("{pattern} is an invalid regex")))?;
    let topics = topic_filter::listed(admin, Internal::Included).await?.into_iter().map(|topic| topic.name);
    let topics: Vec<String> = topics.filter(|name| filter.allows(name)).collect();
    if topics.is_empty() {
        tracing::warn!(pattern, "no topic matches --topics-include");
        return Err(Stop::Exit(1));
    }
    let mut replicas = BTreeMap::new();
    for (name, topic) in all(admin.describe_topics(&topics).await?)? {
        replicas.extend(
            topic
                .partitions
                .into_iter()
                .map(|it| (TopicPartition::new(name.as_str(), it.index), it.replicas)),
        );
    }
    // A partition without a record since the time begins at its end.
    let mut starts = offsets::listed(admin, replicas.keys(), OffsetSpec::Latest).await?;
    starts.extend(match options.number("time")?.unwrap_or(-1) {
        -1 => BTreeMap::new(),
        -2 => offsets::listed(admin, replicas.keys(), OffsetSpec::Earliest).await?,
        time_ms => offsets::listed(admin, replicas.keys(), OffsetSpec::Timestamp(time_ms)).await?,
    });
    let verified = replicas.into_iter().map(|(partition, replicas)| {
        let next = Offset(starts.get(&partition).copied().unwrap_or(0));
        (partition, Verified { replicas, next })
    });
    Ok(verified.collect())
}

async fn verify(
    admin: &Admin,
    options: &Options,
    mut partitions: BTreeMap<TopicPartition, Verified>,
) -> Outcome {
    let duration =
        |name, default| Ok::<_, Stop>(Duration::from_millis(options.number(name)?.unwrap_or(default)));
    let (max_wait, interval) = (duration("max-wait-ms", 1000)?, duration("report-interval-ms", 30_000)?);
    let max_bytes = options.number("fetch-size")?.unwrap_or(1 << 20);
    let dates = DateFormat::new("yyyy-MM-dd HH:mm:ss,SSS")?;
    let tell = |text: &str| say!("{}: {text}", dates.format(Clock::System.now_ms()));
    tell("verification process is started");
    let (mut reported, count) = (Instant::now(), partitions.len());
    loop {
        let mut pause_end = Some(Instant::now() + PAUSE);
        let mut fetched = fetch(admin, &partitions, max_bytes, max_wait).await;
        let mut most_behind = None;
        for (partition, verified) in &mut partitions {
            let replicas = fetched.remove(partition).unwrap_or_default();
            let (mismatches, last) = if replicas.len() == verified.replicas.len() {
                compare(&replicas)
            } else {
                (Vec::new(), None)
            };
            for mismatch in mismatches {
                tell(&format!("partition {partition}{}", mismatch.text));
                if mismatch.is_final {
                    return Err(Stop::Exit(1));
                }
            }
            if let Some(last) = last {
                (verified.next, pause_end) = (last.plus(1), None);
            }
            let lag =
                replicas.iter().map(|(_, it)| it.high_watermark.0 - verified.next.0).max().unwrap_or(-1);
            if most_behind.is_none_or(|(most, _, _)| lag > most) {
                most_behind = Some((lag, partition, verified.next));
            }
        }
        if let Some((lag, partition, offset)) = most_behind.filter(|_| reported.elapsed() > interval) {
            tell(&format!(
                "max lag is {lag} for partition {partition} at offset {offset} among {count} partitions"
            ));
            reported = Instant::now();
        }
        if let Some(end) = pause_end {
            sleep_until(end).await;
        }
    }
}

/// The next batches of the replicas that answer, by partition.
async fn fetch(
    admin: &Admin,
    partitions: &BTreeMap<TopicPartition, Verified>,
    max_bytes: i32,
    max_wait: Duration,
) -> BTreeMap<TopicPartition, Vec<(NodeId, ReplicaBatches)>> {
    let mut wanted: BTreeMap<NodeId, BTreeMap<TopicPartition, Offset>> = BTreeMap::new();
    for (partition, verified) in partitions {
        for node in &verified.replicas {
            wanted.entry(*node).or_default().insert(partition.clone(), verified.next);
        }
    }
    let answers =
        join_all(wanted.iter().map(|(node, from)| admin.replica_batches(*node, from, max_bytes, max_wait)))
            .await;
    let mut fetched: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (node, answer) in wanted.keys().zip(answers) {
        let told = |error: &_| tracing::debug!(%node, %error, "a replica cannot be read");
        for (partition, batches) in answer.inspect_err(told).unwrap_or_default() {
            fetched
                .entry(partition)
                .or_default()
                .extend(batches.inspect_err(told).map(|batches| (*node, batches)));
        }
    }
    fetched
}

/// Compares the batches that all replicas have below their high watermarks. Also returns the last offset of these.
fn compare(replicas: &[(NodeId, ReplicaBatches)]) -> (Vec<Mismatch>, Option<Offset>) {
    let committed = |it: &ReplicaBatches| it.checksums.partition_point(|(last, _)| *last < it.high_watermark);
    let common = replicas.iter().map(|(_, batches)| committed(batches)).min().unwrap_or(0);
    let Some(((first, batches), others)) = replicas.split_first() else { return (Vec::new(), None) };
    let mut mismatches = Vec::new();
    for (at, (offset, checksum)) in batches.checksums[..common].iter().enumerate() {
        for (other, batches) in others {
            let (its_offset, its_checksum) = batches.checksums[at];
            let text = match (its_offset == *offset, its_checksum == *checksum) {
                (true, true) => continue,
                (false, _) => format!(
                    ": replica {first}'s offset {offset} doesn't match replica {other}'s offset {its_offset}"
                ),
                (true, false) => format!(
                    " has unmatched checksum at offset {offset}; replica {first}'s checksum {checksum}; replica {other}'s \
                     checksum {its_checksum}"
                ),
            };
            mismatches.push(Mismatch { text, is_final: its_offset != *offset });
        }
    }
    (mismatches, batches.checksums[..common].last().map(|(last, _)| *last))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn replica(node: i32, high_watermark: i64, checksums: &[(i64, u32)]) -> (NodeId, ReplicaBatches) {
        let checksums = checksums.iter().map(|(last, checksum)| (Offset(*last), *checksum)).collect();
        (NodeId(node), ReplicaBatches { high_watermark: Offset(high_watermark), checksums })
    }

    #[test]
    fn only_what_every_replica_has_committed_is_compared() {
        let (mismatches, last) =
            compare(&[replica(1, 9, &[(1, 7), (4, 8), (8, 9)]), replica(2, 5, &[(1, 7), (4, 5), (8, 0)])]);
        let text =
            " has unmatched checksum at offset 4; replica 1's checksum 8; replica 2's checksum 5".to_owned();
        assert_eq!((mismatches, last), (vec![Mismatch { text, is_final: false }], Some(Offset(4))));
    }

    #[test]
    fn batches_with_other_ends_cannot_be_compared() {
        let text = ": replica 1's offset 1 doesn't match replica 2's offset 2".to_owned();
        assert_eq!(
            compare(&[replica(1, 9, &[(1, 7)]), replica(2, 9, &[(2, 7)])]).0,
            [Mismatch { text, is_final: true }]
        );
    }
}
