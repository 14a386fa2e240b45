//! `milena restore`.

use clap::{Args, ValueEnum};
use client::admin::restore::{AtGap, RestoreOptions};
use operations::arguments::{ChangeArguments, past_time};
use operations::caller::Caller;
use operations::shortfall::Shortfall;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};
use types::Uuid;

use crate::backup::restored::{count, missing, missing_records, row};
use crate::backup::{Steps, failure};

const FACTS: &[Column] = &[
    column("from", "from"),
    column("objects", "objects"),
    column("cluster", "cluster_id"),
    column("catalog", "catalog_ms"),
    column("settings", "settings"),
    column("ACLs", "acls"),
    column("quotas", "quotas"),
    column("users", "users"),
    column("groups", "groups"),
    column("missing offsets", "missing"),
    column("complete", "complete"),
];

const PARTITIONS: &[Column] = &[
    column("TOPIC", "topic"),
    column("PARTITION", "partition"),
    column("STORAGE", "storage"),
    column("START", "start_offset"),
    column("END", "end_offset"),
    column("MISSING", "missing"),
    column("ABORTED", "aborted_transactions"),
    column("LOWERED GROUPS", "lowered_groups"),
    wide("SOURCE START", "source_start_offset"),
    wide("SOURCE END", "source_end_offset"),
    wide("SEGMENTS", "segments"),
];

/// The options.
#[derive(Args, Clone, Debug)]
pub struct RestoreArguments {
    /// The object storage location: s3://BUCKET/PREFIX, gs://BUCKET/PREFIX, azure://CONTAINER/PREFIX or file://DIRECTORY. It is the
    /// brokers' own, or one of their milena.restore.sources.
    #[arg(long, value_name = "URL", value_parser = parse_url)]
    pub from: String,

    /// Copy only this topic, with its ACLs and the offsets of its groups. The source may still run, and may have deleted the topic.
    #[arg(long, value_name = "TOPIC")]
    pub topic: Option<String>,

    /// Give the topic another name.
    #[arg(long = "as", value_name = "NAME", requires = "topic")]
    pub new_name: Option<String>,

    /// Restore the state of this time from the archive, such as 2026-11-21T15:00:00Z, or 2h for two hours ago. A date needs its time zone.
    #[arg(long, value_name = "TIME", value_parser = past_time::parse_exact)]
    pub until: Option<i64>,

    /// Which cluster is restored, if the location has the catalogs of several clusters. The error lists their ids.
    #[arg(long, value_name = "ID")]
    pub source: Option<Uuid>,

    /// Continue even if objects are missing or corrupt, and discard the records on one side of them.
    #[arg(long, value_name = "RULE")]
    pub at_gap: Option<GapRule>,

    /// Always in effect: the command exits with 1 if anything is missing, or cannot be checked.
    #[arg(long)]
    pub require_all: bool,

    /// The cluster, the format of the report, and `--dry-run`.
    #[command(flatten)]
    pub change: ChangeArguments,
}

/// The values of `--at-gap`.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum GapRule {
    /// The partition ends before its first gap
    KeepOlder,
    /// The partition starts after its last gap
    KeepNewer,
}

fn parse_url(text: &str) -> Result<String, &'static str> {
    match text.split_once("://") {
        Some(("s3" | "gs" | "azure" | "file", place)) if (1..2048).contains(&place.len()) => {
            Ok(text.to_owned())
        }
        _ => Err("expected a URL such as s3://bucket/prefix or file:///mnt/tier"),
    }
}

/// Runs the command.
pub fn restore(arguments: &RestoreArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let RestoreArguments { from, topic, new_name, until, source, at_gap, change, .. } = arguments.clone();
    let at_gap = match at_gap {
        None => AtGap::Refuse,
        Some(GapRule::KeepOlder) => AtGap::KeepOlder,
        Some(GapRule::KeepNewer) => AtGap::KeepNewer,
    };
    let options = RestoreOptions { from, source, topic, new_name, at_gap, is_dry_run: change.dry_run };
    let steps = Steps::default();
    let progress = |step: &str| steps.tell(step);
    let restored = caller.ask(&change.ask, async |admin| {
        let restored = match until {
            Some(until_ms) => admin.restore_until(&options, until_ms, &progress).await,
            None => admin.restore(&options, &progress).await,
        };
        restored.map_err(|error| {
            match steps.has_begun() && !matches!(error, client::ClientError::Topic { .. }) {
                true => {
                    Failure::runtime("restore", format!("{error}; the restore resumes when you run it again"))
                }
                false => failure(error, |reason| Failure::runtime("restore", reason)),
            }
        })
    })?;
    let damage =
        (!restored.losses.is_empty()).then(|| "objects in object storage are missing or corrupt".to_owned());
    let records = missing_records(&restored).summary().or(damage);
    let shortfall = Shortfall::from_iter(records.into_iter().chain(restored.omissions.clone()));
    let objects = match (restored.partitions.is_empty(), restored.is_in_place) {
        (true, _) => "unchanged",
        (false, true) => "adopted",
        (false, false) => "copied",
    };
    let total = restored.partitions.iter().map(missing).fold(0, i64::saturating_add);
    let has_uncounted =
        !restored.left_out.is_empty() || restored.partitions.iter().any(|it| it.is_source_end_unknown);
    let report = Value::object([
        ("from", options.from.into()),
        ("objects", change.done(objects).into()),
        ("cluster_id", restored.cluster_id.into()),
        ("catalog_ms", restored.catalog_ms.map(Value::time_ms).into()),
        ("settings", restored.settings.into()),
        ("acls", restored.acls.into()),
        ("quotas", restored.quotas.into()),
        ("users", restored.users.into()),
        ("groups", restored.groups.into()),
        ("missing", count(total, has_uncounted)),
        ("left_out", Value::list(restored.left_out.clone())),
        ("partitions", Value::list(restored.partitions.iter().map(row))),
        ("notes", Value::list(restored.notes.clone())),
        ("losses", Value::list(restored.losses)),
    ]);
    caller.show(
        &change.ask,
        Report::one(
            shortfall.added_to(report),
            View::Pages { facts: FACTS, tables: &[("partitions", PARTITIONS)] },
        ),
    )?;
    restored
        .notes
        .into_iter()
        .filter(|it| !restored.omissions.contains(it))
        .for_each(|note| caller.warn(note));
    if !restored.partitions.is_empty() && until.is_none() {
        caller.advise(
            "records that the source accepted after its last catalog may be missing without being counted",
        );
    }
    let Some(shortfall) = shortfall.summary() else { return Ok(()) };
    let outcome = match (change.dry_run, restored.partitions.is_empty()) {
        (true, _) => "; nothing was changed",
        (false, true) => "",
        (false, false) => "; everything else is restored",
    };
    Err(Failure::runtime("restore", format!("{shortfall}{outcome}")))
}
