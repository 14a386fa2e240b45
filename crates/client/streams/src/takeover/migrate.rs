//! `migrate`: prepares the group of a stopped application for another topology or protocol.

use std::fmt;

use client::ClientError;
use client::admin::StreamsGroupDetails;
use client::consumer::IsolationLevel;
use topology::Finding;
use types::{ErrorCode, TopicName};

use super::ranges::RangeReader;
use super::{Takeover, visit};
use crate::application::Application;
use crate::cluster;
use crate::error::StreamsError;
use crate::fetched::Fetched;

/// The options of [`Application::migrate`].
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Migration {
    is_dry_run: bool,
    undrained: Vec<TopicName>,
}

impl Migration {
    /// A migration that needs all repartition topics drained.
    pub fn new() -> Self {
        Self::default()
    }

    /// Checks and reports everything, and changes nothing.
    pub fn dry_run(self) -> Self {
        Self { is_dry_run: true, ..self }
    }

    /// Accepts unprocessed records in the repartition topic with this full name. The new topology processes them if it
    /// has that topic. Otherwise, nobody does.
    pub fn allow_undrained(mut self, topic: impl AsRef<str>) -> Self {
        self.undrained.push(topic.as_ref().into());
        self
    }
}

/// The result of [`Application::migrate`]. `Display` gives a report for people.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MigrationReport {
    /// Whether the group had a topology. A classic group has none, and needs no change.
    pub had_topology: bool,
    /// The number of partitions with committed offsets.
    pub offsets: usize,
    /// Stores that begin empty, changelogs that are no longer read, and topics that do not fit.
    pub findings: Vec<Finding>,
    group: String,
    is_dry_run: bool,
}

impl Application {
    /// Lets the group of a stopped application accept this topology, with either protocol. A streams group otherwise refuses all
    /// changes of topics, stores and subtopologies (KIP-1071). The next instance that starts gives the group its topology.
    ///
    /// The group loses only its topology, in one step. Offsets, their metadata and all topics stay. The call can be interrupted
    /// and repeated; after an interruption, the group can refuse it and all instances for `session.timeout.ms`.
    ///
    /// ```no_run
    /// # use {streams::*, topology::*};
    /// # async fn upgrade(topology: Topology) -> Result<(), BoxError> {
    /// let application = topology.connect("localhost:9092");
    /// println!("{}", application.migrate(Migration::new().dry_run()).await?);
    /// application.migrate(Migration::new()).await?;
    /// # Ok(()) }
    /// ```
    ///
    /// # Errors
    /// [`StreamsError::Migration`] if the group does not exist or has members, or a repartition topic has unprocessed records or
    /// an open transaction. Other errors if a setting is refused, or the cluster fails.
    #[io::boxed]
    pub async fn migrate(&self, migration: Migration) -> Result<MigrationReport, StreamsError> {
        let takeover = Takeover::of(self).await?;
        let (name, inventory) = (takeover.group(), &takeover.inventory);
        let Some(group) = inventory.group() else {
            return Err(StreamsError::Migration(format!(
                "there is no group {name}; a new application needs no migration"
            )));
        };
        let has_members =
            format!("the group {name} has members; stop all instances, and wait until it is Empty");
        if group.state != "Empty" {
            return Err(StreamsError::Migration(has_members));
        }
        let had_topology = group.group_type.eq_ignore_ascii_case("streams");
        let declared = if had_topology { declared_repartition_topics(&takeover).await? } else { None };
        let mut topics = declared.unwrap_or_else(|| inventory.repartition_topics());
        topics.retain(|topic| inventory.topics.contains_key(topic) && !migration.undrained.contains(topic));
        check_drained(&takeover, &topics).await?;
        if had_topology && !migration.is_dry_run {
            visit::as_classic_member(&takeover).await.map_err(|error| match error.code() {
                Some(ErrorCode::InconsistentGroupProtocol) => StreamsError::Migration(has_members),
                _ => error.into(),
            })?;
        }
        Ok(MigrationReport {
            had_topology,
            offsets: inventory.offsets.len(),
            findings: inventory.findings(takeover.topology.describe()),
            group: name.to_owned(),
            is_dry_run: migration.is_dry_run,
        })
    }
}

/// `None` if the coordinator does not describe the topology, as while a source topic is missing.
async fn declared_repartition_topics(takeover: &Takeover) -> Result<Option<Vec<TopicName>>, ClientError> {
    let groups = [takeover.group().to_owned()];
    let described = takeover.admin.describe_streams_groups(&groups, StreamsGroupDetails::default()).await?;
    let topology = described.into_values().next().transpose()?.and_then(|group| group.topology);
    let parts = topology.unwrap_or_default().subtopologies;
    let topics =
        parts.iter().flat_map(|part| &part.repartition_source_topics).map(|it| it.name.as_str().into());
    Ok((!parts.is_empty()).then(|| topics.collect()))
}

/// Offsets alone do not tell: markers and aborted records may follow the committed offset.
async fn check_drained(takeover: &Takeover, topics: &[TopicName]) -> Result<(), StreamsError> {
    if topics.is_empty() {
        return Ok(());
    }
    let ends = cluster::ends(&takeover.admin, topics, IsolationLevel::ReadUncommitted).await?;
    let mut reader = RangeReader::new(&takeover.settings);
    let mut ranges = reader.readable(&Vec::from_iter(ends.keys().cloned())).await?;
    for (partition, range) in &mut ranges {
        if range.end < ends[partition] {
            return Err(StreamsError::Migration(format!(
                "{partition} has an open transaction; retry after transaction.timeout.ms"
            )));
        }
        // A task begins at the start if its offset does not exist.
        let committed = takeover.inventory.offsets.get(partition).filter(|offset| **offset <= range.end);
        range.start = range.start.max(committed.copied().unwrap_or_default());
    }
    reader.begin(ranges)?;
    let mut undrained = Vec::new();
    while let Some(records) = reader.next().await? {
        let partition = records.partition.clone();
        if Fetched::new(records).read()?.is_some() {
            reader.end(&partition)?;
            undrained.push(partition.topic);
        }
    }
    if undrained.is_empty() {
        return Ok(());
    }
    undrained.sort();
    undrained.dedup();
    Err(StreamsError::Migration(format!(
        "unprocessed records are in {}; run the old topology until they are processed, as `run_to_end` does, or use \
         `Migration::allow_undrained`",
        undrained.join(", ")
    )))
}

impl fmt::Display for MigrationReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.findings.iter().try_for_each(|finding| writeln!(f, "{finding}"))?;
        let change = match (self.had_topology, self.is_dry_run) {
            (true, true) => "can be migrated; nothing was changed",
            (true, false) => "accepts another topology now",
            (false, _) => "already accepts any topology",
        };
        write!(f, "The group {} {change}. It keeps the offsets of {} partitions.", self.group, self.offsets)
    }
}
