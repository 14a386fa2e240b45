//! Checks of the backup in remote storage: its faults, its age, and what it leaves out.

use client::ClientError;
use client::admin::Admin;
use client::admin::backup::BackupStatus;
use config::StorageMode;
use terminal::output::words;
use types::TopicPartition;

use super::finding::{Finding, State};
use super::storage::DAY_MS;
use crate::first_few::named;
use crate::tiering::reports::{Facts, StorageReports};

/// What lets backups have a topic with secrets.
pub const WITHHELD_REMEDIES: &str = "set rsm.config.encryption.enabled=true, or accept unencrypted secrets \
    in object storage with milena.backup.plaintext.secrets=true or the exact name in milena.backup.topics";

const CHECK: &str = "backup";
/// The alert BackupBehind has the same limit.
const UNSAVED_MS_MAX: i64 = 60_000;

/// `brokers` is what they have said about themselves.
#[io::boxed]
pub(super) async fn check(
    admin: &Admin,
    brokers: &Facts,
    reports: &StorageReports,
) -> Result<Vec<Finding>, ClientError> {
    let stores = brokers.numbers("remote stores");
    if stores.is_empty() {
        return Ok(Vec::new());
    }
    let status = admin.backup_status().await?;
    let mut findings: Vec<_> = faults(&status).into_iter().chain(withheld(&status)).collect();
    if let Some(error) = stores.iter().find_map(|(node, _)| status.failures.get(node)) {
        findings.push(Finding::unanswered(CHECK, error));
        return Ok(findings);
    }
    let ages: Vec<_> =
        status.partitions.iter().filter_map(|(name, it)| Some((name, it.unsaved_ms?))).collect();
    findings.push(catalog(&status));
    findings.extend(age(&ages).into_iter().chain(irregular(&status, reports)));
    Ok(findings)
}

fn faults(status: &BackupStatus) -> Option<Finding> {
    let finding =
        Finding::new(CHECK, State::Problem, "a failure stops the backup, and producers are rejected");
    (!status.faults.is_empty())
        .then(|| finding.seen(named(&status.faults)).help("milena explain BackupFault"))
}

fn withheld(status: &BackupStatus) -> Option<Finding> {
    let partitions = status.partitions.iter().filter(|(_, it)| it.is_withheld);
    let mut topics: Vec<_> = partitions.map(|(name, _)| name.topic.to_string()).collect();
    topics.dedup();
    let finding = Finding::new(CHECK, State::Warning, "the backup leaves out topics that may have secrets");
    (!topics.is_empty()).then(|| finding.seen(named(&topics)).help(WITHHELD_REMEDIES))
}

/// `ages_ms` has the oldest unsaved record of each partition that is saved continuously.
fn age(ages_ms: &[(&TopicPartition, i64)]) -> Option<Finding> {
    let text = match ages_ms.iter().map(|(_, ms)| *ms).max()? {
        0 => "all records of diskless and archived topics are saved".to_owned(),
        ms => format!(
            "the oldest unsaved record of diskless and archived topics is {} old",
            words::duration_ms(ms)
        ),
    };
    let late = ages_ms.iter().filter(|(_, ms)| *ms > UNSAVED_MS_MAX);
    let late: Vec<_> = late.map(|(name, ms)| format!("{name}: {}", words::duration_ms(*ms))).collect();
    Some(match late.is_empty() {
        true => Finding::new(CHECK, State::Fine, text),
        false => Finding::new(CHECK, State::Warning, text)
            .seen(named(&late))
            .help("milena storage check tests object storage"),
    })
}

fn irregular(status: &BackupStatus, reports: &StorageReports) -> Option<Finding> {
    let has_diskless = reports.topics.values().any(|facts| facts.has_mode(StorageMode::Diskless));
    let text = "no catalog is written regularly, so a restore of diskless topics would be missing their latest settings and groups";
    (has_diskless && status.catalog_interval_ms.is_none()).then(|| {
        Finding::new(CHECK, State::Warning, text)
            .help("milena config set broker all milena.backup.interval.ms=60000")
    })
}

fn catalog(status: &BackupStatus) -> Finding {
    let finding = |state, text: &str| Finding::new(CHECK, state, text);
    let help = "milena backup writes one now, and milena.backup.interval.ms regularly";
    let age_max_ms = status.catalog_interval_ms.map_or(DAY_MS, |ms| ms.saturating_mul(3).max(60_000));
    let aged = |ms| format!("the newest catalog for a restore is {} old", words::duration_ms(ms));
    match status.catalog_age_ms {
        _ if !status.problems.is_empty() => {
            finding(State::Warning, "the backup in remote storage is not kept up to date")
                .seen(named(&status.problems))
                .help("milena backup shows what is not saved, and milena storage check tests object storage")
        }
        Some(ms) if ms > age_max_ms => finding(State::Warning, &aged(ms)).help(help),
        Some(ms) => finding(State::Fine, &aged(ms)),
        None => finding(
            State::Skipped,
            "remote storage has no catalog, so a restore would be missing settings, ACLs and the offsets of groups",
        )
        .help(help),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partitions_are_named_when_their_records_have_waited_for_more_than_a_minute() {
        let [first, second] = [0, 1].map(|index| TopicPartition::new("t", index));
        let found = |ms| age(&[(&first, 0), (&second, ms)]).unwrap();
        assert_eq!([0, 60_000, 60_001].map(|ms| found(ms).state), [State::Fine, State::Fine, State::Warning]);
        assert!(found(60_001).evidence[0].starts_with("t-1: "));
        assert!(age(&[]).is_none());
    }

    #[test]
    fn a_catalog_is_old_after_three_intervals_or_a_day() {
        for (age_ms, interval_ms, state) in [
            (None, None, State::Skipped),
            (Some(200_000), None, State::Fine),
            (Some(200_000), Some(60_000), State::Warning),
            (Some(DAY_MS + 1), None, State::Warning),
        ] {
            let mut status = BackupStatus::default();
            (status.catalog_age_ms, status.catalog_interval_ms) = (age_ms, interval_ms);
            assert_eq!(catalog(&status).state, state);
        }
    }
}
