//! `milena backup`.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use client::ClientError;
use client::admin::backup::{BackupStatus, SavedPartition};
use client::admin::{Admin, FencedBrokers};
use record_formats::duration;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, words};
use tokio::time::{Instant, sleep};
use types::{ColdCollect, ErrorCode, Offset, TopicPartition};

use crate::arguments::AskArguments;
use crate::caller::Caller;
use crate::moves::some_of;

const PAUSE: Duration = Duration::from_millis(250);
const FACTS: &[Column] = &[column("store", "store"), column("complete", "complete")];
const PARTITIONS: &[Column] = &[
    column("TOPIC", "topic"),
    column("PARTITION", "partition"),
    column("END", "end_offset"),
    column("NOT SAVED", "unsaved"),
    column("STATE", "state"),
];

/// The options.
#[derive(Args, Clone, Debug)]
pub struct BackupArguments {
    /// Stop waiting for copies if none has finished for this long. The catalog is written anyway.
    #[arg(long, value_name = "DURATION", default_value = "2m", value_parser = duration::parse)]
    pub wait: Duration,

    /// Exit with 1 if anything is left out, such as the records of local topics.
    #[arg(long)]
    pub require_all: bool,

    /// The cluster, and the format of the report.
    #[command(flatten)]
    pub ask: AskArguments,
}

/// For each partition, its end when its leader first answered, and the latest answer.
type Seen = BTreeMap<TopicPartition, Option<(Offset, SavedPartition)>>;

/// Runs the command.
pub fn backup(arguments: &BackupArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    caller.ask(&arguments.ask, async |admin| {
        let topics =
            admin.list_topics().await?.into_iter().filter(|it| !config::INTERNAL_TOPICS.contains(&&*it.name));
        let names = topics.flat_map(|it| {
            (0..it.partitions as i32).map(move |index| TopicPartition::new(it.name.as_str(), index))
        });
        let mut seen: Seen = names.map(|name| (name, None)).cold_collect();
        let status = copy(admin, caller, &mut seen, arguments.wait).await?;
        let omissions = write_catalog(admin, &status).await?;
        // Writing the catalog may have found or ended a problem.
        let problems = admin.backup_status().await.map_or(status.problems, |now| now.problems);

        let in_state = |wanted: fn(&str) -> bool| {
            seen.iter().filter(move |(_, seen)| wanted(state(seen))).map(|(name, _)| name)
        };
        let unsaved = some_of(in_state(|state| !["saved", "local"].contains(&state)));
        let mut local: Vec<_> = in_state(|state| state == "local").map(|name| &name.topic).collect();
        local.dedup();
        let report = Value::object([
            ("store", status.store.as_str().into()),
            ("complete", (unsaved.is_empty() && local.is_empty() && omissions.is_empty()).into()),
            ("omissions", Value::list(omissions.clone())),
            ("partitions", Value::list(seen.iter().map(|(name, seen)| row(name, seen)))),
        ]);
        caller.show(
            &arguments.ask,
            Report::one(report, View::Pages { facts: FACTS, tables: &[("partitions", PARTITIONS)] }),
        )?;
        status
            .failures
            .values()
            .map(ToString::to_string)
            .chain(problems)
            .for_each(|problem| caller.warn(problem));
        let mut reasons = Vec::new();
        if !unsaved.is_empty() {
            reasons.push(format!(
                "the store may lack records of {unsaved}; milena why partition says what waits"
            ));
        }
        let of_local = local.first().map(|first| {
            format!(
                "the records of local topics are not saved: {}; make each tiered ({})",
                some_of(&local),
                tiering_command(first)
            )
        });
        for reason in of_local.into_iter().chain(omissions) {
            match arguments.require_all {
                true => reasons.push(reason),
                false => caller.warn(reason),
            }
        }
        match reasons.is_empty() {
            true => Ok(()),
            false => Err(Failure::runtime(
                "backup",
                format!("the catalog is written, but {}", reasons.join(". Also, ")),
            )),
        }
    })
}

