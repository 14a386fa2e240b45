//! Warnings before a command deletes records, with their number and size. A measurement that fails never stops the command: the warning
//! then says what is not known.
//!
//! | file | content |
//! |---|---|
//! | `amount` | the records and bytes that a cut takes from logs, and their wording |
//! | `measure` | the requests for the offsets and sizes of logs |
//! | `readers` | the groups that have not read the deleted records |
//! | `retention` | which changes of settings delete records |
//! | `settings` | the topics that a change of settings affects |
//! | `tails` | saves a topic's newest records before its deletion |

mod amount;
mod backup_period;
mod measure;
mod readers;
mod retention;
mod settings;
mod tails;

use std::collections::{BTreeMap, BTreeSet};

use client::ClientError;
use client::admin::{Admin, Effect, OffsetSpec, Outcomes, TopicDescription};
use client::consumer::IsolationLevel;
use terminal::failure::Failure;
use types::{ErrorCode, Offset, TopicPartition};

use self::amount::Cut;
pub use self::settings::{decides_about_records, warn_of_changes, warn_of_settings};
pub use self::tails::save_tails;
use crate::arguments::ChangeArguments;
use crate::caller::Caller;
use crate::refusals;

/// Warns that all records of these topics are deleted.
pub async fn warn_of_deletion(admin: &Admin, caller: &Caller<'_>, topics: &[&TopicDescription]) {
    warn(admin, caller, topics, &|_| Some(Cut::All)).await;
}

/// Asks a person at a terminal before a deletion, unless this is a dry run or `yes` is set. The question names the cluster.
pub fn confirm(
    admin: &Admin,
    caller: &Caller<'_>,
    change: &ChangeArguments,
    yes: bool,
    what: &str,
) -> Result<(), Failure> {
    if yes || change.dry_run {
        return Ok(());
    }
    let servers = admin.client().config().bootstrap_servers.join(",");
    caller.confirm(
        &format!("Delete {what} at {servers}?"),
        &format!("not confirmed; --yes deletes {what} without the question"),
    )
}

/// Warns of the loss, asks for confirmation, and deletes the records before an offset in each partition; `None` is its end. Returns the
/// offsets at which the partitions then begin. DeleteRecords has no validation mode, so a dry run predicts the outcomes.
pub async fn delete_records(
    admin: &Admin,
    caller: &Caller<'_>,
    cuts: &BTreeMap<TopicPartition, Option<Offset>>,
    change: &ChangeArguments,
    yes: bool,
) -> Result<Outcomes<TopicPartition, Offset>, Failure> {
    if cuts.is_empty() {
        return Ok(Outcomes::new());
    }
    let names: BTreeSet<String> = cuts.keys().map(|it| it.topic.to_string()).collect();
    let topics = refusals::of_deleting_records(admin, &Vec::from_iter(names)).await?;
    let allowed: Vec<_> = topics.values().flatten().collect();
    warn(admin, caller, &allowed, &|partition| Some(cuts.get(partition)?.map_or(Cut::All, Cut::Before)))
        .await;
    if !allowed.is_empty() {
        let names = Vec::from_iter(allowed.iter().map(|topic| topic.name.as_str())).join(", ");
        confirm(admin, caller, change, yes, &format!("records of {names}"))?;
    }
    let effect = change.effect();
    let mut outcomes = match effect {
        Effect::Apply => {
            save_tails(admin, caller, &allowed).await;
            admin.delete_records(cuts).await?
        }
        Effect::ValidateOnly => within_logs(admin, cuts).await?,
    };
    for (partition, outcome) in &mut outcomes {
        // The predicted error names the setting, and the broker's error has only the code.
        if let Some(Err(ClientError::Topic { code, message, .. })) = topics.get(&*partition.topic)
            && (effect == Effect::ValidateOnly || outcome.as_ref().is_err_and(|it| it.code() == Some(*code)))
        {
            *outcome = Err(ClientError::topic(partition.to_string(), *code, message.clone()));
        }
    }
    Ok(outcomes)
}

/// Checks that no offset is after the end of its log.
async fn within_logs(
    admin: &Admin,
    cuts: &BTreeMap<TopicPartition, Option<Offset>>,
) -> Result<Outcomes<TopicPartition, Offset>, ClientError> {
    let ends = cuts.keys().map(|partition| (partition.clone(), OffsetSpec::Latest)).collect();
    let ends = admin.list_offsets(&ends, IsolationLevel::ReadUncommitted).await?;
    let verdict = |partition: &TopicPartition, end: Offset| match cuts.get(partition).copied().flatten() {
        Some(cut) if cut > end => {
            Err(ClientError::topic(partition.to_string(), ErrorCode::OffsetOutOfRange, None))
        }
        cut => Ok(cut.unwrap_or(end)),
    };
    let verdicts = ends.into_iter().map(|(partition, listed)| {
        let verdict = listed.and_then(|end| verdict(&partition, end.offset.unwrap_or(Offset(0))));
        (partition, verdict)
    });
    Ok(verdicts.collect())
}

async fn warn(
    admin: &Admin,
    caller: &Caller<'_>,
    topics: &[&TopicDescription],
    cut: &dyn Fn(&TopicPartition) -> Option<Cut>,
) {
    let mut cuts = Vec::new();
    for topic in topics {
        for described in &topic.partitions {
            let partition = TopicPartition::new(topic.name.as_str(), described.index);
            cuts.extend(cut(&partition).map(|cut| (partition, described.leader, cut)));
        }
    }
    let amount = measure::amount(admin, &cuts).await;
    if let Some(words) = amount.in_words() {
        caller.warn(format!("this deletes {words}"));
        readers::warn(admin, caller, &amount.deleted).await;
    }
}
