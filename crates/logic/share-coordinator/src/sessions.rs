//! Share sessions: the partitions that a member fetches from one broker, and the order of its requests.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use types::TopicIdPartition;

/// The epoch of the request that opens a session.
pub const OPEN_EPOCH: i32 = 0;

/// The epoch of the request that closes a session.
pub const CLOSE_EPOCH: i32 = -1;

/// The most partitions in all sessions together. The limit is needed because a client may name partitions that do not exist.
const PARTITIONS_MAX: usize = 1_000_000;

/// A member of a share group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ShareMember {
    /// The group id.
    pub group_id: Arc<str>,
    /// The member id.
    pub member_id: Arc<str>,
}

/// Why a request does not belong to a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SessionError {
    /// SHARE_SESSION_NOT_FOUND.
    #[error("the member has no share session")]
    NotFound,
    /// INVALID_SHARE_SESSION_EPOCH.
    #[error("the share session is in another epoch")]
    InvalidEpoch,
    /// SHARE_SESSION_LIMIT_REACHED.
    #[error("the broker has as many share sessions as it may have")]
    LimitReached,
}

#[derive(Debug)]
struct Session {
    /// The epoch that the next request must have.
    epoch: i32,
    /// The id of the connection that has opened the session.
    connection: u64,
    partitions: BTreeSet<TopicIdPartition>,
    /// The number of fetches so far, which decides the partition that is read first.
    turn: usize,
}

/// The share sessions of a broker.
#[derive(Debug)]
pub struct Sessions {
    sessions: BTreeMap<ShareMember, Session>,
    sessions_max: usize,
    partitions: usize,
}

impl Sessions {
    /// `sessions_max` is `group.share.max.share.sessions`.
    pub fn new(sessions_max: usize) -> Self {
        Self { sessions: BTreeMap::new(), sessions_max, partitions: 0 }
    }

    /// Opens, replaces or continues a session for a ShareFetch. Returns the partitions to read; the list is rotated by one with each fetch.
    ///
    /// # Errors
    /// See [`SessionError`].
    pub fn fetch(
        &mut self,
        member: &ShareMember,
        (epoch, connection): (i32, u64),
        added: &[TopicIdPartition],
        forgotten: &[TopicIdPartition],
    ) -> Result<Vec<TopicIdPartition>, SessionError> {
        if epoch == OPEN_EPOCH {
            self.close(member);
        }
        let is_full = epoch == OPEN_EPOCH && self.sessions.len() >= self.sessions_max;
        if is_full || epoch != CLOSE_EPOCH && self.partitions + added.len() > PARTITIONS_MAX {
            return Err(SessionError::LimitReached);
        }
        if epoch == OPEN_EPOCH {
            self.sessions
                .insert(member.clone(), Session { epoch, connection, partitions: BTreeSet::new(), turn: 0 });
        }
        let session = advanced(&mut self.sessions, member, epoch)?;
        if epoch == CLOSE_EPOCH {
            return Ok(Vec::new());
        }
        self.partitions -= session.partitions.len();
        session.partitions.extend(added);
        forgotten
            .iter()
            .filter(|_| epoch != OPEN_EPOCH)
            .for_each(|partition| _ = session.partitions.remove(partition));
        self.partitions += session.partitions.len();
        let mut partitions: Vec<_> = session.partitions.iter().copied().collect();
        partitions.rotate_left(session.turn.checked_rem(session.partitions.len()).unwrap_or(0));
        session.turn = session.turn.wrapping_add(1);
        Ok(partitions)
    }

    /// Continues a session for a ShareAcknowledge.
    ///
    /// # Errors
    /// `NotFound`, `InvalidEpoch`.
    pub fn acknowledge(&mut self, member: &ShareMember, epoch: i32) -> Result<(), SessionError> {
        if epoch == OPEN_EPOCH {
            return Err(SessionError::InvalidEpoch);
        }
        advanced(&mut self.sessions, member, epoch).map(drop)
    }

    /// Ends the member's session, if there is a session.
    pub fn close(&mut self, member: &ShareMember) {
        self.partitions -= self.sessions.remove(member).map_or(0, |session| session.partitions.len());
    }

    /// The members whose sessions were opened on this connection.
    pub fn of_connection(&self, connection: u64) -> Vec<ShareMember> {
        self.sessions
            .iter()
            .filter(|(_, it)| it.connection == connection)
            .map(|(member, _)| member.clone())
            .collect()
    }

    /// Whether the member has a session.
    pub fn has(&self, member: &ShareMember) -> bool {
        self.sessions.contains_key(member)
    }

    /// Whether a member of the group has a session.
    pub fn has_group(&self, group_id: &Arc<str>) -> bool {
        let first = ShareMember { group_id: group_id.clone(), member_id: Arc::default() };
        self.sessions.range(first..).next().is_some_and(|(member, _)| member.group_id == *group_id)
    }

    /// Whether the member's session has the partition.
    pub fn has_partition(&self, member: &ShareMember, partition: &TopicIdPartition) -> bool {
        self.sessions.get(member).is_some_and(|session| session.partitions.contains(partition))
    }

    /// The number of sessions, and the number of partitions in all sessions.
    pub fn counts(&self) -> (usize, usize) {
        (self.sessions.len(), self.partitions)
    }
}

/// Checks the epoch of a request, and advances the member's session to the next epoch.
fn advanced<'a>(
    sessions: &'a mut BTreeMap<ShareMember, Session>,
    member: &ShareMember,
    epoch: i32,
) -> Result<&'a mut Session, SessionError> {
    let session = sessions.get_mut(member).ok_or(SessionError::NotFound)?;
    if epoch != CLOSE_EPOCH && epoch != session.epoch {
        return Err(SessionError::InvalidEpoch);
    }
    session.epoch = session.epoch.checked_add(1).unwrap_or(1);
    Ok(session)
}
