//! Translates the offsets of the other cluster's groups into offsets of the copies, and commits them for idle groups (KIP-545).

use std::collections::BTreeMap;
use std::time::Duration;

use client::admin::{Admin, CommittedOffsets, NewTopic, OffsetToCommit};
use client::{ClientConfig, ErrorCode, Offset, TopicPartition};
use connect_model::Record;
use connect_model::settings::{Plugin, Problems, Settings};
use connector::log::{Log, Readers};
use connector::{
    Batch, Class, Connector, Context, Fault, Kind, Notices, Outlet, Plan, Source, Step, Task, TaskContext,
};
use tokio::time::{MissedTickBehavior, interval};

use super::clusters::{self, Target};
use super::naming::{Naming, Patterns};
use super::records::{self, Checkpoint, Checkpoints, Syncs};
use super::syncs::SyncTopic;
use super::{AS_BYTES, keys};

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "org.apache.kafka.connect.mirror.MirrorCheckpointConnector",
        summary: "[Translates the offsets](connect-mirror.md) of another cluster's groups, so that they can continue in the copies. One task.",
        keys: keys::OF_CHECKPOINTS,
        create: |settings| Ok(Box::new(Options::read(settings)?)),
    },
    kind: Kind::Source,
    task_class: "org.apache.kafka.connect.mirror.MirrorCheckpointTask",
    defaults: AS_BYTES,
};

#[derive(Clone)]
struct Options {
    naming: Naming,
    source: ClientConfig,
    target: Target,
    syncs: SyncTopic,
    topic: NewTopic,
    groups: Patterns,
    excluded_groups: Patterns,
    interval: Option<Duration>,
    commit_interval: Option<Duration>,
}

struct Translator {
    options: Options,
    source: Admin,
    target: Admin,
    syncs: Log<Syncs>,
    readers: Readers,
    last: Checkpoints,
    notices: Notices,
}

impl Options {
    fn read(settings: &Settings) -> Result<Self, Problems> {
        let naming = Naming::read(settings)?;
        let options = Self {
            source: clusters::source(settings)?,
            target: Target::read(settings)?,
            syncs: SyncTopic::read(settings, &naming)?,
            topic: clusters::own_topic(
                naming.checkpoints_topic(),
                settings,
                "checkpoints.topic.replication.factor",
            )?,
            groups: settings.get("groups")?,
            excluded_groups: settings.get("groups.exclude")?,
            interval: clusters::interval(settings, "emit.checkpoints")?,
            commit_interval: clusters::interval(settings, "sync.group.offsets")?,
            naming,
        };
        if options.interval.or(options.commit_interval).is_none() {
            return Err(Problems::of(
                "emit.checkpoints.enabled",
                "must be true unless sync.group.offsets.enabled is",
            ));
        }
        Ok(options)
    }
}

impl Connector for Options {
    fn plan<'a>(&'a self, _: &'a Context) -> Step<'a, Plan> {
        Box::pin(async { Ok(Plan::equal(1)) })
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async {
            let (context, mut readers) = (task.connector, Readers::new());
            let (target, _) = self.target.connect(context).await?;
            let last = Log::<Checkpoints>::open(&target, &self.topic, &mut Readers::new())
                .await?
                .table
                .borrow()
                .clone();
            let syncs =
                Log::open(&self.syncs.connect(&self.target, context), &self.syncs.topic, &mut readers)
                    .await?;
            let (source, notices) = (clusters::connect(&self.source), context.notices.clone());
            Ok(Task::Source(Box::new(Translator {
                options: self.clone(),
                source,
                target,
                syncs,
                readers,
                last,
                notices,
            })))
        })
    }
}

