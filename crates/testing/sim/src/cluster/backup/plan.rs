//! Nodes, settings, topics and steps from a seed. Idle nodes do little, so that many seeds can run.

use std::time::Duration;

use io::Entropy;
use types::Uuid;

use crate::cluster::diskless::plan::{DISKLESS, any};
use crate::cluster::plan::Plan;

/// `milena.backup.retention.ms`. It passes by jumps of the clock.
pub(super) const PERIOD_MS: i64 = 600_000;
/// The store of the owner.
pub(super) const URL: &str = "file:///bucket";
/// What the keys of a rehearsal begin with.
pub(super) const REHEARSAL: &str = "rehearsal/";
/// A name tells the mode, and whether the topic is compacted.
pub(super) const TOPICS: [&str; 5] = ["local", "local-table", "tiered", "tiered-table", "diskless"];

const ONE_NODE: [(&str, &str); 7] = [
    ("min.insync.replicas", "1"),
    ("default.replication.factor", "1"),
    ("offsets.topic.replication.factor", "1"),
    ("transaction.state.log.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
    ("rlmm.config.remote.log.metadata.topic.replication.factor", "1"),
    ("rlmm.config.remote.log.metadata.topic.min.isr", "1"),
];

/// Each is described at its function of the operator.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    CreateTopic,
    CreateTieredTopic,
    Produce,
    Transact,
    Commit,
    BackUp,
    DeleteTopic,
    DeleteRecords,
    Erase,
    PassMostOfPeriod,
    PassPeriod,
    Restart,
    LoseStore,
    LoseDirectory,
    CopyDisks,
    StartOlderDisks,
    StartOlderDisksWithoutStore,
    LoseMetadata,
    LoseMetadataOfOne,
    LoseBroker,
    StartTwin,
    Undo,
    Rehearse,
    RehearseWithoutObject,
    RestoreInPlace,
}

/// A few rounds of work, each with an event after it, and a rehearsal at the end.
pub(super) fn steps(entropy: &Entropy) -> Vec<Step> {
    use Step::*;
    let work: [&[Step]; 7] = [
        &[],
        &[Produce],
        &[Produce, BackUp],
        &[Produce, Commit, BackUp],
        &[Transact, BackUp, Produce],
        &[Transact, Produce, BackUp],
        &[CreateTopic, Produce, BackUp],
    ];
    let events: [&[Step]; 19] = [
        &[DeleteTopic],
        &[DeleteTopic, PassMostOfPeriod, Undo],
        &[DeleteTopic, Erase],
        &[DeleteTopic, PassPeriod],
        &[DeleteRecords],
        &[DeleteRecords, PassMostOfPeriod, Undo],
        &[PassPeriod],
        &[Restart],
        &[Produce, Restart],
        &[LoseStore],
        &[LoseDirectory],
        &[LoseDirectory, Produce],
        &[StartOlderDisks],
        &[CopyDisks, Produce, BackUp, StartOlderDisks],
        &[StartTwin],
        &[Rehearse],
        &[RehearseWithoutObject],
        &[RestoreInPlace],
        &[RestoreInPlace, Produce],
    ];
    let mut steps = vec![CreateTopic, CreateTopic, Produce, BackUp, CopyDisks];
    for _ in 0..2 + entropy.below(3) {
        steps.extend([any(entropy, &work), any(entropy, &events)].concat());
    }
    [&steps[..], any(entropy, &work), &[Rehearse]].concat()
}

/// Accidents that need a preparation or a repair. They follow [`steps`] in every run with several brokers, and in half of the others.
pub(super) fn further_steps(plan: &Plan, entropy: &Entropy) -> Vec<Step> {
    use Step::*;
    let events: [&[Step]; 4] = [
        &[Produce, BackUp, LoseMetadata],
        &[CopyDisks, CreateTopic, Restart, Produce, BackUp, LoseMetadata],
        &[
            CreateTieredTopic,
            Produce,
            BackUp,
            CopyDisks,
            Produce,
            Restart,
            Produce,
            BackUp,
            StartOlderDisksWithoutStore,
        ],
        &[CreateTieredTopic, CopyDisks, Produce, Produce, BackUp, StartOlderDisksWithoutStore],
    ];
    let of_one_node: &[Step] = match plan.brokers {
        1 if entropy.below(2) == 0 => return Vec::new(),
        1 => &[],
        _ => &[any(entropy, &[LoseMetadataOfOne, LoseMetadataOfOne, LoseBroker])],
    };
    let afterwards: [&[Step]; 3] = [&[], &[Produce, BackUp], &[Produce, BackUp, PassMostOfPeriod]];
    [of_one_node, any(entropy, &events), any(entropy, &afterwards), &[Rehearse]].concat()
}

