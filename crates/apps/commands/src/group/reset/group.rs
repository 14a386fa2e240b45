//! The reset of one group: its new offsets, and their commit.

use std::collections::{BTreeMap, BTreeSet};

use client::ClientError;
use client::admin::{Admin, OffsetSpec};
use client::consumer::IsolationLevel;
use operations::any_group::Group;
use operations::{holders, missing, rights};
use terminal::failure::{Failure, FailureClass};
use terminal::output::Value;
use types::{ErrorCode, Offset, TopicPartition};

use super::target::{Known, Target};
use super::{ResetArguments, scope};

/// The options that apply to every group.
pub(super) struct Reset<'a> {
    pub(super) arguments: &'a ResetArguments,
    pub(super) target: &'a Target,
    pub(super) admin: &'a Admin,
    /// The partitions of `--topic`.
    pub(super) named: Vec<TopicPartition>,
}

/// The results for all groups.
#[derive(Default)]
pub(super) struct Outcome {
    pub(super) moves: Vec<Move>,
    /// Groups with members: they have a plan, but cannot be reset.
    pub(super) active: Vec<String>,
    /// The errors that missing rights would cause if the plan were executed.
    pub(super) denials: Vec<Failure>,
    pub(super) failures: Vec<Failure>,
}

/// The offsets of a group in one partition.
pub(super) struct Move {
    pub(super) group: String,
    pub(super) partition: TopicPartition,
    known: Known,
    /// `None`: the offset does not change.
    pub(super) new: Option<i64>,
    is_done: bool,
}