impl Translator {
    /// Translates the present offsets, and returns the checkpoints that are new.
    async fn translate(&mut self) -> Result<Vec<Record>, Fault> {
        let (Options { naming, topic, groups, excluded_groups, .. }, mut names) = (&self.options, Vec::new());
        for listed in self.source.list_groups().await? {
            let is_of_consumers = matches!(listed.protocol_type.as_str(), "" | "consumer" | "streams");
            if is_of_consumers && groups.contain(&listed.group)? && !excluded_groups.contain(&listed.group)? {
                names.push(listed.group);
            }
        }
        let offsets = self.source.list_offsets_of_groups(&names).await?;
        self.syncs.sync().await?;
        let (syncs, mut records, mut untranslated) = (self.syncs.table.borrow(), Vec::new(), Vec::new());
        for (group, offsets) in offsets {
            let offsets = offsets.unwrap_or_else(|error| {
                untranslated.push(format!("{group} ({error})"));
                CommittedOffsets::new()
            });
            for (partition, committed) in offsets {
                if !naming.is_copied(&partition.topic)? {
                    continue;
                }
                let original = committed.offset.0;
                let Some(copy) = syncs.0.get(&partition).and_then(|copies| copies.translate(original)) else {
                    let is_known = self
                        .last
                        .0
                        .get(&group)
                        .is_some_and(|own| own.contains_key(&naming.partition_of_copy(&partition)));
                    untranslated
                        .extend((original > 0 && !is_known).then(|| format!("{group} in {partition}")));
                    continue;
                };
                let (new, partition) = (
                    Checkpoint { original, copy, metadata: committed.metadata },
                    naming.partition_of_copy(&partition),
                );
                let own = self.last.0.entry(group.clone()).or_default();
                // Older syncs get sparser, which must not move a group back. Only the group itself does that.
                if own
                    .get(&partition)
                    .is_none_or(|old| new.original < old.original || new.copy >= old.copy && new != *old)
                {
                    records.push(records::checkpoint(&topic.name, &group, &partition, &new));
                    own.insert(partition, new);
                }
            }
        }
        self.tell("offsets without a translation", &untranslated);
        Ok(records)
    }

    /// Moves the groups of the target forward. Their coordinator refuses that for a group with members.
    async fn commit(&self) -> Result<(), Fault> {
        let (groups, mut refused) = (Vec::from_iter(self.last.0.keys().cloned()), Vec::new());
        for (group, present) in self.target.list_offsets_of_groups(&groups).await? {
            let present = match present {
                Err(error) if error.code() == Some(ErrorCode::GroupIdNotFound) => Ok(CommittedOffsets::new()),
                present => present,
            };
            let committed = async {
                let wanted = ahead(self.last.0.get(&group).into_iter().flatten(), &present?);
                if wanted.is_empty() {
                    return Ok(());
                }
                self.target.alter_group_offsets(&group, &wanted).await?.into_values().collect()
            };
            let refusal = committed
                .await
                .err()
                .filter(|error: &client::ClientError| error.code() != Some(ErrorCode::UnknownMemberId));
            refused.extend(refusal.map(|error| format!("{group} ({error})")));
        }
        self.tell("offsets that the target rejects", &refused);
        Ok(())
    }

    fn tell(&self, subject: &str, cases: &[String]) {
        match cases {
            [] => self.notices.clear(subject),
            [only] => self.notices.warn(subject, only),
            [first, more @ ..] => {
                self.notices.warn(subject, format_args!("{first}, and {} more", more.len()))
            }
        }
    }
}

fn ahead<'a>(
    checkpoints: impl Iterator<Item = (&'a TopicPartition, &'a Checkpoint)>,
    present: &CommittedOffsets,
) -> BTreeMap<TopicPartition, OffsetToCommit> {
    let ahead =
        checkpoints.filter(|(partition, own)| present.get(partition).is_none_or(|it| it.offset.0 < own.copy));
    let offset = |own: &Checkpoint| OffsetToCommit {
        offset: Offset(own.copy),
        leader_epoch: None,
        metadata: own.metadata.clone(),
    };
    ahead.map(|(partition, own)| (partition.clone(), offset(own))).collect()
}

impl Source for Translator {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(async {
            let Options { interval: of_checkpoints, commit_interval, .. } = self.options;
            let mut turns = interval(
                of_checkpoints.into_iter().chain(commit_interval).min().expect("one of them is set"),
            );
            turns.set_missed_tick_behavior(MissedTickBehavior::Delay);
            loop {
                tokio::select! {
                    biased;
                    // The next task reads the topic as it is now.
                    _ = self.readers.join_next() => return Err(Fault::temporary(format!("{} can no longer be read", self.syncs.topic))),
                    _ = turns.tick() => {}
                }
                let mut records = self.translate().await?;
                records.retain(|_| of_checkpoints.is_some());
                // An empty batch, too, waits while the connector is paused.
                outlet.send(Batch { records, ..Batch::default() }).await;
                outlet.ready().await;
                if commit_interval.is_some() {
                    self.commit().await?;
                }
            }
        })
    }
}
