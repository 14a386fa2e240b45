//! The share sessions, and the share partitions that are kept in memory for these sessions.
//!
//! A share partition stays in memory while a member of the group has a session on this broker, and until all changes are written.

mod in_flight;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use net::ConnectionContext;
use share_coordinator::SharePartitionKey;
use share_coordinator::partition::{AcknowledgeError, Acknowledgement, SharePartition};
use share_coordinator::sessions::{OPEN_EPOCH, SessionError, Sessions, ShareMember};
use tokio::time::{Instant, sleep, timeout_at};
use types::{ErrorCode, LeaderEpoch, TopicIdPartition};

use super::ShareGroups;
use super::leader_links::LeaderLinks;
use super::led_share_partition::LedSharePartition;

/// How long an acknowledgement waits for the share coordinator's write. The timeout is longer than a failover of the coordinator, and
/// shorter than the request timeout of clients.
const DURABLE_TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Debug)]
pub(super) struct Registry {
    sessions: Sessions,
    /// The share partitions in memory, by group id.
    share_partitions: BTreeMap<Arc<str>, BTreeMap<TopicIdPartition, Arc<LedSharePartition>>>,
    /// The ids of the connections that have opened a session. For each connection, a background job waits until the connection closes, and
    /// then ends the connection's sessions.
    watched_connections: BTreeSet<u64>,
    /// The connections to the leaders, for the members that take this broker for one.
    links: BTreeMap<ShareMember, Arc<LeaderLinks>>,
}

impl Registry {
    pub(super) fn new(sessions_max: usize) -> Self {
        Self {
            sessions: Sessions::new(sessions_max),
            share_partitions: BTreeMap::new(),
            watched_connections: BTreeSet::new(),
            links: BTreeMap::new(),
        }
    }

    fn get(&self, group_id: &str, partition: &TopicIdPartition) -> Option<&Arc<LedSharePartition>> {
        self.share_partitions.get(group_id)?.get(partition)
    }

    fn has(&self, share_partition: &LedSharePartition) -> bool {
        self.get(&share_partition.key.group_id, &share_partition.key.partition)
            .is_some_and(|known| std::ptr::eq(&**known, share_partition))
    }

    pub(super) fn remove(&mut self, share_partition: &LedSharePartition) {
        if self.has(share_partition)
            && let Some(of_group) = self.share_partitions.get_mut(&share_partition.key.group_id)
        {
            of_group.remove(&share_partition.key.partition);
            if of_group.is_empty() {
                self.share_partitions.remove(&share_partition.key.group_id);
            }
        }
    }
}

/// Why the acknowledgements of a partition have failed, or could not be confirmed as durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AcknowledgeFailure {
    /// This broker has not loaded the share partition since becoming the partition's leader, so the broker holds no record locks.
    #[error("the broker has no locks on records of the partition")]
    NotLoaded,
    /// The acknowledgements were refused, and had no effect.
    #[error(transparent)]
    Refused(#[from] AcknowledgeError),
    /// The write to the share coordinator has failed or timed out. The acknowledgements may take effect anyway.
    #[error("the share coordinator has not written the acknowledgements: {0}")]
    NotWritten(ErrorCode),
    /// This broker acts for the leader, which has refused or has not answered.
    #[error("the leader of the partition: {0}")]
    OfLeader(ErrorCode),
}

impl ShareGroups {
    /// Opens or continues the session of a ShareFetch, and returns the partitions to read. Closing the connection on which a session was
    /// opened ends the session.
    ///
    /// # Errors
    /// See [`SessionError`].
    pub fn continue_fetching(
        self: &Arc<Self>,
        member: &ShareMember,
        (epoch, connection): (i32, &Arc<ConnectionContext>),
        added: &[TopicIdPartition],
        forgotten: &[TopicIdPartition],
    ) -> Result<Vec<TopicIdPartition>, SessionError> {
        let mut registry = self.registry();
        let partitions = self.fetch_in(&mut registry, member, (epoch, connection.id), added, forgotten)?;
        if epoch == OPEN_EPOCH {
            self.watch(&mut registry, connection, None);
        }
        Ok(partitions)
    }

