//! The membership in the group of a registry's nodes, and the role that follows from it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use client::NetworkClient;
use client::group::{Member, Membership, Protocol};
use io::BoxFuture;
use registry::leader::{Assignment, Election, Identity, PROTOCOL_NAME};
use registry::{ToJson, parse_json};
use tokio::sync::watch;

use crate::settings::Settings;

const SAME_URL: &str =
    "two nodes have the same URL; give each a listener and a host.name that the others reach";

/// What a node does with writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// The result of an election is not known yet.
    Electing,
    /// An operator has to act, for this reason.
    Leaderless(String),
    Leader {
        generation: i32,
        member_id: String,
    },
    /// The leader has this URL.
    Follower(String),
}

impl Role {
    /// The URL of the leader, for a node with the URL `own`.
    pub(crate) fn leader<'a>(&'a self, own: &'a str) -> Option<&'a str> {
        match self {
            Self::Leader { .. } => Some(own),
            Self::Follower(url) => Some(url),
            Self::Electing | Self::Leaderless(_) => None,
        }
    }

    fn assigned(own_url: &str, generation: i32, member_id: String, assignment: &[u8]) -> Self {
        match parse_json(assignment).and_then(|json| Assignment::from_json(&json)) {
            Err(error) => Self::Leaderless(format!("the result of the election cannot be read: {error}")),
            Ok(Assignment { duplicate_urls: true, .. }) => Self::Leaderless(SAME_URL.to_owned()),
            Ok(Assignment { leader: None, .. }) => {
                Self::Leaderless("every node has leader.eligibility=false".to_owned())
            }
            Ok(Assignment { leader: Some((id, _)), .. }) if id == member_id => {
                Self::Leader { generation, member_id }
            }
            // The leader listens on the loopback interface of another machine.
            Ok(Assignment { leader: Some((_, node)), .. }) if node.url() == own_url => {
                Self::Leaderless(SAME_URL.to_owned())
            }
            Ok(Assignment { leader: Some((_, node)), .. }) => Self::Follower(node.url()),
        }
    }
}

/// Joins the group. The future publishes each role, and returns if the member has ended.
pub(super) fn join<'a>(
    client: &NetworkClient,
    settings: &Settings,
    identity: Identity,
    published: &'a watch::Sender<Role>,
) -> (Member, BoxFuture<'a, ()>) {
    let (url, has_led) = (identity.url(), Arc::new(AtomicBool::new(false)));
    let unique = connection::secret().unwrap_or_default();
    let candidate = Candidate { identity, unique, election: settings.election, has_led: has_led.clone() };
    let member = Member::join(client, settings.group.clone(), Box::new(candidate));
    let mut memberships = member.membership();
    let roles = async move {
        let mut logged = Role::Electing;
        while memberships.changed().await.is_ok() {
            let role = match memberships.borrow_and_update().clone() {
                Membership::Failing(error) if !error.is_retriable() => Role::Leaderless(error.to_string()),
                Membership::Joining | Membership::Failing(_) => Role::Electing,
                Membership::Assigned { generation, member_id, assignment } => {
                    Role::assigned(&url, generation, member_id, &assignment)
                }
                Membership::Ended => return,
            };
            if role != Role::Electing && role != logged {
                has_led.store(matches!(role, Role::Leader { .. }), Ordering::Relaxed);
                match &role {
                    Role::Leaderless(reason) => {
                        tracing::error!(code = "registry-no-leader", reason, "the registry accepts no writes")
                    }
                    _ => tracing::info!(leader = role.leader(&url), "the registry has a leader"),
                }
                logged = role.clone();
            }
            published.send_if_modified(|old| std::mem::replace(old, role) != *old);
        }
    };
    (member, Box::pin(roles))
}

pub(super) async fn leave(member: Option<Member>) {
    if let Some(member) = member {
        member.leave().await;
    }
}

/// This node in an election.
struct Candidate {
    identity: Identity,
    /// A random word, for [`Identity::metadata`].
    unique: String,
    election: Election,
    /// Whether it won the last election.
    has_led: Arc<AtomicBool>,
}

impl Protocol for Candidate {
    fn metadata(&mut self) -> Vec<(String, Bytes)> {
        self.identity.leader = self.has_led.load(Ordering::Relaxed);
        vec![(PROTOCOL_NAME.to_owned(), self.identity.metadata(&self.unique).to_string().into())]
    }

    fn assign(&mut self, _protocol: &str, members: Vec<(String, Bytes)>) -> Vec<(String, Bytes)> {
        let mut nodes = Vec::new();
        for (member, metadata) in &members {
            match parse_json(metadata).and_then(|json| Identity::from_json(&json)) {
                Ok(node) => nodes.push((member.clone(), node)),
                Err(error) => {
                    tracing::warn!(member, %error, "a member of the registry's group has no address")
                }
            }
        }
        let assignment = Bytes::from(Assignment::elect(&nodes, self.election).to_json().to_string());
        members.into_iter().map(|(member, _)| (member, assignment.clone())).collect()
    }
}
