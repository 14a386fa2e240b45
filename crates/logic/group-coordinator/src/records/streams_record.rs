//! Records of streams groups (KIP-1071).
//!
//! Keys and values are decoded completely, but not stored: a log that Kafka refuses to load is refused.

use std::collections::BTreeSet;

use coordinator::{CoordinatorRecord, MalformedRecord};
use protocol::Message;
use protocol::records::streams_group_current_member_assignment_value::StreamsGroupCurrentMemberAssignmentValue;
use protocol::records::streams_group_member_metadata_value::StreamsGroupMemberMetadataValue;
use protocol::records::streams_group_metadata_value::StreamsGroupMetadataValue;
use protocol::records::streams_group_target_assignment_member_value::StreamsGroupTargetAssignmentMemberValue;
use protocol::records::streams_group_target_assignment_metadata_value::StreamsGroupTargetAssignmentMetadataValue;
use protocol::records::streams_group_topology_value::StreamsGroupTopologyValue;

use super::versioned;

/// Checks that Kafka could load a record; records of other types are ignored.
///
/// # Errors
/// If the key or the value is truncated, the value has an unknown version or an invalid null, or contains a key of a
/// map twice.
pub(crate) fn check_streams(record: &CoordinatorRecord) -> Result<(), MalformedRecord> {
    let number = record.key.first_chunk().map_or(-1, |number| i16::from_be_bytes(*number));
    match number {
        17 => check::<StreamsGroupMetadataValue>(1, record, |value| {
            each_once(value.last_assignment_configs.as_deref().unwrap_or_default(), |config| &*config.key)
        }),
        19 => check::<StreamsGroupMemberMetadataValue>(2, record, |value| {
            each_once(&value.client_tags, |tag| &*tag.key)
        }),
        20 => check::<StreamsGroupTargetAssignmentMetadataValue>(1, record, any),
        21 => check::<StreamsGroupTargetAssignmentMemberValue>(2, record, |value| {
            let lists = [&value.active_tasks, &value.standby_tasks, &value.warmup_tasks];
            lists.into_iter().all(|tasks| each_once(tasks, |task| &*task.subtopology_id))
        }),
        22 => check::<StreamsGroupCurrentMemberAssignmentValue>(2, record, any),
        23 => check::<StreamsGroupTopologyValue>(1, record, |value| {
            each_once(&value.subtopologies, |subtopology| &*subtopology.subtopology_id)
        }),
        _ => Ok(()),
    }
}

/// The key has so many strings: the group, then the member or the regular expression. A decoded value has to pass
/// `check` as well.
fn check<V: Message>(
    key_strings: usize,
    record: &CoordinatorRecord,
    fits: impl Fn(&V) -> bool,
) -> Result<(), MalformedRecord> {
    versioned("record key", &record.key, |reader, _type| {
        (0..key_strings).try_for_each(|_| reader.string(false).map(drop))
    })?;
    let Some(value) = &record.value else { return Ok(()) };
    let value = versioned(V::NAME, value, |reader, version| V::decode(reader, version))?;
    match fits(&value) {
        true => Ok(()),
        false => Err(MalformedRecord { kind: V::NAME, reason: "it names something twice".to_owned() }),
    }
}

/// Accepts any value.
fn any<V>(_value: &V) -> bool {
    true
}

fn each_once<'a, T, K: Ord>(items: &'a [T], key: impl Fn(&'a T) -> K) -> bool {
    let mut seen = BTreeSet::new();
    items.iter().all(|item| seen.insert(key(item)))
}