    /// Opens or continues a session. The caller has to watch the connection of a new session.
    fn fetch_in(
        &self,
        registry: &mut Registry,
        member: &ShareMember,
        (epoch, connection_id): (i32, u64),
        added: &[TopicIdPartition],
        forgotten: &[TopicIdPartition],
    ) -> Result<Vec<TopicIdPartition>, SessionError> {
        let is_new =
            |partition: &_| epoch == OPEN_EPOCH || !registry.sessions.has_partition(member, partition);
        let new: Vec<_> = added.iter().copied().filter(is_new).collect();
        let partitions = registry.sessions.fetch(member, (epoch, connection_id), added, forgotten)?;
        for share_partition in new.iter().filter_map(|partition| registry.get(&member.group_id, partition)) {
            share_partition.request_state_check(self.parts.ports.uptime_ms());
        }
        if let Some(links) = registry.links.get(member) {
            new.iter().for_each(|partition| _ = links.announced.lock().remove(partition));
        }
        Ok(partitions)
    }

    /// Opens the session of a member that reads at a follower, on the follower's connection. The member does not notice if this connection
    /// breaks, so the session then lasts until its locks have expired.
    ///
    /// # Errors
    /// See [`SessionError`].
    pub fn open_for_follower(
        self: &Arc<Self>,
        member: &ShareMember,
        connection: &Arc<ConnectionContext>,
        added: &[TopicIdPartition],
    ) -> Result<(), SessionError> {
        let mut registry = self.registry();
        self.fetch_in(&mut registry, member, (OPEN_EPOCH, connection.id), added, &[])?;
        self.watch(&mut registry, connection, Some(member.group_id.clone()));
        Ok(())
    }

    /// Ends the sessions of a connection when it closes, or after the lock duration of the group `locks_of`.
    /// Does nothing if the connection is watched already.
    fn watch(
        self: &Arc<Self>,
        registry: &mut Registry,
        connection: &Arc<ConnectionContext>,
        locks_of: Option<Arc<str>>,
    ) {
        if !registry.watched_connections.insert(connection.id) {
            return;
        }
        let (service, connection) = (self.clone(), connection.clone());
        self.spawn(async move {
            connection.closed().await;
            if let Some(group_id) = locks_of {
                sleep(Duration::from_millis(service.limits(&group_id).lock_ms.unsigned_abs())).await;
            }
            service.registry().watched_connections.remove(&connection.id);
            service.close_sessions_of(&connection);
        });
    }

    /// Ends the sessions that were opened on a connection, and releases their records.
    pub fn close_sessions_of(&self, connection: &ConnectionContext) {
        let mut registry = self.registry();
        for member in registry.sessions.of_connection(connection.id) {
            self.close_in(&mut registry, &member);
        }
    }

    /// Continues the session of a ShareAcknowledge.
    ///
    /// # Errors
    /// See [`SessionError`].
    pub fn continue_acknowledging(&self, member: &ShareMember, epoch: i32) -> Result<(), SessionError> {
        self.registry().sessions.acknowledge(member, epoch)
    }

    /// The connections of a member to other brokers. They stay open while it has a session here.
    pub(super) fn links_of(&self, member: &ShareMember) -> Arc<LeaderLinks> {
        let (mut registry, new) =
            (self.registry(), || Arc::new(LeaderLinks::new(&self.parts.leaders.peers, self.jobs.clone())));
        if registry.sessions.has(member) {
            registry.links.entry(member.clone()).or_insert_with(new).clone()
        } else {
            new()
        }
    }

    /// Ends the session of a member, and releases the records that the member holds.
    pub(super) fn close_session(&self, member: &ShareMember) {
        self.close_in(&mut self.registry(), member);
    }

    fn close_in(&self, registry: &mut Registry, member: &ShareMember) {
        registry.sessions.close(member);
        registry.links.remove(member);
        let limits = self.limits(&member.group_id);
        for share_partition in
            registry.share_partitions.get(&member.group_id).into_iter().flat_map(BTreeMap::values)
        {
            share_partition.change(|partition| partition.release(&member.member_id, &limits));
            share_partition.changed.notify_one();
        }
    }

