//! `milena group reset`: shows new offsets for groups, and commits them with `--execute`.
//!
//! | module | |
//! |---|---|
//! | `scope` | which groups are meant, and which partitions of topics |
//! | `group` | one group: where it goes in each partition, and taking it there |
//! | `target` | the offset that the options ask for: pure arithmetic |
//! | `plan` | files of offsets, as Kafka's tool has them |

mod group;
mod plan;
mod scope;
mod target;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgGroup, Args};
use client::admin::Admin;
use operations::any_group::Group;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::completion;
use record_formats::{datetime, duration};
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Column, Report, View, column};
use types::{ErrorCode, PartitionIndex, TopicPartition};

use self::group::{Move, Outcome, Reset};
use self::target::Target;

const COLUMNS: &[Column] = &[
    column("GROUP", "group"),
    column("TOPIC", "topic"),
    column("PARTITION", "partition"),
    column("COMMITTED", "committed"),
    column("NEW", "new"),
    column("EARLIEST", "earliest"),
    column("END", "end"),
    column("OUTCOME", "outcome"),
];

#[derive(Args, Clone, Debug)]
#[command(group(ArgGroup::new("target").required(true).args(["to_earliest", "to_latest", "to_offset", "shift_by",
    "to_datetime", "by_duration", "to_current", "to_group", "set", "from_file"])))]
pub struct ResetArguments {
    /// The groups; missing ones are created.
    #[arg(value_name = "GROUP", add = completion::groups(), required_unless_present = "all_groups")]
    pub groups: Vec<String>,

    /// All consumer groups; with --from-file, all groups in the file.
    #[arg(long, conflicts_with = "groups")]
    pub all_groups: bool,

    /// Only create groups: fail for a group that exists.
    #[arg(long, conflicts_with = "all_groups")]
    pub new: bool,

    /// Create missing groups as share groups; --all-groups then means all share groups.
    #[arg(long)]
    pub share: bool,

    /// This topic, or with :0,2 only these partitions; may be repeated [default: all partitions of the topics
    /// in which the group has committed offsets].
    #[arg(
        short,
        long = "topic",
        value_name = "TOPIC[:PARTITIONS]",
        value_parser = target::topic_and_partitions,
        add = completion::topics_and_partitions()
    )]
    pub topics: Vec<(String, Option<Vec<PartitionIndex>>)>,

    /// To the first record.
    #[arg(long)]
    pub to_earliest: bool,

    /// To the end, after the last record.
    #[arg(long)]
    pub to_latest: bool,

    /// To this offset.
    #[arg(long, value_name = "OFFSET", allow_negative_numbers = true, value_parser = target::offset)]
    pub to_offset: Option<i64>,

    /// Forward by this number of records, or back if it is negative.
    #[arg(long, value_name = "NUMBER", allow_negative_numbers = true)]
    pub shift_by: Option<i64>,

    /// To the first record at or after this time, such as 2026-11-21T15:00:00Z, or seconds or
    /// milliseconds since 1970.
    #[arg(long, value_name = "TIME", value_parser = datetime::parse_ms)]
    pub to_datetime: Option<i64>,

    /// To the first record that is not older than this, such as 2h or PT2H.
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_with_unit)]
    pub by_duration: Option<Duration>,

    /// To the committed offset; without one, to the end.
    #[arg(long)]
    pub to_current: bool,

    /// To the offsets that this other group has committed; for a share group, to its first open records.
    #[arg(long, value_name = "GROUP", conflicts_with = "all_groups", add = completion::groups())]
    pub to_group: Option<String>,

    /// One partition to this offset, such as orders-0=42; may be repeated.
    #[arg(long, value_name = "PARTITION=OFFSET", value_parser = target::partition_and_offset, conflicts_with_all = ["topics", "all_groups"])]
    pub set: Vec<(TopicPartition, i64)>,

    /// To the offsets in this file; each line is TOPIC,PARTITION,OFFSET or GROUP,TOPIC,PARTITION,OFFSET.
    #[arg(long, value_name = "FILE", conflicts_with = "topics")]
    pub from_file: Option<PathBuf>,

    /// Print the new offsets as lines for --from-file, which kafka-consumer-groups can read, too.
    #[arg(long, conflicts_with = "output")]
    pub export: bool,

    /// Change the offsets. Without this option, the command only shows the plan.
    #[arg(long, conflicts_with = "dry_run")]
    pub execute: bool,

    /// Only show the plan, and fail if this user lacks a permission to execute it.
    #[arg(long)]
    pub dry_run: bool,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn reset(arguments: &ResetArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let target = target(arguments)?;
    let Outcome { moves, active, denials, mut failures } = caller.ask(&arguments.ask, async |admin| {
        let named = scope::partitions(arguments, admin).await?;
        let target = match &arguments.to_group {
            Some(other) => offsets_of(other, &named, arguments, admin).await?,
            None => target,
        };
        let groups = scope::groups(arguments, &target, admin).await?;
        let reset = Reset { arguments, target: &target, admin, named };
        let mut outcome = Outcome::default();
        for group in groups {
            // As in Kafka's tool, an error of one group does not stop the reset of the others.
            if let Err(failure) = reset.move_group(&group, &mut outcome).await {
                let is_silent = failure.is_of_silent_cluster();
                outcome.failures.push(failure);
                if is_silent {
                    break;
                }
            }
        }
        Ok(outcome)
    })?;
    if arguments.dry_run || matches!(caller, Caller::Program(_)) {
        failures.extend(denials);
    } else {
        // A user who may only describe a group can still export its offsets.
        denials.iter().for_each(|denial| caller.warn(format!("--execute would fail: {denial}")));
    }
    let is_plan = !arguments.execute && failures.is_empty() && moves.iter().any(|it| it.new.is_some());
    let view = match arguments.export {
        true => View::Texts(vec![exported(arguments, &moves)]),
        false => View::Table(COLUMNS),
    };
    caller.show(&arguments.ask, Report::many(moves.iter().map(Move::item).collect(), view))?;
    if is_plan {
        let condition = match active.is_empty() {
            true => String::new(),
            false => format!(" once the members of {} are stopped", active.join(", ")),
        };
        caller.advise(format_args!("nothing was changed; --execute does it{condition}"));
        if let (Caller::Program(_), Some(group)) = (caller, active.first()) {
            // It would offer to execute the plan.
            let text = format!("group {group} has members: stop them before its offsets are reset");
            return Err(Failure::new(FailureClass::Refused, ErrorCode::NonEmptyGroup.name(), text));
        }
    }
    Failure::of_all(failures)
}

