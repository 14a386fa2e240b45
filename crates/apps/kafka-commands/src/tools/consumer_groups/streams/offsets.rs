//! `kafka-streams-groups --reset-offsets` and `--delete-offsets`.

use std::collections::BTreeSet;

use client::admin::{Admin, Subtopology};
use types::{ErrorCode, TopicPartition};

use super::super::{cause, delete, named_partitions, print_error, reset};
use super::delete::topics_after_reset;
use super::{STREAMS, described};
use crate::exception::{Outcome, Stop};
use crate::offsets::{Offsets, commit, partitions_of};
use crate::print::Column::Fixed;
use crate::print::row;
use crate::syntax::Options;

pub(super) async fn delete(admin: &Admin, options: &Options) -> Outcome {
    if !options.has("all-input-topics") {
        return delete::offsets(admin, options).await;
    }
    let group = options.text("group")?;
    delete::offsets_in(admin, group, input_partitions(admin, options, group).await?, &[]).await
}

pub(super) async fn reset(admin: &Admin, options: &Options) -> Outcome {
    let (groups, mut rows) = (STREAMS.chosen(admin, options).await?, Vec::new());
    for group in &groups {
        let topology = match described(admin, options, group).await {
            Ok((found, _)) if found.state != "Empty" => {
                reset::print_active(group, &found.state);
                continue;
            }
            Ok((_, topology)) => Some(topology),
            Err(Stop::Thrown(exception)) if exception.code == Some(ErrorCode::GroupIdNotFound) => None,
            Err(stop) => return Err(stop.unchecked()),
        };
        let offsets = new_offsets(admin, options, group).await.map_err(cause)?;
        rows.extend(offsets.iter().map(|(it, offset)| row![group, it.topic, it.partition, offset]));
        if let Some(topology) = topology.filter(|_| options.has("execute")) {
            topics_after_reset(admin, options, group, &topology).await?;
        }
    }
    let columns = [Fixed("GROUP", 30), Fixed("TOPIC", 30), Fixed("PARTITION", 10), Fixed("NEW-OFFSET", 15)];
    reset::print_in(&columns, options, &groups, &rows);
    Ok(())
}

/// They are committed with `--execute`.
async fn new_offsets(admin: &Admin, options: &Options, group: &str) -> Outcome<Offsets> {
    let mut committed = reset::committed(admin, group).await?;
    let partitions = if options.has("all-input-topics") {
        input_partitions(admin, options, group).await?
    } else if options.has("topic") || options.has("from-file") {
        let (mut partitions, topics) = named_partitions(options)?;
        partitions.extend(partitions_of(admin, topics).await?.into_keys());
        reset::check_partitions(admin, &partitions).await?;
        if !partitions.iter().all(|partition| committed.contains_key(partition)) {
            print_error(format!("One or more topics are not part of the group '{group}'."));
            partitions.clear();
        }
        partitions
    } else {
        return Err(
            options.usage("One of the reset scopes should be defined: --all-input-topics, --input-topic.")
        );
    };
    if options.count(&["shift-by", "to-current"]) > 0 {
        let (_, topology) = described(admin, options, group).await.map_err(Stop::unchecked)?;
        let read: BTreeSet<&str> = topology.subtopologies.iter().flat_map(Subtopology::read_topics).collect();
        committed.retain(|partition, _| read.contains(&*partition.topic));
    }
    let offsets = reset::planned(admin, options, group, &partitions, &committed).await?;
    if options.has("execute") && !offsets.is_empty() {
        commit(admin, group, &offsets).await?;
    }
    Ok(offsets)
}

/// The partitions of source topics in which the group has offsets.
async fn input_partitions(
    admin: &Admin,
    options: &Options,
    group: &str,
) -> Outcome<BTreeSet<TopicPartition>> {
    let (_, topology) = described(admin, options, group).await.map_err(Stop::unchecked)?;
    let sources: BTreeSet<String> =
        topology.subtopologies.into_iter().flat_map(|it| it.source_topics).collect();
    Ok(reset::committed(admin, group).await?.into_keys().filter(|it| sources.contains(&*it.topic)).collect())
}
