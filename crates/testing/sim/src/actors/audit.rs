//! The audit after a start: all earlier promises must be kept.

use std::collections::BTreeMap;
use std::rc::Rc;

use io::Entropy;
use protocol::messages::fetch_request::FetchRequest;
use protocol::messages::metadata_request::MetadataRequest;
use protocol::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
use types::Uuid;

use super::reading::{fetch_request, log_start, records_from};
use crate::history::{DiskState, TopicState};
use crate::invariants::{self, Reading, Violation};
use crate::simulation::Simulation;
use crate::transactions::TOPICS;
use crate::wire::{Connection, Lost};

/// The first version of Metadata with topic ids, in which null means all topics.
const METADATA_TELLS_IDS: i16 = 12;

/// Checks the node against the history. No other client is connected yet. `false`: not everything could be checked, for
/// which only a failing disk is an excuse.
pub(crate) async fn audit(simulation: &Rc<Simulation>) -> bool {
    let mut connection =
        Connection::reliable(simulation, "audit", Entropy::from_seed(simulation.entropy.next_u64()));
    audit_all(simulation, &mut connection).await == Ok(())
}

async fn audit_all(simulation: &Rc<Simulation>, connection: &mut Connection) -> Result<(), Lost> {
    let request = MetadataRequest { topics: None, ..Default::default() };
    let response = connection.call(&request, METADATA_TELLS_IDS).await?;
    let is_served = |topic: &MetadataResponseTopic| {
        let is_led = |partition: &MetadataResponsePartition| partition.error_code == 0;
        topic.error_code == 0 && topic.partitions.iter().all(is_led)
    };
    if simulation.is_disk_at_fault() && !response.topics.iter().all(is_served) {
        return Err(Lost);
    }
    simulation.check(audit_topics(simulation, &response.topics));
    let present = simulation.history.borrow().present();
    for (id, name, partitions) in present {
        for index in 0..partitions as i32 {
            let reading = read(simulation, connection, id, &name, index).await?;
            let Some(reading) = reading else {
                if simulation.is_disk_at_fault() {
                    return Err(Lost);
                }
                continue;
            };
            let line = format!("{name}-{index} is {}..{}", reading.log_start, reading.high_watermark);
            simulation.trace.line("audit", &line);
            simulation.counts.borrow_mut().records_read += reading.records.len() as u64;
            let disk = if simulation.is_disk_at_fault() { DiskState::Fails } else { DiskState::Works };
            let result = simulation.history.borrow_mut().audited(id, index, &reading, disk);
            simulation.check(result);
        }
    }
    Ok(())
}

/// Checks that created topics exist, with their ids and partitions, and deleted ones do not.
fn audit_topics(simulation: &Simulation, found: &[MetadataResponseTopic]) -> Result<(), Violation> {
    let mut history = simulation.history.borrow_mut();
    let found: BTreeMap<Uuid, &MetadataResponseTopic> =
        found.iter().map(|topic| (topic.topic_id, topic)).collect();
    for (id, topic) in &found {
        let name = topic.name.clone().unwrap_or_default();
        if topic.error_code != 0 {
            return Err(Violation::new("topics_are_served", format!("{name}: error {}", topic.error_code)));
        }
        if topic.is_internal {
            history.groups.has_offsets_topic |= name == "__consumer_offsets";
            continue;
        }
        if TOPICS.contains(&&*name) {
            continue;
        }
        let partitions = topic.partitions.len();
        if !history.topics.contains_key(id) {
            let Some((kind, asked)) = history.uncertain_names.get(&name).copied() else {
                return Err(Violation::new("topics_were_asked_for", format!("{name} was not")));
            };
            history.created(*id, &name, kind, asked);
        }
        let known = history.topics.get_mut(id).expect("it is there, or was entered just now");
        if known.fate == TopicState::Deleted {
            return Err(Violation::new("deleted_topics_stay_deleted", format!("{name} ({id}) is back")));
        }
        if known.name != name || !(known.partitions.len()..=known.partitions_asked).contains(&partitions) {
            let detail = format!(
                "{name} ({id}) has {partitions} partitions; {} had {} to {}",
                known.name,
                known.partitions.len(),
                known.partitions_asked
            );
            return Err(Violation::new("topics_survive", detail));
        }
        known.fate = TopicState::Present;
        known.grow(partitions);
        for partition in &topic.partitions {
            let place = format!("{name}-{}", partition.partition_index);
            if partition.error_code != 0 || partition.leader_id != 1 {
                let detail = format!("{place}: error {}", partition.error_code);
                return Err(Violation::new("topics_are_served", detail));
            }
            let entry = &mut known.partitions[partition.partition_index as usize];
            let (before, now) = (entry.leader_epoch, partition.leader_epoch);
            invariants::never_falls("leader_epochs_never_fall", &place, before.into(), now.into())?;
            entry.leader_epoch = now;
        }
    }
    for (id, topic) in &mut history.topics {
        match topic.fate {
            TopicState::Present if !found.contains_key(id) => {
                return Err(Violation::new("topics_survive", format!("{} ({id}) is gone", topic.name)));
            }
            // The process that should have deleted it is dead.
            TopicState::Uncertain => topic.fate = TopicState::Deleted,
            _ => {}
        }
    }
    history.uncertain_names.clear();
    Ok(())
}

/// The whole of a partition; `None` when it cannot be read, which is a violation unless the disk is the cause.
async fn read(
    simulation: &Simulation,
    connection: &mut Connection,
    id: Uuid,
    name: &str,
    index: i32,
) -> Result<Option<Reading>, Lost> {
    let place = format!("{name}-{index}");
    let mut reading = Reading { log_start: 0, high_watermark: 0, records: Vec::new() };
    let Some(mut position) = log_start(connection, name, index).await? else {
        not_served(simulation, format!("{place}: no log start"));
        return Ok(None);
    };
    // Each response makes progress or is the last: so many would be too many.
    for _ in 0..10_000 {
        let version = connection.version_from(&FetchRequest::default(), 5);
        let request = fetch_request(id, name, &[(index, position)], 1 << 20);
        let response = connection.call(&request, version).await?;
        let data = response.responses.first().and_then(|topic| topic.partitions.first());
        let Some(data) = data else {
            not_served(simulation, format!("{place}: error {}", response.error_code));
            return Ok(None);
        };
        if data.error_code != 0 {
            not_served(simulation, format!("{place}: error {}", data.error_code));
            return Ok(None);
        }
        (reading.log_start, reading.high_watermark) = (data.log_start_offset, data.high_watermark);
        match records_from(&place, data, position) {
            Ok(read) if read.next == position => {
                if position < data.high_watermark {
                    let detail =
                        format!("{place}: nothing from {position} on, ends at {}", data.high_watermark);
                    simulation.fail(Violation::new("readers_go_on", detail));
                }
                break;
            }
            Ok(read) => {
                position = read.next;
                reading.records.extend(read.records);
            }
            Err(violation) => {
                simulation.fail(violation);
                return Ok(None);
            }
        }
    }
    // Records that were read before the log's start moved.
    let log_start = reading.log_start;
    reading.records.retain(|record| record.offset >= log_start);
    Ok(Some(reading))
}

fn not_served(simulation: &Simulation, detail: String) {
    if !simulation.is_disk_at_fault() {
        simulation.fail(Violation::new("topics_are_served", detail));
    }
}
