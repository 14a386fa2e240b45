//! `kafka-consumer-groups --reset-offsets`.

use std::collections::BTreeSet;

use client::admin::{Admin, OffsetSpec};
use types::{ErrorCode, TopicPartition};

use super::{TARGETS, cause, chosen, named_partitions, print_error};
use crate::exception::{Exception, Outcome, Stop, failed, illegal};
use crate::offsets::{Offsets, commit, listed, partitions_of, time_ms, time_ms_before};
use crate::print::Column::{Fitted, Fixed};
use crate::print::{Column, aligned, joined, length, row};
use crate::syntax::{Options, bracketed};
use crate::{connect, say};

type Partitions = BTreeSet<TopicPartition>;

pub(super) async fn reset(admin: &Admin, options: &Options) -> Outcome {
    let groups = chosen(admin, options).await?;
    connect::reach(admin, "describeConsumerGroups(api=FIND_COORDINATOR)").await.map_err(Stop::unchecked)?;
    let mut rows = Vec::new();
    for (group, described) in admin.describe_groups(&groups).await? {
        match described {
            Ok(found) if found.state != "Empty" => print_active(&group, &found.state),
            Err(error) if error.code() != Some(ErrorCode::GroupIdNotFound) => {
                return Err(Stop::from(error).unchecked());
            }
            _ => {
                let offsets = of_group(admin, options, &group).await.map_err(cause)?;
                rows.extend(offsets.iter().map(|(it, offset)| row![group, it.topic, it.partition, offset]));
            }
        }
    }
    print(options, &groups, &rows);
    Ok(())
}

pub(super) fn print_active(group: &str, state: &str) {
    print_error(format!(
        "Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}."
    ));
}

/// Prints rows of group, topic, partition and new offset.
pub(super) fn print(options: &Options, groups: &[String], rows: &[Vec<String>]) {
    let columns = [
        Fitted("GROUP", groups.iter().map(|group| length(group)).fold(15, usize::max)),
        Fitted("TOPIC", 15),
        Fixed("PARTITION", 10),
        Fixed("NEW-OFFSET", 0),
    ];
    print_in(&columns, options, groups, rows);
}

/// Same as [`print()`], with other columns.
pub(super) fn print_in(columns: &[Column], options: &Options, groups: &[String], rows: &[Vec<String>]) {
    if options.has("export") {
        let first = usize::from(options.all("group").len() == 1);
        say!(
            "{}",
            joined(
                rows.iter().map(|row| joined(row[first..].iter().map(|cell| csv_cell(cell)), ",") + "\n"),
                ""
            )
        );
    } else if groups.is_empty() {
        say!("");
    } else {
        say!("\n{}", aligned(columns, rows, " ").join("\n"));
    }
}

/// With quotes where Kafka's writer has them: around long texts, and those with a space or punctuation below `-`.
fn csv_cell(text: &str) -> String {
    match text.len() > 24 || text.chars().any(|letter| letter < '-') {
        true => format!("\"{}\"", text.replace('"', "\"\"")),
        false => text.to_owned(),
    }
}

/// The new offsets of a group; they are committed with `--execute`.
async fn of_group(admin: &Admin, options: &Options, group: &str) -> Outcome<Offsets> {
    let committed = committed(admin, group).await?;
    let partitions = if options.has("all-topics") {
        committed.keys().cloned().collect()
    } else if options.has("topic") || options.has("from-file") {
        let (mut partitions, topics) = named_partitions(options)?;
        partitions.extend(partitions_of(admin, topics).await?.into_keys());
        partitions
    } else {
        return Err(options.usage("One of the reset scopes should be defined: --all-topics, --topic."));
    };
    check_partitions(admin, &partitions).await?;
    let offsets = planned(admin, options, group, &partitions, &committed).await?;
    if options.has("execute") && !offsets.is_empty() {
        commit(admin, group, &offsets).await?;
    }
    Ok(offsets)
}

pub(super) async fn committed(admin: &Admin, group: &str) -> Outcome<Offsets> {
    let committed = admin.list_group_offsets(group).await.map_err(|error| Stop::from(error).unchecked())?;
    Ok(committed.into_iter().map(|(partition, it)| (partition, it.offset.0)).collect())
}

pub(super) async fn check_partitions(admin: &Admin, partitions: &Partitions) -> Outcome {
    let topics: BTreeSet<String> = partitions.iter().map(|partition| partition.topic.to_string()).collect();
    let known = partitions_of(admin, Vec::from_iter(topics)).await.map_err(Stop::unchecked)?;
    let faults = [
        (None, ErrorCode::UnknownTopicOrPartition, "do not exist"),
        (Some(&false), ErrorCode::LeaderNotAvailable, "have no leader"),
    ];
    for (state, code, fault) in faults {
        let faulty = joined(partitions.iter().filter(|partition| known.get(partition) == state), ",");
        if !faulty.is_empty() {
            return Err(Exception::of_code(code, Some(format!("The partitions \"{faulty}\" {fault}"))).into());
        }
    }
    Ok(())
}