/// One node, or three in one run of ten. Two runs of three have an archive.
pub(in crate::cluster) fn draw(entropy: &Entropy) -> Plan {
    let mut settings = vec![
        ("offsets.topic.num.partitions", "1"),
        ("transaction.state.log.num.partitions", "1"),
        ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "2000"),
        ("broker.session.timeout.ms", "4000"),
        ("replica.fetch.wait.max.ms", "2000"),
        ("metadata.max.idle.interval.ms", "5000"),
        ("log.initial.task.delay.ms", "0"),
        ("log.retention.check.interval.ms", "2000"),
        ("log.cleaner.backoff.ms", "2000"),
        ("log.cleaner.dedupe.buffer.size", "2097152"),
        ("remote.log.storage.system.enable", "true"),
        ("remote.log.manager.task.interval.ms", "1000"),
        ("remote.log.manager.task.retry.backoff.max.ms", "1000"),
        ("remote.log.storage.manager.class.name", "io.aiven.kafka.tieredstorage.RemoteStorageManager"),
        (
            "rsm.config.storage.backend.class",
            "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
        ),
        ("rsm.config.storage.root", "/bucket"),
        ("rsm.config.chunk.size", "4096"),
        ("rlmm.config.remote.log.metadata.topic.num.partitions", any(entropy, &["1", "1", "2"])),
        ("milena.tiering.sweep.interval.ms", "4000"),
        ("milena.diskless.linger.ms", "10"),
        ("milena.backup.topics", any(entropy, &["*", "*", ""])),
        ("milena.backup.retention.ms", "600000"),
        ("milena.backup.interval.ms", any(entropy, &["4000", "15000"])),
        ("milena.backup.archive.interval.ms", any(entropy, &["2000", "20000"])),
    ];
    let brokers = if entropy.below(10) == 0 { 3 } else { 1 };
    settings.extend(ONE_NODE.iter().filter(|_| brokers == 1));
    Plan {
        brokers,
        is_tiered: true,
        is_diskless: true,
        has_default_timeouts: true,
        hands_over: true,
        put_median: Duration::from_millis(any(entropy, &[2, 10, 30])),
        settings,
        ..Plan::draw(entropy)
    }
}

/// A new cluster with the same settings, which may also have the same id.
pub(super) fn of_successor(source: &Plan, entropy: &Entropy) -> Plan {
    let other = Uuid::from_halves(1, entropy.next_u64()).to_string();
    Plan { cluster_id: any(entropy, &[&other, &other, &source.cluster_id]).clone(), ..source.clone() }
}

/// One node with a prefix of its own, which may read the owner's objects.
pub(super) fn of_rehearsal(source: &Plan, entropy: &Entropy) -> Plan {
    let mut plan = Plan { brokers: 1, ..of_successor(source, entropy) };
    plan.settings.retain(|(key, _)| !key.starts_with("milena.backup."));
    plan.settings.extend(ONE_NODE);
    plan.settings.extend([
        ("rsm.config.storage.root", "/rehearsal"),
        ("rsm.config.key.prefix", REHEARSAL),
        ("milena.restore.sources", URL),
    ]);
    plan
}

pub(super) fn is_compacted(topic: &str) -> bool {
    topic.ends_with("-table")
}

pub(super) fn topic_settings(topic: &str, entropy: &Entropy) -> Vec<(&'static str, &'static str)> {
    let mut settings =
        vec![("internal.segment.bytes", any(entropy, &["300", "3000"])), ("retention.ms", "-1")];
    if is_compacted(topic) {
        settings.extend([("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0.01")]);
    }
    if !topic.starts_with("local") {
        settings.push(("local.retention.bytes", any(entropy, &["1", "5000"])));
        settings.extend(&DISKLESS[..if topic == "diskless" { 2 } else { 1 }]);
    }
    settings
}