/// The committed offsets of another group in the `named` partitions, or in all, as the plan for each group.
async fn offsets_of(
    other: &str,
    named: &[TopicPartition],
    arguments: &ResetArguments,
    admin: &Admin,
) -> Result<Target, Failure> {
    let committed = Group::find(admin, other).await?.offsets().await?.into_iter();
    let wanted = committed.filter(|(partition, _)| named.is_empty() || named.contains(partition));
    let offsets: BTreeMap<_, _> =
        wanted.filter_map(|(partition, offset)| Some((partition, offset?.0))).collect();
    if offsets.is_empty() {
        return Err(Failure::usage("no-offsets", format!("the group {other} has no such committed offsets")));
    }
    Ok(Target::for_each(&arguments.groups, &offsets))
}

/// The lines of a plan. They contain the group, unless a single group was named.
fn exported(arguments: &ResetArguments, moves: &[Move]) -> String {
    let is_of_one = arguments.groups.len() == 1;
    let line = |it: &Move| {
        let group = (!is_of_one).then_some(it.group.as_str());
        Some(plan::line(group, &it.partition, it.new?))
    };
    moves.iter().filter_map(line).collect::<Vec<_>>().join("\n")
}

fn target(arguments: &ResetArguments) -> Result<Target, Failure> {
    Ok(match arguments {
        ResetArguments { to_earliest: true, .. } => Target::Earliest,
        ResetArguments { to_latest: true, .. } => Target::Latest,
        ResetArguments { to_offset: Some(offset), .. } => Target::Offset(*offset),
        ResetArguments { shift_by: Some(by), .. } => Target::Shift(*by),
        ResetArguments { to_datetime: Some(ms), .. } => Target::Time(*ms),
        ResetArguments { by_duration: Some(duration), .. } => {
            let back = i64::try_from(duration.as_millis()).unwrap_or(i64::MAX);
            Target::Time(io::Clock::System.now_ms().saturating_sub(back))
        }
        ResetArguments { set, groups, .. } if !set.is_empty() => {
            Target::for_each(groups, &set.iter().cloned().collect())
        }
        ResetArguments { from_file: Some(path), .. } => {
            let bytes = std::fs::read(path)
                .map_err(|error| Failure::unreadable("input", &error).about(path.display()))?;
            let plan = types::text::decode(&bytes)
                .map_err(|error| error.to_string())
                .and_then(|text| plan::read(&text, &arguments.groups))
                .map_err(|reason| Failure::usage("reset-file", format!("{}, {reason}", path.display())))?;
            Target::Listed(plan)
        }
        _ => Target::Current,
    })
}
