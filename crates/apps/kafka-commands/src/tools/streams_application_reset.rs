//! `kafka-streams-application-reset`.

use client::admin::{Admin, GroupMember, OffsetSpec};
use types::{ErrorCode, TopicPartition};

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, all, illegal};
use crate::offsets::{self, Offsets};
use crate::print::joined;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};
use crate::topic_filter::{self, Internal, TopicFilter};
use crate::{complain, java, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-streams-application-reset",
    about: "Lets a stopped application of Kafka Streams process its input again: resets its offsets and deletes its internal\n\
            topics. This cannot be undone; try --dry-run first. Its output topics remain, and you have to delete the state\n\
            directories of its instances.",
    flags: &[
        value("application-id", "ID", "Its application.id.").required(),
        SERVER.alias("bootstrap-servers"),
        COMMAND_CONFIG,
        value("input-topics", "NAMES", "The topics whose offsets are reset, separated by commas."),
        value(
            "intermediate-topics",
            "NAMES",
            "The topics that it writes and reads; it continues at their ends.",
        ),
        value("internal-topics", "NAMES", "Delete only these of its internal topics."),
        switch("to-earliest", "Reset to the start of each log (the default)."),
        switch("to-latest", "Reset to the end."),
        value("to-offset", "OFFSET", "Reset to this offset."),
        value("shift-by", "COUNT", "Move forwards, or backwards with a negative number."),
        value("to-datetime", "TIME", "Reset to a time, such as 2026-11-21T15:04:05.000."),
        value("by-duration", "DURATION", "Reset to the time that is so long ago, such as PT5M."),
        value("from-file", "FILE", "Reset to the offsets in lines of TOPIC,PARTITION,OFFSET."),
        switch("force", "Remove the members that its group still has."),
        switch("dry-run", "Print what would be done."),
        value("config-file", "FILE", "The earlier name of --command-config."),
    ],
};

const TARGETS: [&str; 7] =
    ["to-offset", "to-datetime", "by-duration", "to-earliest", "to-latest", "from-file", "shift-by"];

/// The names that Kafka Streams gives its internal topics.
pub(super) const INTERNAL: &str = r".*-(changelog|repartition|subscription-(registration|response)-topic)|.+-KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic";

/// The application, in its cluster.
struct Application<'a> {
    admin: &'a Admin,
    options: &'a Options,
    id: &'a str,
    inputs: Vec<&'a str>,
    intermediates: Vec<&'a str>,
    /// All topics of the cluster.
    topics: Vec<String>,
}

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse_with_usage(words)?;
    TARGETS.iter().try_for_each(|target| options.exclude(target, &TARGETS))?;
    options.exclude("config-file", &[COMMAND_CONFIG.name])?;
    connect::run(reset(&options)).map_err(|stop| {
        stop.caught(|exception| {
            complain!("ERROR: {exception}");
            Stop::Exit(1)
        })
    })
}

async fn reset(options: &Options) -> Outcome {
    if options.has("config-file") {
        say!(
            "Option --config-file has been deprecated and will be removed in a future version. Use --command-config instead."
        );
    }
    let mut properties =
        connect::load_properties(options.one("config-file")?.or(options.one(COMMAND_CONFIG.name)?))?;
    properties.set("bootstrap.servers", "localhost:9092");
    let (admin, id) = (&connect::admin_with(options, properties)?, options.text("application-id")?);
    connect::reach(admin, "describeConsumerGroups(api=FIND_COORDINATOR)").await?;
    empty_group(admin, options, id).await?;
    let topics =
        topic_filter::listed(admin, Internal::Excluded).await?.into_iter().map(|topic| topic.name).collect();
    if options.has("dry-run") {
        say!("----Dry run displays the actions which will be performed when running Streams Reset Tool----");
    }
    if options.has("intermediate-topics") {
        say!("WARN: `--intermediate-topics` is deprecated and will be removed in a future release");
    }
    let (inputs, intermediates) = (names(options, "input-topics"), names(options, "intermediate-topics"));
    let application = Application { admin, options, id, inputs, intermediates, topics };
    let were_all_found = application.reset_offsets().await?;
    application.delete_internal_topics().await?;
    if were_all_found { Ok(()) } else { Err(Stop::Exit(1)) }
}

fn names<'a>(options: &'a Options, flag: &str) -> Vec<&'a str> {
    options.all(flag).into_iter().flat_map(|list| list.split(',')).filter(|name| !name.is_empty()).collect()
}

