//! Topics: creation, deletion, additional partitions.

pub mod create;
pub mod create_partitions;
pub mod delete;
pub mod name_rules;
pub mod partition_budget;
mod storage_modes;
mod tiered;
mod validated;

use std::collections::BTreeMap;

/// Maximum number of partitions that one request may create.
pub const PARTITIONS_PER_REQUEST_MAX: u64 = 10_000;

/// How often each item occurs.
fn counts<'a, T: Ord + 'a>(items: impl Iterator<Item = &'a T>) -> BTreeMap<&'a T, usize> {
    let mut counts = BTreeMap::new();
    for item in items {
        *counts.entry(item).or_default() += 1;
    }
    counts
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use types::ErrorCode;

    use super::create::NewTopic;
    use super::create_partitions::PartitionsToAdd;
    use super::delete::{DeleteAccess, TopicToDelete};
    use crate::ControllerError;
    use crate::fixture::{Cluster, code_of, new_topic};

    /// A client that may create and delete at most three partitions at once, and what it was charged.
    fn at_most_three(charged: &mut Vec<usize>) -> impl FnMut(usize) -> Result<(), ControllerError> {
        |partitions| {
            charged.push(partitions);
            let wait = Duration::from_secs(1);
            if partitions > 3 { Err(ControllerError::QuotaExceeded { wait }) } else { Ok(()) }
        }
    }

    #[test]
    fn a_client_pays_for_each_partition_and_is_refused_topic_by_topic() {
        let mut cluster = Cluster::of(1);
        let mut charged = Vec::new();
        let with = |name: &str, partitions| NewTopic { partitions, ..new_topic(name) };
        let wanted = [with("a", 2), with("b", 4), with("c", 3), with("c.", 0)];
        let decided = cluster.controller.decide_create_topics(
            &wanted,
            false,
            &mut at_most_three(&mut charged),
            &mut cluster.random(),
        );
        let decided = decided.expect("they are not too many");
        cluster.append(&decided.records);
        let codes: Vec<_> = decided.response.into_iter().map(|it| code_of(it.result)).collect();
        let (fine, exceeded) = (ErrorCode::None, ErrorCode::ThrottlingQuotaExceeded);
        assert_eq!(codes, [fine, exceeded, fine, ErrorCode::InvalidPartitions]);

        let more = [("a", 6), ("c", 4)].map(|(topic, count)| PartitionsToAdd {
            topic: topic.to_owned(),
            count,
            assignments: None,
        });
        let decided = cluster.controller.decide_create_partitions(
            &more,
            false,
            &mut at_most_three(&mut charged),
            &mut cluster.random(),
        );
        cluster.append(&decided.records);
        let codes: Vec<_> = decided.response.into_iter().map(|(_, result)| code_of(result)).collect();
        assert_eq!(codes, [exceeded, fine]);

        let named = |name: &str| TopicToDelete { name: Some(name.to_owned()), id: types::Uuid::ZERO };
        let decided = cluster.controller.decide_delete_topics(
            &[named("a"), named("c")],
            &|_| DeleteAccess::Delete,
            &mut at_most_three(&mut charged),
        );
        let decided = decided.expect("deletion is enabled");
        let mut outcomes: Vec<_> =
            decided.response.into_iter().map(|it| (it.name, code_of(it.result))).collect();
        outcomes.sort_by(|one, other| one.0.cmp(&other.0));
        assert_eq!(outcomes, [(Some("a".into()), fine), (Some("c".into()), exceeded)]);
        charged[5..].sort_unstable();
        assert_eq!(charged, [2, 4, 3, 4, 1, 2, 4]);
    }
}
