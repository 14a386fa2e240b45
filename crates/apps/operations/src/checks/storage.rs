//! Checks of diskless topics, and of changes of the storage mode.

use client::admin::Admin;
use config::StorageMode;
use terminal::output::words;
use waits::Explanation;

use super::finding::{Finding, State};
use crate::first_few::named;
use crate::tiering::reports::{Facts, StorageReports};

const CHECK: &str = "diskless";
const STOPPED: &str = "partition.diskless-collection-stopped";
const PROBLEMS: &[&str] =
    &["partition.diskless-store-away", "partition.diskless-fill-fails", "partition.tier-recall-fails"];
const WARNINGS: &[&str] = &[
    STOPPED,
    "partition.diskless-collection-fails",
    "partition.diskless-client-without-zone",
    "partition.diskless-fallback",
    "partition.diskless-small-batches",
    "partition.diskless-zone-without-replica",
    "partition.switch-needs-replicas",
];
/// A smaller saving in a month is not worth a warning.
const SAVING_MIN: f64 = 5.0;
/// With smaller batches, the pointers take a tenth of the traffic that a diskless topic saves.
const TINY_BYTES: f64 = 2048.0;
pub(super) const DAY_MS: i64 = 86_400_000;

/// Adds to the `findings` of the leaders. `brokers` is what they have said about themselves.
#[io::boxed]
pub(super) async fn check(admin: &Admin, brokers: &Facts, findings: &mut Vec<Finding>) -> StorageReports {
    if brokers.texts("features of Milena").is_empty() {
        return StorageReports::default();
    }
    let asked = StorageReports::ask(admin, None, None).await;
    let reports =
        asked.inspect_err(|error| findings.push(Finding::unanswered(CHECK, error))).unwrap_or_default();
    findings.extend(reports.failures.iter().map(|(_, error)| Finding::unanswered(CHECK, error)));
    for found in reports.waits.iter().filter_map(|wait| defect(wait, &reports)).chain(expensive(&reports)) {
        if findings.iter().all(|known| known.text != found.text) {
            findings.push(found);
        }
    }
    reports
}

fn defect(wait: &Explanation, reports: &StorageReports) -> Option<Finding> {
    let (_, state) = [(PROBLEMS, State::Problem), (WARNINGS, State::Warning)]
        .into_iter()
        .find(|(codes, _)| codes.contains(&&*wait.code))?;
    let price = reports.prices().filter(|_| wait.code == STOPPED).map(|prices| {
        let bytes = reports.brokers.sum("bytes a second") * (DAY_MS / 1000) as f64;
        let cost = bytes / f64::from(1 << 30) * prices.storage;
        format!(
            "at the present rate, each day adds {}, which cost {cost:.2} a month",
            words::bytes(bytes as i64)
        )
    });
    let finding = Finding::new(CHECK, state, format!("{} [{}]", wait.cause, wait.code));
    Some(finding.seen(named(&wait.evidence)).seen(price).help(&wait.freed_by))
}

/// The diskless topics that would cost less in another mode, and those whose pointers are expensive.
fn expensive(reports: &StorageReports) -> Vec<Finding> {
    let (mut dearer, mut tiny) = ((Vec::new(), 0.0), (Vec::new(), 0.0));
    for (name, _) in reports.topics.iter().filter(|(_, facts)| facts.has_mode(StorageMode::Diskless)) {
        let Some((load, [local, tiered, diskless])) = reports.bills(name) else { continue };
        let (local, tiered, total) = (local.total(), tiered.total(), diskless.total());
        if total > local.min(tiered) {
            let rate = words::bytes(load.byte_rate as i64);
            dearer.0.push(format!("{name}, at {rate} a second: about {total:.2} a month; {local:.2} if local, {tiered:.2} if tiered"));
            dearer.1 += total - local.min(tiered);
        }
        if load.byte_rate < load.batch_rate * TINY_BYTES {
            tiny.0.push(format!(
                "{name}: batches of {:.0} bytes; about {:.2} a month across zones",
                load.byte_rate / load.batch_rate,
                diskless.zones
            ));
            tiny.1 += diskless.zones;
        }
    }
    let found = [
        (
            dearer,
            "diskless topics cost more than they would in another mode",
            "milena topic tier TOPIC has the bills; a higher milena.diskless.linger.ms needs fewer requests",
        ),
        (
            tiny,
            "diskless topics get tiny batches, and each sends a pointer across zones",
            "a higher linger.ms at their producers",
        ),
    ];
    let found = found.into_iter().filter(|((_, saving), ..)| *saving >= SAVING_MIN);
    found
        .map(|((seen, _), text, help)| {
            Finding::new(CHECK, State::Warning, text).seen(named(&seen)).help(help)
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use types::NodeId;
    use waits::{DisklessWait, Report};

    use super::*;

    /// Three brokers in three zones, each of which leads a partition with this traffic.
    fn reports(byte_rate: i64, batch_bytes: i64, answering: i32) -> StorageReports {
        let (mut report, mut all) = (Report::default(), StorageReports::default());
        let rates = [
            ("entries", 3),
            ("bytes a second", byte_rate),
            ("batches an hour", byte_rate * 3600 / batch_bytes),
        ];
        report.list("prices", "0.023 0.005 0.0004 0 0.08 0.02".split(' ').map(str::to_owned));
        [("linger ms", 250), ("zones", 3)]
            .into_iter()
            .chain(rates)
            .for_each(|(name, it)| report.number(name, it));
        report.text("topic", "t");
        report.text("storage mode", "diskless");
        let shape = [
            ("partitions", 3),
            ("partitions led", 1),
            ("segment bytes", 1 << 30),
            ("distant replicas", 2),
            ("served zones", 3),
        ];
        shape.into_iter().chain(rates).for_each(|(name, it)| report.number(name, it));
        (0..answering).for_each(|node| all.add(NodeId(node), report.clone()));
        all
    }

    #[test]
    fn low_rates_and_tiny_batches_are_found() {
        let found = |rate, batch| {
            expensive(&reports(rate, batch, 3)).into_iter().map(|it| it.text).collect::<Vec<_>>()
        };
        assert!(found(10_000_000, 16_384).is_empty() && found(0, 1).is_empty());
        assert!(matches!(&found(100_000, 4096)[..], [text] if text.contains("cost more")));
        assert!(matches!(&found(10_000_000, 1024)[..], [text] if text.contains("tiny")));
    }

    #[test]
    fn a_topic_has_no_bill_while_a_leader_is_missing() {
        assert_eq!([2, 3].map(|brokers| reports(1000, 100, brokers).bills("t").is_some()), [false, true]);
    }

    #[test]
    fn a_stopped_collection_has_its_price() {
        let wait = DisklessWait::CollectionStopped { replica: NodeId(3), since_ms: 1, generations: 9 };
        let found = defect(&(&wait).into(), &reports(1 << 20, 4096, 3)).unwrap();
        assert!(found.evidence[1].ends_with("cost 5.82 a month"), "{found:?}");
    }
}
