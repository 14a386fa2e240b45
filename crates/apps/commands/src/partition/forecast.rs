//! What the controller will do with an election. ElectLeaders has no validation mode, so its rules are applied to the metadata here.

use client::ClientError;
use client::admin::{Admin, ElectionType, Outcomes};
use operations::caller::Caller;
use operations::first_few::some_of;
use operations::holders::{self, Held};
use types::{ErrorCode, NodeId, TopicPartition};

/// Returns the expected outcome for each partition, and warns of the elections that give up records.
pub(super) async fn elections(
    admin: &Admin,
    caller: &Caller<'_>,
    election: ElectionType,
    partitions: &[TopicPartition],
) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
    let holdings = holders::around(admin, partitions).await?;
    let (mut outcomes, mut lossy, mut leaders) = (Outcomes::new(), Vec::new(), Vec::new());
    for (name, held) in partitions.iter().filter_map(|name| holdings.get_key_value(name)) {
        let leader = new_leader(held, election);
        if let Some(leader) = leader.ok().filter(|leader| !held.holders.contains(leader)) {
            let former =
                held.holders.first().map(|node| format!(" instead of node {node}")).unwrap_or_default();
            leaders.push(format!("{name} by node {leader}{former}"));
            lossy.push(name.clone());
        }
        let refusal = |code| ClientError::topic(name.to_string(), code, None);
        outcomes.insert(name.clone(), leader.map(drop).map_err(refusal));
    }
    if !lossy.is_empty() {
        let size = holders::size_in_words(admin, &holdings, &lossy).await;
        caller.warn(format!(
            "these partitions will be led by replicas that are not in sync: {}\nRecords missing from these replicas are lost, \
             even if the former leader returns. In the worst case, that is all: {size}",
            some_of(leaders)
        ));
    }
    Ok(outcomes)
}

/// The replica that the election makes the leader, or the error of the controller.
fn new_leader(held: &Held, election: ElectionType) -> Result<NodeId, ErrorCode> {
    let partition = &held.partition;
    let is_online = |node: &NodeId| !partition.offline_replicas.contains(node);
    let preferred = partition.replicas.first().copied();
    match election {
        ElectionType::Preferred if partition.leader == preferred => Err(ErrorCode::ElectionNotNeeded),
        ElectionType::Preferred => preferred
            .filter(|node| is_online(node) && partition.in_sync_replicas.contains(node))
            .ok_or(ErrorCode::PreferredLeaderNotAvailable),
        ElectionType::Unclean if partition.leader.is_some() => Err(ErrorCode::ElectionNotNeeded),
        ElectionType::Unclean => {
            let mut candidates = held.holders.iter().chain(&partition.replicas).copied();
            candidates.find(is_online).ok_or(ErrorCode::EligibleLeadersNotAvailable)
        }
    }
}

#[cfg(test)]
mod tests {
    use operations::replicas::fixture;

    use super::*;

    #[test]
    fn a_forecast_has_the_refusals_of_the_controller() {
        use ErrorCode::{ElectionNotNeeded, EligibleLeadersNotAvailable, PreferredLeaderNotAvailable};
        let leaders = |leader, in_sync: &[i32], offline: &[i32]| {
            let mut partition = fixture::topic(1, &[(leader, &[1, 2], in_sync)]).topic.partitions.remove(0);
            partition.offline_replicas = offline.iter().copied().map(NodeId).collect();
            let held = Held::new(partition, Vec::new());
            [ElectionType::Preferred, ElectionType::Unclean].map(|election| new_leader(&held, election))
        };
        assert_eq!(leaders(Some(1), &[1, 2], &[]), [Err(ElectionNotNeeded); 2]);
        assert_eq!(leaders(Some(2), &[1, 2], &[]), [Ok(NodeId(1)), Err(ElectionNotNeeded)]);
        assert_eq!(leaders(Some(2), &[2], &[]), [Err(PreferredLeaderNotAvailable), Err(ElectionNotNeeded)]);
        assert_eq!(leaders(None, &[1], &[1]), [Err(PreferredLeaderNotAvailable), Ok(NodeId(2))]);
        assert_eq!(
            leaders(None, &[], &[1, 2]),
            [Err(PreferredLeaderNotAvailable), Err(EligibleLeadersNotAvailable)]
        );
    }
}