pub(super) async fn planned(
    admin: &Admin,
    options: &Options,
    group: &str,
    partitions: &Partitions,
    committed: &Offsets,
) -> Outcome<Offsets> {
    let Some(target) = TARGETS.into_iter().find(|target| options.has(target)) else {
        let targets = bracketed(&TARGETS);
        return Err(options.usage(format!(
            "Option '[reset-offsets]' requires one of the following scenarios: [{targets}]"
        )));
    };
    match target {
        "to-earliest" => listed(admin, partitions.iter(), OffsetSpec::Earliest).await,
        "to-latest" => listed(admin, partitions.iter(), OffsetSpec::Latest).await,
        "to-current" => {
            let mut offsets = listed(admin, partitions.iter(), OffsetSpec::Latest).await?;
            offsets
                .iter_mut()
                .for_each(|(partition, end)| *end = committed.get(partition).copied().unwrap_or(*end));
            Ok(offsets)
        }
        "to-offset" => {
            let offset = options.number(target)?.unwrap_or(0);
            within_logs(admin, partitions.iter().map(|partition| (partition.clone(), offset)).collect()).await
        }
        "shift-by" => {
            let shift = options.number(target)?.unwrap_or(0);
            let shifted = partitions.iter().map(|partition| match committed.get(partition) {
                Some(offset) => Ok((partition.clone(), offset.saturating_add(shift))),
                None => Err(illegal(format!(
                    "Cannot shift offset for partition {partition} since there is no current committed offset"
                ))),
            });
            within_logs(admin, shifted.collect::<Result<_, _>>()?).await
        }
        "to-datetime" => {
            since(admin, partitions, time_ms(options.text(target)?).map_err(Stop::unchecked)?).await
        }
        "by-duration" => since(admin, partitions, time_ms_before(options.text(target)?)?).await,
        _ => {
            let offsets = of_file(options, group).map_err(Stop::unchecked)?;
            if offsets.is_empty() {
                print_error(format!("No reset plan for group {group} found."));
            }
            within_logs(admin, offsets).await
        }
    }
}

/// The offsets of a group in the file of `--from-file`. Rows without a group belong to the only `--group`.
fn of_file(options: &Options, group: &str) -> Outcome<Offsets> {
    let text = connect::read_text(options.text("from-file")?)?;
    let mut offsets = Offsets::new();
    for row in csv::ReaderBuilder::new()
        .has_headers(false)
        .trim(csv::Trim::All)
        .from_reader(text.as_bytes())
        .records()
    {
        let row = row.map_err(failed)?;
        let malformed =
            || failed(format!("expected GROUP,TOPIC,PARTITION,OFFSET, not {}", joined(&row, ",")));
        let (of, topic, index, offset) = match row.iter().collect::<Vec<_>>()[..] {
            [topic, index, offset] if options.all("group").len() == 1 => (group, topic, index, offset),
            [of, topic, index, offset] => (of, topic, index, offset),
            _ => return Err(malformed()),
        };
        let (index, offset) = index.parse::<i32>().ok().zip(offset.parse().ok()).ok_or_else(malformed)?;
        if of == group {
            offsets.insert(TopicPartition::new(topic, index), offset);
        }
    }
    Ok(offsets)
}

/// The first offsets since a time, or else the ends.
async fn since(admin: &Admin, partitions: &Partitions, time_ms: i64) -> Outcome<Offsets> {
    let mut offsets = listed(admin, partitions.iter(), OffsetSpec::Timestamp(time_ms)).await?;
    let without: Vec<_> = partitions.iter().filter(|partition| !offsets.contains_key(partition)).collect();
    for TopicPartition { topic, partition } in &without {
        say!(
            "\nWarn: Partition {partition} from topic {topic} is empty. Falling back to latest known offset."
        );
    }
    offsets.extend(listed(admin, without.into_iter(), OffsetSpec::Latest).await?);
    Ok(offsets)
}

/// Moves offsets before the start or after the end of their log there.
async fn within_logs(admin: &Admin, mut offsets: Offsets) -> Outcome<Offsets> {
    let starts = listed(admin, offsets.keys(), OffsetSpec::Earliest).await?;
    let ends = listed(admin, offsets.keys(), OffsetSpec::Latest).await?;
    for (partition, offset) in &mut offsets {
        let (start, end) = (starts.get(partition).unwrap_or(&0), ends.get(partition).unwrap_or(&i64::MAX));
        let nearest = (*offset).min(*end).max(*start);
        if nearest != *offset {
            tracing::warn!(%partition, wanted = *offset, taken = nearest, "the log does not have the offset");
            *offset = nearest;
        }
    }
    Ok(offsets)
}
