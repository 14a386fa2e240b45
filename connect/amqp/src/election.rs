//! Which server of a group is active. The one that was active last stays so. The group only decides; the transactional id fences.

use std::sync::Arc;
use std::sync::atomic::AtomicI32;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use bytes::Bytes;
use client::admin::Admin;
use client::group::{Member, Membership, Protocol};
use client::{ClientError, NetworkClient};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::settings::Settings;

/// How long an active server keeps its clients while its group says nothing. A broker's restart should not cost them their connections.
const PATIENCE: Duration = Duration::from_secs(60);

pub(crate) enum Role {
    /// With the error, if an operator has to act.
    Unknown(Option<ClientError>),
    /// With the id of this member. Another id means that another server may have been active in between.
    Active(String),
    /// With the address of the active server.
    Standby(String),
}

impl Role {
    /// Notes the generation in `led` if this server is active.
    fn of(membership: &Membership, led: &AtomicI32) -> Self {
        match membership {
            Membership::Joining => Self::Unknown(None),
            Membership::Ended => Self::Unknown(Some(ClientError::Closed)),
            Membership::Failing(error) => Self::Unknown(Some(error.clone())),
            Membership::Assigned { generation, member_id, assignment } if assignment[..] == *ACTIVE => {
                led.store(*generation, Relaxed);
                Self::Active(member_id.clone())
            }
            Membership::Assigned { assignment, .. } => {
                Self::Standby(String::from_utf8_lossy(assignment).into_owned())
            }
        }
    }
}

pub(crate) struct Election {
    member: Member,
    memberships: watch::Receiver<Membership>,
    /// The last generation in which this server was active.
    led: Arc<AtomicI32>,
}

impl Election {
    pub(crate) async fn join(settings: &Settings, url: &str) -> Self {
        let client_id = format!("{url} on {}", io::host_name());
        let mut config = settings.client.clone();
        config.client_id.clone_from(&client_id);
        let client = NetworkClient::new(config);
        // This process has the port, so an earlier one is dead, and nobody has to wait for its session.
        let (admin, group) = (Admin::new(client.clone()), &settings.member.group_id);
        let removal = async {
            let mut members = admin
                .describe_groups(std::slice::from_ref(group))
                .await
                .ok()?
                .into_values()
                .next()?
                .ok()?
                .members;
            members.retain(|member| member.client_id == client_id);
            if members.is_empty() { None } else { admin.remove_members(group, &members).await.ok() }
        };
        drop(timeout(Duration::from_secs(2), removal).await);
        let led = Arc::new(AtomicI32::new(-1));
        let member = Member::join(
            &client,
            settings.member.clone(),
            Box::new(Candidate { url: url.to_owned(), led: led.clone() }),
        );
        Self { memberships: member.membership(), member, led }
    }

    pub(crate) fn role(&mut self) -> Role {
        Role::of(&self.memberships.borrow_and_update(), &self.led)
    }

    pub(crate) async fn change(&mut self) {
        _ = self.memberships.changed().await;
    }

    pub(crate) fn confirmations(&self) -> watch::Receiver<Membership> {
        self.memberships.clone()
    }

    /// Returns when this member is no longer the active one, or has not been confirmed for a minute.
    pub(crate) async fn loss(&self, member: &str) {
        let mut memberships = self.memberships.clone();
        loop {
            let role = Role::of(&memberships.borrow_and_update(), &self.led);
            let limit = match role {
                Role::Active(own) if own == member => Duration::MAX,
                Role::Unknown(_) => PATIENCE,
                Role::Active(_) | Role::Standby(_) => return,
            };
            if !matches!(timeout(limit, memberships.changed()).await, Ok(Ok(()))) {
                return;
            }
        }
    }

    pub(crate) async fn leave(self) {
        self.member.leave().await;
    }
}

/// The assignment of the active server. Standbys get its address.
const ACTIVE: &[u8] = b"active";

struct Candidate {
    url: String,
    led: Arc<AtomicI32>,
}

impl Protocol for Candidate {
    fn metadata(&mut self) -> Vec<(String, Bytes)> {
        vec![("standby".to_owned(), format!("{} {}", self.led.load(Relaxed), self.url).into())]
    }

    fn assign(&mut self, _protocol: &str, members: Vec<(String, Bytes)>) -> Vec<(String, Bytes)> {
        let claims = members.iter().filter_map(|(member, metadata)| {
            let (led, url) = std::str::from_utf8(metadata).ok()?.split_once(' ')?;
            Some((led.parse::<i32>().ok()?, member, url))
        });
        let Some((_, active, url)) = claims.max() else { return Vec::new() };
        let assignment =
            |member| Bytes::copy_from_slice(if member == active { ACTIVE } else { url.as_bytes() });
        members.iter().map(|(member, _)| (member.clone(), assignment(member))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidate(url: &str, led: i32) -> Candidate {
        Candidate { url: url.to_owned(), led: Arc::new(AtomicI32::new(led)) }
    }

    /// Runs one generation in which each member's id is its address, and returns the active server as each member sees it.
    fn elect(generation: i32, candidates: &mut [Candidate]) -> Vec<String> {
        let members = candidates.iter_mut().map(|it| (it.url.clone(), it.metadata().remove(0).1)).collect();
        let assignments = candidates[0].assign("standby", members);
        let roles = assignments.into_iter().zip(&*candidates).map(|((member_id, assignment), it)| {
            Role::of(&Membership::Assigned { generation, member_id, assignment }, &it.led)
        });
        let describe = |role| match role {
            Role::Active(_) => "self".to_owned(),
            Role::Standby(url) => url,
            Role::Unknown(_) => "unknown".to_owned(),
        };
        roles.map(describe).collect()
    }

    #[test]
    fn the_server_that_was_active_last_stays_active() {
        let mut candidates = vec![candidate("a", -1), candidate("b", -1)];
        assert_eq!(elect(10, &mut candidates), ["b", "self"]);
        candidates.extend([candidate("c", -1), candidate("d", 9)]);
        assert_eq!(elect(11, &mut candidates), ["b", "self", "b", "b"]);
        let away = candidates.remove(1);
        assert_eq!(elect(12, &mut candidates), ["d", "d", "self"]);
        candidates.push(away);
        assert_eq!(elect(13, &mut candidates), ["d", "d", "self", "d"]);
    }

    #[test]
    fn a_member_with_malformed_metadata_is_never_active() {
        let stranger = ("z".to_owned(), Bytes::from_static(b"\xff 9"));
        assert!(candidate("a", -1).assign("standby", vec![stranger.clone()]).is_empty());
        let assignments = candidate("a", -1).assign("standby", vec![("m".into(), "-1 a".into()), stranger]);
        assert_eq!(assignments, [("m".to_owned(), Bytes::from(ACTIVE)), ("z".to_owned(), Bytes::from("a"))]);
    }
}