/// Waits until the store has the records that each partition had at the beginning.
async fn copy(
    admin: &Admin,
    caller: &Caller<'_>,
    seen: &mut Seen,
    patience: Duration,
) -> Result<BackupStatus, Failure> {
    let (mut wanted, mut advanced_at, mut told_at) = (BTreeMap::new(), Instant::now(), Instant::now());
    loop {
        let status = admin.begin_copies(&wanted).await?;
        if let Some(error) = status.failures.values().next().filter(|_| status.store.is_empty()) {
            return Err(failure(error.clone(), |reason| Failure::runtime("backup", reason)));
        }
        for (name, now) in &status.partitions {
            let (_, before) = seen.entry(name.clone()).or_default().get_or_insert((now.end, *now));
            if wanted.contains_key(name) && now.copied_end > before.copied_end {
                advanced_at = Instant::now();
            }
            *before = *now;
        }
        // An open transaction holds the copy back, but the tail of a diskless partition has its records.
        let is_awaited = |(end, it): &(Offset, SavedPartition)| {
            it.is_copying && it.copied_end < *end && (it.saved_end < *end || it.last_stable >= *end)
        };
        wanted = seen
            .iter()
            .filter_map(|(name, seen)| Some((name.clone(), seen.filter(is_awaited)?.0)))
            .cold_collect();
        let awaits_leader =
            seen.values().any(Option::is_none) && status.failures.values().all(ClientError::is_retriable);
        if wanted.is_empty() && !awaits_leader || advanced_at.elapsed() > patience {
            return Ok(status);
        }
        if told_at.elapsed().as_secs() >= 5 {
            told_at = Instant::now();
            let count = wanted.len() + seen.values().filter(|it| it.is_none()).count();
            caller.advise(format!("waiting for {}", words::counted(count, "partition")));
        }
        sleep(PAUSE).await;
    }
}

/// Tries a few times, because a coordinator may just be loading its groups.
async fn write_catalog(admin: &Admin, status: &BackupStatus) -> Result<Vec<String>, Failure> {
    let node = admin
        .describe_cluster(FencedBrokers::Excluded)
        .await?
        .nodes
        .iter()
        .map(|node| node.id)
        .filter(|id| !status.failures.contains_key(id))
        .min();
    let (node, began) =
        (node.ok_or_else(|| Failure::runtime("backup", "no broker can write the catalog"))?, Instant::now());
    loop {
        match admin.write_catalog(node).await {
            Err(ClientError::Topic { code: ErrorCode::UnknownServerError, .. })
                if began.elapsed() < 20 * PAUSE =>
            {
                sleep(PAUSE).await
            }
            written => {
                return written.map_err(|error| {
                    failure(error, |reason| Failure::runtime("backup", reason)).about("no catalog is written")
                });
            }
        }
    }
}

fn state(seen: &Option<(Offset, SavedPartition)>) -> &'static str {
    match seen {
        None => "no answer from its leader",
        Some((end, it)) if it.saved_end >= *end => "saved",
        Some((_, it)) if !it.is_tiered => "local",
        Some((_, it)) if !it.is_copying => "copies are off",
        Some((end, it)) if it.last_stable < *end => "open transaction",
        Some(_) => "not copied yet",
    }
}

fn row(name: &TopicPartition, seen: &Option<(Offset, SavedPartition)>) -> Value {
    let help = match state(seen) {
        "saved" => None,
        "local" => Some(tiering_command(&name.topic)),
        _ => Some(format!("milena why partition {name}")),
    };
    Value::object([
        ("topic", Value::from(&*name.topic)),
        ("partition", name.partition.0.into()),
        ("end_offset", seen.map(|(end, _)| end.0).into()),
        ("unsaved", seen.map(|(end, it)| (end.0 - it.saved_end.0).max(0)).into()),
        ("state", state(seen).into()),
        ("help", help.into()),
    ])
}

/// The command after which backups have the records of a local topic.
pub(crate) fn tiering_command(topic: &str) -> String {
    format!("milena topic storage {topic} tiered")
}

/// A broker words its reasons against a backup or a restore itself.
pub(crate) fn failure(error: ClientError, of_reason: fn(String) -> Failure) -> Failure {
    match error {
        ClientError::Topic {
            code: ErrorCode::UnknownServerError | ErrorCode::InvalidConfig,
            message: Some(reason),
            ..
        } => of_reason(reason),
        error => error.into(),
    }
}
