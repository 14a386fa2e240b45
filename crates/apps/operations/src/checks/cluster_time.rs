//! A check of this machine's clock: it is compared with the clock of the cluster.

use std::time::Duration;

use client::ClientError;
use client::admin::{Admin, QuorumDescription};

use super::finding::{Finding, State};

/// The name of the check.
const CLUSTER: &str = "cluster-time";

/// Clocks that are synchronized by NTP differ by less.
pub const CLOCK_SLACK: Duration = Duration::from_secs(5);

/// Whether this machine has the same time as the active controller, which sends its time with the description of the quorum
/// (KIP-836). Also returns this description.
pub(super) async fn check(admin: &Admin) -> (Result<QuorumDescription, ClientError>, Finding) {
    let asked_ms = io::Clock::System.now_ms();
    let quorum = admin.describe_quorum().await;
    let finding = match &quorum {
        Ok(quorum) => against_cluster(quorum, asked_ms, io::Clock::System.now_ms()),
        Err(error) => {
            Finding::new(CLUSTER, State::Skipped, format!("the time of the cluster is not known: {error}"))
        }
    };
    (quorum, finding)
}

/// Compares the leader's time with this machine's times before and after the request.
fn against_cluster(quorum: &QuorumDescription, asked_ms: i64, answered_ms: i64) -> Finding {
    let leader = quorum.leader;
    let found = quorum.voters.iter().find(|voter| voter.node == leader).and_then(|voter| voter.last_fetch_ms);
    let Some(leader_ms) = found else {
        return Finding::new(CLUSTER, State::Skipped, format!("node {leader} did not send its time"));
    };
    let (behind_ms, ahead_ms) = (leader_ms - answered_ms, asked_ms - leader_ms);
    let (off_ms, word) = if behind_ms > ahead_ms { (behind_ms, "behind") } else { (ahead_ms, "ahead of") };
    if off_ms <= CLOCK_SLACK.as_millis() as i64 {
        return Finding::new(
            CLUSTER,
            State::Fine,
            format!("this machine and node {leader} have the same time"),
        );
    }
    let text = format!("the clock of this machine is {} s {word} the clock of node {leader}", off_ms / 1000);
    Finding::new(CLUSTER, State::Warning, text)
        .seen([format!("milliseconds since 1970: {answered_ms} here, {leader_ms} on node {leader}")])
        .help("timedatectl status on both machines; records that are sent from here have the time of this machine")
}

#[cfg(test)]
mod tests {
    use types::{LeaderEpoch, NodeId, Offset, Uuid};

    use client::admin::QuorumReplica;

    use super::*;

    #[test]
    fn a_clock_that_differs_from_the_clusters_is_reported() {
        let answered_at = |last_fetch_ms| {
            let leader = QuorumReplica {
                node: NodeId(1),
                directory_id: Uuid::ZERO,
                log_end: None,
                last_fetch_ms,
                last_caught_up_ms: None,
            };
            let quorum = QuorumDescription {
                leader: NodeId(1),
                leader_epoch: LeaderEpoch(3),
                high_watermark: Offset(90),
                voters: vec![leader],
                observers: Vec::new(),
            };
            against_cluster(&quorum, 1_000_000, 1_020_000)
        };
        // However long the answer took.
        for leader_ms in [995_000, 1_000_000, 1_010_000, 1_025_000] {
            assert_eq!(answered_at(Some(leader_ms)).state, State::Fine, "{leader_ms}");
        }
        assert_eq!(answered_at(None).state, State::Skipped);
        let text = |leader_ms| answered_at(Some(leader_ms)).text;
        assert_eq!(text(900_000), "the clock of this machine is 100 s ahead of the clock of node 1");
        assert_eq!(text(1_080_000), "the clock of this machine is 60 s behind the clock of node 1");
        assert!(answered_at(Some(1_080_000)).help.is_some());
    }
}
