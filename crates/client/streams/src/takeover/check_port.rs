//! `check_port`: tries a topology on samples of the records that another application has written.

use std::collections::BTreeMap;
use std::fmt;

use client::ClientError;
use client::consumer::PartitionRecords;
use topology::runtime::examine;
use topology::{Finding, FindingKind, Topology};
use types::TopicName;

use super::Takeover;
use super::ranges::{RangeReader, Ranges};
use crate::application::Application;
use crate::error::StreamsError;
use crate::fetched::{Fetched, corrupt};

/// The length of a sample of a partition.
const SAMPLE_OFFSETS: i64 = 500;

/// The result of [`Application::check_port`]. `Display` gives a report for people.
#[derive(Clone, Debug)]
#[must_use = "print it, or look at its findings"]
#[non_exhaustive]
pub struct PortReport {
    /// At most one finding of each kind for each topic.
    pub findings: Vec<Finding>,
    /// The number of records that were examined, for each topic of the topology that exists.
    pub sampled: BTreeMap<TopicName, u64>,
}

impl Application {
    /// Checks whether this topology can continue the work of the application that has its id now, such as one in Java.
    /// It changes nothing, and that application may be running.
    ///
    /// It compares the stores with the changelogs that exist. It decodes the last 500 offsets of each partition of all topics
    /// of the topology, and the first 500 of changelogs. What the topology would write, it encodes and partitions again.
    /// It runs no operators, so it cannot tell whether they compute the same.
    ///
    /// ```no_run
    /// # use {streams::*, topology::*};
    /// # async fn check(topology: Topology) -> Result<(), BoxError> {
    /// let report = topology.connect("localhost:9092").check_port().await?;
    /// assert!(report.findings.is_empty(), "{report}");
    /// # Ok(()) }
    /// ```
    ///
    /// # Errors
    /// If a setting is refused, or the cluster fails. The user needs the right to read the output topics, too.
    #[io::boxed]
    pub async fn check_port(&self) -> Result<PortReport, StreamsError> {
        let takeover = Takeover::of(self).await?;
        let (topology, inventory) = (takeover.topology.describe(), &takeover.inventory);
        let mut report = PortReport { findings: inventory.findings(topology), sampled: BTreeMap::new() };
        let mut reader = RangeReader::new(&takeover.settings);
        for topic in inventory.topics.keys() {
            let Some(usage) = usage(&takeover.topology, topic) else { continue };
            let tally = sample(&takeover, &mut reader, topic, usage).await?;
            let is_input = takeover.topology.source_of(topic).is_some();
            if is_input && tally.records > 0 && !inventory.has_offsets(topic) {
                let detail = format!("the group {} has no offsets for this topic", takeover.group());
                report.findings.push(Finding::new(FindingKind::NoOffsets, topic, detail));
            }
            for (mut first, count) in tally.findings {
                first.detail = format!("in {count} of {} records, as {}", tally.records, first.detail);
                report.findings.push(first);
            }
            report.sampled.insert(topic.clone(), tally.records);
        }
        report.findings.sort_by_key(|finding| (finding.kind, finding.topic.clone()));
        Ok(report)
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Usage {
    Stream,
    /// A restore reads the whole topic, including the formats of its oldest records.
    State,
}

fn usage(topology: &Topology, topic: &TopicName) -> Option<Usage> {
    let parts = || topology.describe().subtopologies.iter();
    let changelogs = parts().flat_map(|part| &part.stores).flat_map(|store| &store.changelog);
    let globals = topology.describe().global_stores.iter().map(|store| &store.topic);
    if changelogs.map(|changelog| &changelog.name).chain(globals).any(|name| name == topic) {
        return Some(Usage::State);
    }
    let mut sinks = parts().flat_map(|part| &part.nodes).flat_map(|node| &node.sink_topic);
    (topology.source_of(topic).is_some() || sinks.any(|name| name == topic)).then_some(Usage::Stream)
}

async fn sample(
    takeover: &Takeover,
    reader: &mut RangeReader,
    topic: &TopicName,
    usage: Usage,
) -> Result<Tally, ClientError> {
    let partitions = takeover.partitions(topic);
    let (mut first, mut last, mut tally) = (Ranges::new(), Ranges::new(), Tally::default());
    for (partition, all) in reader.readable(&partitions).await? {
        let middle = all.end.plus(-SAMPLE_OFFSETS).max(all.start);
        if usage == Usage::State {
            first.insert(partition.clone(), all.start..middle.min(all.start.plus(SAMPLE_OFFSETS)));
        }
        last.insert(partition, middle..all.end);
    }
    for ranges in [first, last] {
        reader.begin(ranges)?;
        while let Some(records) = reader.next().await? {
            let (topology, count) = (takeover.topology.clone(), partitions.len() as i32);
            // A codec may block.
            tally = io::Blocking::Threads.run(move || tally.with(&topology, count, records)).await?;
        }
    }
    Ok(tally)
}

/// The results for one topic.
#[derive(Default)]
struct Tally {
    records: u64,
    /// The first finding of each kind, and the number of such records.
    findings: Vec<(Finding, u64)>,
}

impl Tally {
    fn with(
        mut self,
        topology: &Topology,
        partitions: i32,
        records: PartitionRecords,
    ) -> Result<Self, ClientError> {
        let (at, mut fetched) = (records.partition.clone(), Fetched::new(records));
        while let Some(item) = fetched.read()? {
            let (offset, record) = item.map_err(|records| corrupt(&at, &records))?;
            self.records += 1;
            let Some(mut finding) = examine(topology, &at, partitions, &record) else { continue };
            if let Some((_, count)) = self.findings.iter_mut().find(|(first, _)| first.kind == finding.kind) {
                *count += 1;
            } else {
                finding.detail =
                    format!("at partition {}, offset {offset}: {}", at.partition, finding.detail);
                self.findings.push((finding, 1));
            }
        }
        Ok(self)
    }
}

impl fmt::Display for PortReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.findings.iter().try_for_each(|finding| writeln!(f, "{finding}"))?;
        let (records, topics) = (self.sampled.values().sum::<u64>(), self.sampled.len());
        write!(f, "Findings: {}. Records examined: {records}. Topics: {topics}.", self.findings.len())?;
        let empty: Vec<_> = self.sampled.iter().filter(|(_, count)| **count == 0).map(|it| &**it.0).collect();
        if empty.is_empty() { Ok(()) } else { write!(f, "\nNo records to examine in: {}.", empty.join(", ")) }
    }
}