/// Makes sure that the group has no members.
async fn empty_group(admin: &Admin, options: &Options, group: &str) -> Outcome {
    let members = match admin.describe_groups(&[group.to_owned()]).await?.into_values().next() {
        Some(Err(error)) if error.code() == Some(ErrorCode::GroupIdNotFound) => Vec::new(),
        described => described.transpose()?.map(|found| found.members).unwrap_or_default(),
    };
    if members.is_empty() {
        return Ok(());
    }
    if !options.has("force") {
        let member = |it: &GroupMember| {
            format!("(memberId={}, clientId={}, host={})", it.member_id, it.client_id, it.host)
        };
        let message = format!(
            "Consumer group '{group}' is still active and has following members: [{}]. Make sure to stop all running application \
             instances before running the reset tool. You can use option '--force' to remove active members from the group.",
            joined(members.iter().map(member), ", ")
        );
        return Err(Exception::new("java.lang.IllegalStateException", message).into());
    }
    say!("Force deleting all active members in the group: {group}");
    // Kafka's command removes them in a dry run, too.
    if !options.has("dry-run") {
        let mut removed = admin.remove_members(group, &members).await?;
        removed.retain(|_, outcome| {
            outcome.as_ref().is_err_and(|error| error.code() != Some(ErrorCode::UnknownMemberId))
        });
        all(removed)?;
    }
    Ok(())
}

impl Application<'_> {
    /// Returns whether all named topics exist.
    async fn reset_offsets(&self) -> Outcome<bool> {
        if self.inputs.is_empty() && self.intermediates.is_empty() {
            say!("No input or intermediate topics specified. Skipping seek.");
            return Ok(true);
        }
        let kinds = [
            ("Reset-offsets", "input", " ", &self.inputs),
            ("Seek-to-end", "intermediate", "", &self.intermediates),
        ];
        for (action, kind, _, names) in kinds.iter().filter(|(.., names)| !names.is_empty()) {
            say!("{action} for {kind} topics [{}]", names.join(", "));
        }
        let (mut found, mut were_all_found) = (Vec::new(), true);
        for (_, kind, space, names) in kinds {
            let (known, missing): (Vec<&str>, Vec<&str>) =
                names.iter().partition(|name| self.topics.iter().any(|topic| topic == **name));
            if !missing.is_empty() {
                say!("Following {kind} topics are not found, skipping them");
                missing.iter().for_each(|name| say!("Topic:{space}{name}"));
                were_all_found = false;
            }
            found.extend(known.into_iter().map(str::to_owned));
        }
        found.sort();
        found.dedup();
        if !found.is_empty() {
            self.reset_partitions(offsets::partitions_of(self.admin, found).await?.into_keys()).await?;
            say!("Done.");
        }
        Ok(were_all_found)
    }

    async fn reset_partitions(&self, partitions: impl Iterator<Item = TopicPartition>) -> Outcome {
        let (inputs, intermediates): (Vec<_>, Vec<_>) =
            partitions.partition(|it| self.inputs.contains(&&*it.topic));
        let mut planned = Offsets::new();
        if !inputs.is_empty() {
            say!("Following input topics offsets will be reset to (for consumer group {})", self.id);
            planned = self.planned(&inputs).await.map_err(|stop| stop.caught(of_plan))?;
            planned.iter().for_each(|(it, offset)| {
                say!("Topic: {} Partition: {} Offset: {offset}", it.topic, it.partition)
            });
        }
        if !intermediates.is_empty() {
            say!(
                "Following intermediate topics offsets will be reset to end (for consumer group {})",
                self.id
            );
            intermediates.iter().for_each(|partition| say!("Topic: {}", partition.topic));
            planned.extend(offsets::listed(self.admin, intermediates.iter(), OffsetSpec::Latest).await?);
        }
        if self.options.has("dry-run") {
            Ok(())
        } else {
            offsets::commit(self.admin, self.id, &planned).await
        }
    }

    /// The new offsets of the input.
    async fn planned(&self, partitions: &[TopicPartition]) -> Outcome<Offsets> {
        let listed = |spec| offsets::listed(self.admin, partitions.iter(), spec);
        let (starts, ends) = (listed(OffsetSpec::Earliest).await?, listed(OffsetSpec::Latest).await?);
        let target = TARGETS.into_iter().find(|target| self.options.has(target)).unwrap_or("to-earliest");
        let text = self.options.text(target)?;
        let mut wanted: Offsets = match target {
            "to-earliest" => return Ok(starts),
            "to-latest" => return Ok(ends),
            "to-datetime" => {
                return Ok(or_ends(&listed(OffsetSpec::Timestamp(offsets::time_ms(text)?)).await?, ends));
            }
            "by-duration" => {
                return Ok(or_ends(
                    &listed(OffsetSpec::Timestamp(offsets::time_ms_before(text)?)).await?,
                    ends,
                ));
            }
            "to-offset" => {
                let offset = self.options.number(target)?.unwrap_or(0);
                partitions.iter().map(|partition| (partition.clone(), offset)).collect()
            }
            "shift-by" => {
                let (shift, committed) = (
                    self.options.number(target)?.unwrap_or(0),
                    self.admin.list_group_offsets(self.id).await?,
                );
                let shifted = |(partition, end): (&TopicPartition, &i64)| {
                    (
                        partition.clone(),
                        committed.get(partition).map_or(*end, |it| it.offset.0).saturating_add(shift),
                    )
                };
                ends.iter().map(shifted).collect()
            }
            _ => of_file(text, partitions)?,
        };
        for (partition, offset) in &mut wanted {
            let (start, end) =
                (*starts.get(partition).unwrap_or(&0), *ends.get(partition).unwrap_or(&i64::MAX));
            if *offset >= end {
                say!("New offset ({offset}) is higher than latest offset. Value will be set to {end}");
            } else if *offset <= start {
                say!("New offset ({offset}) is lower than earliest offset. Value will be set to {start}");
            }
            *offset = (*offset).max(start).min(end);
        }
        Ok(wanted)
    }

    async fn delete_internal_topics(&self) -> Outcome {
        let (prefix, pattern) = (format!("{}-", self.id), TopicFilter::verbatim(INTERNAL)?);
        let is_internal = |name: &&str| {
            name.starts_with(&prefix)
                && pattern.allows(name)
                && !self.inputs.contains(name)
                && !self.intermediates.contains(name)
        };
        let inferred: Vec<&str> = self.topics.iter().map(String::as_str).filter(is_internal).collect();
        let (kind, doomed) = match names(self.options, "internal-topics") {
            named if named.is_empty() => ("inferred", inferred),
            named if named.iter().all(|name| inferred.contains(name)) => ("specified", named),
            _ => {
                return Err(illegal(
                    "Invalid topic specified in the --internal-topics option. Ensure that the topics specified are all internal \
                     topics. Do a dry run without the --internal-topics option to see the list of all internal topics that can be \
                     deleted.",
                ));
            }
        };
        say!("Deleting {kind} internal topics [{}]", doomed.join(", "));
        if !self.options.has("dry-run") && !doomed.is_empty() {
            let mut refused =
                self.admin.delete_topics(&Vec::from_iter(doomed.into_iter().map(str::to_owned))).await?;
            refused.retain(|name, deleted| {
                let told = |error: &&_| {
                    complain!("ERROR: deleting topic {name}\n{}", Exception::from(*error).of_call())
                };
                deleted.as_ref().inspect_err(told).is_err()
            });
            if !refused.is_empty() {
                return Err(Exception::new(
                    "java.lang.RuntimeException",
                    "Encountered an error deleting one or more topics",
                )
                .into());
            }
        }
        say!("Done.");
        Ok(())
    }
}