    /// Applies the acknowledgements of one partition before returning. The returned future waits until the acknowledgements are durable.
    ///
    /// # Errors
    /// See [`AcknowledgeFailure`].
    pub(super) fn acknowledge_partition(
        &self,
        member: &ShareMember,
        partition: TopicIdPartition,
        acknowledgements: &[Acknowledgement],
    ) -> impl Future<Output = Result<(), AcknowledgeFailure>> + Send + use<> {
        let limits = self.limits(&member.group_id);
        let now_ms = self.parts.ports.uptime_ms();
        let share_partition = self
            .registry()
            .get(&member.group_id, &partition)
            .cloned()
            .filter(|share_partition| self.is_current(share_partition));
        let acknowledge = |partition: &mut SharePartition| {
            // The response waits until all changes so far are durable, including the changes of earlier requests, because this
            // acknowledgement may rely on them. For example, an earlier request has advanced the start offset, and this request
            // acknowledges a record below it. That changes nothing, but must not be confirmed before the new start offset is durable.
            partition
                .acknowledge(&member.member_id, acknowledgements, &limits, now_ms)
                .map(|()| partition.ticket())
        };
        let applied = share_partition
            .and_then(|share_partition| Some((share_partition.change(acknowledge)?.0, share_partition)));
        let deadline = Instant::now() + DURABLE_TIMEOUT;
        async move {
            let (ticket, share_partition) = applied.ok_or(AcknowledgeFailure::NotLoaded)?;
            let durable = timeout_at(deadline, share_partition.durable(ticket?)).await;
            durable.unwrap_or(Err(ErrorCode::CoordinatorNotAvailable)).map_err(AcknowledgeFailure::NotWritten)
        }
    }

    /// The number of share sessions, and the number of partitions in all sessions.
    pub(crate) fn session_counts(&self) -> (usize, usize) {
        self.registry().sessions.counts()
    }

    /// Returns a group's share partition for `partition`, which this broker leads in `epoch`. If no valid share partition is in memory,
    /// creates the share partition and starts a driver task that loads the state.
    pub(super) fn open(
        self: &Arc<Self>,
        group_id: &Arc<str>,
        partition: TopicIdPartition,
        epoch: LeaderEpoch,
    ) -> Arc<LedSharePartition> {
        let mut registry = self.registry();
        if let Some(share_partition) = registry
            .get(group_id, &partition)
            .filter(|share_partition| share_partition.is_current(Some(epoch)))
        {
            return share_partition.clone();
        }
        let share_partition = Arc::new(LedSharePartition::new(
            SharePartitionKey { group_id: group_id.clone(), partition },
            epoch,
            self.parts.ports.uptime_ms(),
        ));
        if let Some(former) = registry
            .share_partitions
            .entry(group_id.clone())
            .or_default()
            .insert(partition, share_partition.clone())
        {
            former.changed.notify_one();
        }
        self.spawn(self.clone().drive(share_partition.clone()));
        share_partition
    }

    /// Whether this broker has led the partition without interruption since the state was loaded.
    pub(super) fn is_current(&self, share_partition: &LedSharePartition) -> bool {
        share_partition.is_current(
            self.parts
                .leaders
                .partitions
                .get(&share_partition.key.partition)
                .and_then(|partition| partition.led_epoch()),
        )
    }

    /// Removes a share partition from the registry if the share partition is unused or was replaced, or if this broker has lost the
    /// leadership. Returns true if the share partition is no longer in the registry.
    pub(super) fn remove_if_unused(&self, share_partition: &LedSharePartition) -> bool {
        let mut registry = self.registry();
        let is_used = registry.sessions.has_group(&share_partition.key.group_id)
            || share_partition.state().as_ref().is_some_and(|it| !it.is_fully_written());
        let is_gone = !is_used || !registry.has(share_partition) || !self.is_current(share_partition);
        if is_gone {
            registry.remove(share_partition);
        }
        is_gone
    }
}
