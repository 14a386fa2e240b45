//! Brokers, settings and topics from a seed.

use std::rc::Rc;
use std::time::Duration;

use config::StorageMode;
use io::Entropy;

use crate::cluster::plan::{Plan, PlannedFault, Quorum, TABLE};
use crate::cluster::{Cluster, queue, story};
use crate::transactions::TOPICS;

/// The topic of producers and readers, which begins as a diskless one.
pub(super) const MAIN: &str = "t";
/// What a diskless topic has; a tiered one has only the first.
pub(in crate::cluster) const DISKLESS: [(&str, &str); 2] =
    [(StorageMode::TIERED_KEY, "true"), (StorageMode::DISKLESS_KEY, "true")];

pub(in crate::cluster) fn any<T: Copy>(entropy: &Entropy, values: &[T]) -> T {
    values[entropy.below(values.len() as u64) as usize]
}

/// Four or five brokers, so that partitions can move, and a zone has a holder.
pub(in crate::cluster) fn draw(entropy: &Entropy) -> Plan {
    let mut plan = Plan::of_tiers(entropy);
    (plan.is_diskless, plan.has_groups) = (true, entropy.below(3) == 0);
    (plan.brokers, plan.transactors) = (any(entropy, &[4, 4, 5]), any(entropy, &[1, 2]));
    plan.quorum = plan.quorum.map(|quorum| Quorum { is_apart: false, ..quorum });
    plan.put_median = Duration::from_millis(any(entropy, &[4, 10, 30, 100]));
    // The copies of small segments have to keep up with the clients.
    plan.pause += Duration::from_millis(any(entropy, &[80, 200, 200])) + plan.put_median;
    let fault = |_| {
        let planned = PlannedFault::in_tiers(entropy, plan.brokers);
        PlannedFault { after: planned.after * 3, ..planned }
    };
    plan.troubles = (0..4 + entropy.below(8)).map(fault).collect();
    // Only one run of eight is long, so that many seeds can run.
    if plan.troubles.len() < 11 {
        plan.troubles.truncate(5);
    }
    plan.settings.splice(..0, Plan::of_groups(entropy).settings);
    // The segments in the bucket are searched for pointers.
    plan.settings.retain(|(key, _)| *key != "rsm.config.compression.enabled");
    plan.settings.extend([
        ("replica.fetch.wait.max.ms", "400"),
        ("num.replica.fetchers", "1"),
        ("replica.lag.time.max.ms", "800"),
        ("log.retention.check.interval.ms", "500"),
        ("log.segment.delete.delay.ms", "1000"),
        ("remote.log.manager.task.interval.ms", "400"),
        ("milena.tiering.sweep.interval.ms", "3000"),
        ("rlmm.config.remote.log.metadata.topic.num.partitions", any(entropy, &["1", "2"])),
        ("milena.diskless.linger.ms", any(entropy, &["0", "20", "60", "250"])),
        ("milena.diskless.fallback.enable", any(entropy, &["true", "true", "false"])),
    ]);
    // The other format has no manifests, which a restore needs.
    if has_manifests(&plan) {
        plan.settings
            .extend([("milena.backup.interval.ms", "2000"), ("milena.backup.tail.interval.ms", "1000")]);
    }
    plan
}

pub(super) fn has_manifests(plan: &Plan) -> bool {
    plan.settings.iter().any(|(_, value)| value.starts_with("io.aiven."))
}

/// Three brokers with the same settings.
pub(in crate::cluster) fn of_restore(entropy: &Entropy) -> Plan {
    Plan { brokers: 3, ..draw(entropy) }
}

pub(super) async fn make_topics(cluster: &Rc<Cluster>) {
    let (entropy, partitions) = (&cluster.entropy, cluster.plan.partitions);
    if let Some(id) = story::create(cluster, MAIN, partitions, &settings(entropy, &DISKLESS), 1).await {
        cluster.ledger.borrow_mut().topics.insert(MAIN.to_owned(), (id, partitions));
    }
    let of_table = [
        ("cleanup.policy", "compact"),
        ("min.cleanable.dirty.ratio", any(entropy, &["0.01", "0.3"])),
        ("delete.retention.ms", any(entropy, &["0", "1500"])),
    ];
    let of_transactions = [("message.timestamp.type", "LogAppendTime")];
    let mut singles = vec![(TABLE, &of_table[..]), (TOPICS[0], &of_transactions), (TOPICS[1], &[])];
    singles.extend(queue::TOPICS.iter().filter(|_| cluster.plan.has_groups));
    for (name, own) in singles {
        let own = [own, &DISKLESS[..any(entropy, &[0, 1, 2, 2, 2])]].concat();
        if let Some(id) = story::create(cluster, name, 1, &settings(entropy, &own), 1).await {
            cluster.ledger.borrow_mut().single.insert(name.to_owned(), id);
        }
    }
}

/// Adds to a topic's own settings those for short segments.
fn settings<'a>(entropy: &Entropy, own: &[(&'a str, &'a str)]) -> Vec<(&'a str, &'a str)> {
    let common = [
        ("internal.segment.bytes", any(entropy, &["1500", "6000"])),
        ("segment.ms", any(entropy, &["2000", "5000"])),
        ("index.interval.bytes", "200"),
        ("local.retention.bytes", any(entropy, &["1", "1", "2500"])),
        ("retention.ms", "-1"),
    ];
    own.iter().chain(common.iter().filter(|it| own.iter().all(|(key, _)| *key != it.0))).copied().collect()
}
