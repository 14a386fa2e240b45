//! Members that are no consumers, in a group of a real node.

use std::time::Duration;

use bytes::Bytes;
use embedded::Milena;
use milena_client::ErrorCode;
use milena_client::group::{Member, MemberConfig, Membership, Protocol};

/// Tells every member the smallest of their names.
struct Election(&'static str);

impl Protocol for Election {
    fn metadata(&mut self) -> Vec<(String, Bytes)> {
        assert!(!self.0.is_empty(), "a member has a name");
        vec![("v0".to_owned(), self.0.into())]
    }

    fn assign(&mut self, protocol: &str, members: Vec<(String, Bytes)>) -> Vec<(String, Bytes)> {
        assert_eq!(protocol, "v0");
        let smallest = members.iter().map(|(_, name)| name.clone()).min().expect("a member");
        members.into_iter().map(|(id, _)| (id, smallest.clone())).collect()
    }
}

fn join(node: &Milena, protocol_type: &'static str, name: &'static str) -> Member {
    let config = MemberConfig {
        heartbeat_interval: Duration::from_millis(20),
        session_timeout: Duration::from_secs(600),
        ..MemberConfig::new("nodes", protocol_type)
    };
    Member::join(&node.client(name), config, Box::new(Election(name)))
}

async fn until(member: &Member, holds: impl Fn(&Membership) -> bool) -> Membership {
    member.membership().wait_for(holds).await.expect("the member lives").clone()
}

async fn elected(member: &Member, name: &str) -> Membership {
    until(member, |it| matches!(it, Membership::Assigned { assignment, .. } if assignment == name)).await
}

#[tokio::test]
async fn members_get_new_assignments_when_one_joins_rejoins_or_leaves() {
    let node = Milena::builder().start().unwrap();
    let bob = join(&node, "sr", "bob");
    let first = elected(&bob, "bob").await;
    bob.rejoin();
    until(&bob, |it| matches!(it, Membership::Assigned { .. }) && *it != first).await;
    let ann = join(&node, "sr", "ann");
    tokio::join!(elected(&ann, "ann"), elected(&bob, "ann"));
    ann.leave().await;
    elected(&bob, "bob").await;

    let code = Some(ErrorCode::InconsistentGroupProtocol);
    until(
        &join(&node, "connect", "eve"),
        |it| matches!(it, Membership::Failing(error) if error.code() == code),
    )
    .await;
    until(&join(&node, "sr", ""), |it| *it == Membership::Ended).await;
}

#[tokio::test]
async fn an_assignment_is_withdrawn_when_no_coordinator_confirms_it() {
    let node = Milena::builder().start().unwrap();
    let ann = join(&node, "sr", "ann");
    elected(&ann, "ann").await;
    node.stop().await.unwrap();
    tokio::time::pause();
    until(&ann, |it| *it == Membership::Joining).await;
}