impl Reset<'_> {
    /// Computes the new offsets of a group, and commits them with `--execute`.
    ///
    /// # Errors
    /// If there is no plan, or the group has members and the plan should be executed.
    pub(super) async fn move_group(&self, group: &str, outcome: &mut Outcome) -> Result<(), Failure> {
        let mut found = Group::find(self.admin, group).await?;
        if self.arguments.new && found.description.is_some() {
            let text = format!("the group {group} already exists, and its offsets were not changed");
            return Err(Failure::new(FailureClass::Refused, "group-exists", text));
        }
        if self.arguments.share {
            found.create_as_share_group();
        }
        let is_active = found.description.as_ref().is_some_and(|group| !group.members.is_empty());
        if self.arguments.execute && is_active {
            // The coordinator would refuse each partition, because the request has no member id.
            let subject = format!("group {group}");
            let refused = ClientError::topic(subject, ErrorCode::NonEmptyGroup, None);
            return Err(refused.into());
        }
        let committed = found.offsets().await?;
        let partitions = self.partitions(group, found.description.is_some(), &committed).await?;
        let (known, failures) = self.known(&partitions, &committed).await?;
        let may_commit = self.arguments.execute && failures.is_empty();
        outcome.failures.extend(failures);
        let plan: BTreeMap<TopicPartition, i64> = known
            .iter()
            .filter_map(|(partition, known)| {
                Some((partition.clone(), self.target.offset(group, partition, *known)?))
            })
            .collect();
        let mut done = BTreeSet::new();
        if may_commit && !plan.is_empty() {
            let offsets = plan.iter().map(|(partition, offset)| (partition.clone(), Offset(*offset)));
            let altered = found.alter_offsets(offsets.collect()).await?;
            let altered = missing::done(self.admin, altered, &mut outcome.failures).await;
            done = altered.into_iter().map(|(partition, ())| partition).collect();
        }
        if !self.arguments.execute && !plan.is_empty() {
            let of_group = rights::on_group(self.admin, group, rights::READ).await.err();
            let topics = holders::topic_names(&Vec::from_iter(plan.keys().cloned()));
            let of_topics = rights::denied_topics(self.admin, &topics, rights::READ).await;
            outcome.denials.extend(
                of_group.into_iter().chain(of_topics.into_iter().map(|(_, error)| error)).map(Failure::from),
            );
        }
        outcome.active.extend((is_active && !plan.is_empty()).then(|| group.to_owned()));
        outcome.moves.extend(known.into_iter().map(|(partition, known)| Move {
            group: group.to_owned(),
            new: plan.get(&partition).copied(),
            is_done: done.contains(&partition),
            partition,
            known,
        }));
        Ok(())
    }

    /// The partitions of a group that are reset.
    async fn partitions(
        &self,
        group: &str,
        exists: bool,
        committed: &BTreeMap<TopicPartition, Option<Offset>>,
    ) -> Result<Vec<TopicPartition>, Failure> {
        if let Target::Listed(plan) = self.target {
            let offsets = plan.get(group).ok_or_else(|| {
                Failure::usage("reset-file", format!("the file has no offsets for the group {group}"))
            })?;
            return Ok(offsets.keys().cloned().collect());
        }
        if !self.named.is_empty() {
            return Ok(self.named.clone());
        }
        // With `--all-groups`, groups without committed offsets have nothing to reset.
        if !committed.is_empty() || self.arguments.all_groups {
            let committed = committed.keys().cloned().collect();
            return match self.target {
                // This target would move the other partitions to their ends, and skip their records.
                Target::Current => Ok(committed),
                _ => scope::whole_topics(committed, self.admin).await,
            };
        }
        if self.arguments.new {
            return Err(Failure::usage("no-offsets", "a new group needs topics: name them with --topic"));
        }
        if exists {
            let text =
                format!("the group {group} has no committed offsets: name the topics to reset with --topic");
            return Err(Failure::usage("no-offsets", text));
        }
        let missing = missing::group(self.admin, group).await;
        Err(missing.about("it has no committed offsets, so the topics must be named with --topic"))
    }

    /// The offsets of each partition's log.
    async fn known(
        &self,
        partitions: &[TopicPartition],
        committed: &BTreeMap<TopicPartition, Option<Offset>>,
    ) -> Result<(BTreeMap<TopicPartition, Known>, Vec<Failure>), Failure> {
        let mut failures = Vec::new();
        let mut offsets = async |partitions: Vec<TopicPartition>, query| {
            let queries = partitions.into_iter().map(|partition| (partition, query)).collect();
            let listed = self.admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await?;
            let found = missing::done(self.admin, listed, &mut failures).await.into_iter();
            Ok::<BTreeMap<_, _>, Failure>(
                found.map(|(partition, it)| (partition, it.offset.map(|offset| offset.0))).collect(),
            )
        };
        // A partition that fails once is not asked again, and has no plan.
        let earliest = offsets(partitions.to_vec(), OffsetSpec::Earliest).await?;
        let latest = offsets(earliest.keys().cloned().collect(), OffsetSpec::Latest).await?;
        let at_time = match self.target {
            Target::Time(ms) => offsets(latest.keys().cloned().collect(), OffsetSpec::Timestamp(*ms)).await?,
            _ => latest.keys().map(|partition| (partition.clone(), None)).collect(),
        };
        let known = at_time.into_iter().map(|(partition, at_time)| {
            let earliest = earliest[&partition].unwrap_or(0);
            let known = Known {
                committed: committed.get(&partition).copied().flatten().map(|offset| offset.0),
                earliest,
                latest: latest[&partition].unwrap_or(earliest),
                at_time,
            };
            (partition, known)
        });
        Ok((known.collect(), failures))
    }
}

impl Move {
    pub(super) fn item(&self) -> Value {
        let outcome = match (self.new, self.is_done) {
            (None, _) => "not changed",
            (Some(_), true) => "reset",
            (Some(_), false) => "would be reset",
        };
        Value::object([
            ("name", self.partition.to_string().into()),
            ("group", self.group.as_str().into()),
            ("topic", self.partition.topic.as_ref().into()),
            ("partition", self.partition.partition.0.into()),
            ("committed", self.known.committed.into()),
            ("new", self.new.into()),
            ("earliest", self.known.earliest.into()),
            ("end", self.known.latest.into()),
            ("outcome", outcome.into()),
        ])
    }
}
