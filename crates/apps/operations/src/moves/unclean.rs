//! Moves that cannot be cancelled cleanly, because none of the partition's former replicas is in sync. The controller refuses such a
//! cancellation, unless the topic allows unclean elections: then the new replicas are deleted, with the records that only they have.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::{Admin, Outcomes, Reassignment};
use types::{ErrorCode, TopicPartition};

use crate::caller::Caller;
use crate::first_few::some_of;
use crate::holders;

const UNCLEAN: &str = "unclean.leader.election.enable";

/// Warns if records may be lost when the moves of the `cancelled` partitions are cancelled. Returns the errors for the cancellations that
/// the controller will refuse.
pub async fn check_cancellations(
    admin: &Admin,
    caller: &Caller<'_>,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
    mut cancelled: Vec<TopicPartition>,
) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
    let holdings = holders::around(admin, &cancelled).await?;
    cancelled.retain(|name| {
        let (Some(held), Some(moving)) = (holdings.get(name), under_way.get(name)) else { return false };
        held.partition.in_sync_replicas.iter().all(|node| moving.adding.contains(node))
    });
    let (mut refusals, mut lossy) = (Outcomes::new(), Vec::new());
    if cancelled.is_empty() {
        return Ok(refusals);
    }
    let settings = admin.topic_config_values(&holders::topic_names(&cancelled), UNCLEAN).await?;
    for name in cancelled {
        if settings.get(&*name.topic).is_some_and(|value| value == "false") {
            let message = Some(format!("none of its former replicas is in sync, and {UNCLEAN} is false"));
            let (subject, code) = (name.to_string(), ErrorCode::InvalidReplicaAssignment);
            refusals.insert(name, Err(ClientError::topic(subject, code, message)));
        } else {
            lossy.push(name);
        }
    }
    if !lossy.is_empty() {
        let size = holders::size_in_words(admin, &holdings, &lossy).await;
        caller.warn(format!(
            "these partitions go back to replicas that are not in sync ({UNCLEAN}): {}\nRecords missing from these replicas \
             are lost. In the worst case, that is all: {size}",
            some_of(lossy)
        ));
    }
    Ok(refusals)
}