/// The offsets that were found for a time, and the ends of the other partitions.
fn or_ends(found: &Offsets, mut ends: Offsets) -> Offsets {
    for (it, end) in &mut ends {
        match found.get(it) {
            Some(offset) => *end = *offset,
            None => say!(
                "Partition {} from topic {} is empty, without a committed record. Falling back to latest known offset.",
                it.partition,
                it.topic
            ),
        }
    }
    ends
}

/// A file or a time that cannot be read is announced by a line of its own.
fn of_plan(exception: Exception) -> Stop {
    if ["java.text.ParseException", "java.io.IOException"].contains(&exception.class()) {
        complain!("ERROR: Resetting offsets failed.");
    }
    exception.into()
}

/// The offsets in a file, which has to name exactly these partitions.
fn of_file(path: &str, partitions: &[TopicPartition]) -> Outcome<Offsets> {
    let unparsed = |message: &str| Stop::from(Exception::new("java.text.ParseException", message));
    let mut offsets = Offsets::new();
    for line in connect::read_text(path)?.trim_end_matches(['\r', '\n']).lines() {
        let [topic, index, offset] = java::split(line, ',')[..] else {
            return Err(unparsed(
                "Reset plan CSV file is not following the format `TOPIC,PARTITION,OFFSET`.",
            ));
        };
        offsets.insert(TopicPartition::new(topic, java::number::<i32>(index)?), java::number(offset)?);
    }
    if offsets.is_empty() {
        return Err(unparsed("Error parsing reset plan CSV file. It is empty,"));
    }
    if !offsets.keys().eq(partitions) {
        return Err(illegal(format!(
            "The reset plan has to name exactly the partitions of the input topics: {}",
            joined(partitions, ", ")
        )));
    }
    Ok(offsets)
}
