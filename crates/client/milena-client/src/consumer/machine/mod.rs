//! The state machine of a consumer. It gets the calls of the application and the responses of brokers, and
//! returns the requests to send. It does no IO.
//!
//! How to use it: call any method that changes it or [`ConsumerMachine::handle`], then
//! [`ConsumerMachine::advance`], then [`ConsumerMachine::poll_effect`] until it returns `None`. Call
//! `advance` again at the time that it returned. No method blocks: a request is an [`Effect`], and its
//! response comes back as an [`Event`].
//!
//! The state machine consists of parts. Each owns its fields, and its methods borrow the other parts that they
//! read or change. [`ConsumerMachine`] decides about the order, because requests must be sent in it: for
//! example, a member commits its offsets before it leaves.
//!
//! | part | content |
//! |---|---|
//! | `application` | whether the application polls in time, and the calls of its rebalance listener |
//! | `subscription` | what the consumer reads: topics, a pattern, or assigned partitions |
//! | `coordinator` | finds the group coordinator |
//! | `group_member` | joins a group, sends heartbeats, and leaves; not only for consumers |
//! | `membership` | a consumer in a classic group: what it revokes, and how the group leader assigns partitions |
//! | `reconciliation` | the same in the consumer protocol (KIP-848) |
//! | `positions` | the assigned partitions, and their positions: committed, reset or validated (KIP-320) |
//! | `fetching`, `fetch_session` | Fetch requests, their responses, and fetch sessions (KIP-227) |
//! | `commits` | commits offsets, and reads committed ones |
//! | `metadata_requests` | requests the metadata of the consumer's topics |
//! | `output` | what the parts produce: requests, errors, results, and when to continue |
//!
//! The methods of [`ConsumerMachine`] itself are here, in `group` (requests to the group coordinator), and in
//! `polling`, `calls` and `leaving` (calls of the application). `member_machine` combines `coordinator` and
//! `group_member` for groups whose members are no consumers.

mod application;
mod calls;
mod commits;
mod coordinator;
mod effect;
mod fetch_session;
mod fetching;
mod group;
mod group_member;
mod leaving;
mod member_machine;
mod membership;
mod metadata_requests;
mod output;
mod polling;
mod positions;
mod reconciliation;
mod subscription;

use std::collections::BTreeSet;
use std::sync::Arc;

use tokio::time::Instant;
use types::TopicName;

use crate::config::ClientConfig;
use crate::consumer::ConsumerConfig;
use crate::consumer::consumer_protocol::PROTOCOL_TYPE;
use crate::metadata::ClusterMetadata;

use application::Application;
use commits::Commits;
use coordinator::Coordinator;
use fetching::{AnsweredFetch, Fetches};
use group_member::{GroupMember, GroupRebalanceConfig};
use membership::Rebalance;
use metadata_requests::{MetadataRequests, NeededTopics};
use output::Output;
use positions::Positions;
use reconciliation::Reconciliation;
use subscription::Subscription;

pub(crate) use application::{Callback, CallbackKind};
pub use commits::OffsetAndMetadata;
pub(crate) use commits::Outcome;
pub(crate) use effect::{CoordinatorCall, Effect, Event, MetadataAnswer, MetadataWanted};
pub(crate) use member_machine::MemberMachine;
pub use member_machine::{MemberConfig, Membership, Protocol};
pub(crate) use polling::PollResult;
pub(crate) use positions::Position;

/// The current time, which is an input of the state machine.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Now {
    /// The monotonic time, for all timeouts and pauses.
    pub(crate) at: Instant,
    /// The time in milliseconds since 1970, for `auto.offset.reset=by_duration`.
    pub(crate) wall_ms: i64,
}

/// The state machine; see the module.
pub(crate) struct ConsumerMachine {
    config: Arc<ConsumerConfig>,
    subscription: Subscription,
    positions: Positions,
    coordinator: Coordinator,
    member: GroupMember,
    /// The member's side of rebalances in a classic group.
    rebalance: Rebalance,
    /// The same in the consumer protocol.
    reconciliation: Reconciliation,
    commits: Commits,
    fetches: Fetches,
    metadata: MetadataRequests,
    application: Application,
    output: Output,
}

impl ConsumerMachine {
    /// Creates the state machine. `member_id` is for the consumer protocol: a unique id that remains the same
    /// as long as the consumer exists.
    pub(crate) fn with_member_id(
        config: Arc<ConsumerConfig>,
        client: ClientConfig,
        member_id: String,
        now: Instant,
    ) -> Self {
        let client = Arc::new(client);
        let of_group = GroupRebalanceConfig {
            group_id: config.group_id.clone().unwrap_or_default(),
            group_instance_id: config.group_instance_id.clone(),
            group_protocol: config.group_protocol,
            protocol_type: PROTOCOL_TYPE,
            session_timeout: config.session_timeout,
            heartbeat_interval: config.heartbeat_interval,
            rebalance_timeout: config.max_poll_interval,
            rack_id: config.rack(),
            server_assignor: config.group_remote_assignor.clone(),
        };
        Self {
            subscription: Subscription::Nothing,
            positions: Positions::new(Arc::clone(&config), Arc::clone(&client)),
            coordinator: Coordinator::new(Arc::clone(&client), config.group_id.clone()),
            member: GroupMember::new(Arc::new(of_group), Arc::clone(&client), member_id, now),
            rebalance: Rebalance::default(),
            reconciliation: Reconciliation::default(),
            commits: Commits::new(Arc::clone(&config), Arc::clone(&client), now),
            fetches: Fetches::new(Arc::clone(&config), Arc::clone(&client)),
            metadata: MetadataRequests::new(client),
            application: Application::new(config.max_poll_interval, now),
            output: Output::default(),
            config,
        }
    }

    /// Same as [`Self::with_member_id`], for a classic group or no group.
    #[cfg(test)]
    pub(crate) fn new(config: Arc<ConsumerConfig>, client: ClientConfig, now: Instant) -> Self {
        Self::with_member_id(config, client, String::new(), now)
    }

    /// Does everything that is due. Returns when to call it again if nothing happens before.
    pub(crate) fn advance(&mut self, now: Now, metadata: &ClusterMetadata) -> Option<Instant> {
        self.output.forget_wake_at();
        self.advance_membership(now.at, metadata);
        self.advance_commits(now.at);
        self.read_committed(now.at);
        self.positions.advance(now, metadata, &mut self.output);
        self.fetches.advance(now.at, metadata, &mut self.positions, &mut self.output);
        self.coordinator.advance(now.at, &mut self.output);
        self.advance_metadata(now.at, metadata);
        self.output.wake_at()
    }

    /// The next request to send.
    pub(crate) fn poll_effect(&mut self) -> Option<Effect> {
        self.output.next_effect()
    }

    /// Returns callbacks with results for the application. Call them while the state machine is not locked,
    /// because they may use the consumer.
    pub(crate) fn take_outcomes(&mut self) -> Vec<Box<dyn FnOnce() + Send>> {
        self.output.take_outcomes()
    }

    /// Handles the result of an effect.
    pub(crate) fn handle(&mut self, event: Event, now: Instant) {
        match event {
            Event::Metadata(answer) => {
                self.metadata.handle(answer, now, &mut self.subscription, &mut self.output);
            }
            Event::Coordinator(answer) => self.handle_coordinator(answer, now),
            Event::Joined { attempt, answer } => {
                self.classic_membership().handle_joined(attempt, answer, now);
            }
            Event::GroupTopics { attempt, answer } => {
                self.classic_membership().handle_group_topics(attempt, answer, now);
            }
            Event::Synced { attempt, answer } => {
                self.classic_membership().handle_synced(attempt, answer, now);
            }
            Event::Heartbeat { attempt, answer } => {
                self.member.handle_heartbeat(attempt, answer, now, &mut self.coordinator);
            }
            Event::ConsumerHeartbeat { attempt, answer } => {
                self.consumer_membership().handle_heartbeat(attempt, answer, now);
            }
            Event::Left => self.member.left(),
            Event::Committed { id, answer } => self.handle_committed(id, answer, now),
            Event::CommittedOffsets { id, asked, answer } => {
                self.handle_committed_offsets(id, &asked, answer, now);
            }
            Event::Offsets { asked, answer } => {
                let has_records = |partition: &_| self.fetches.has_records_of(partition);
                self.positions.handle_offsets(&asked, answer, now, has_records, &mut self.output);
            }
            Event::Epochs { asked, answer } => {
                self.positions.handle_epochs(&asked, answer, now, &mut self.output);
            }
            Event::Fetched { node, round, asked, names, answer } => {
                let fetch = AnsweredFetch { node, round, asked, names };
                self.fetches.handle(&fetch, answer, now, &mut self.positions, &mut self.output);
            }
        }
    }

    fn advance_metadata(&mut self, now: Instant, metadata: &ClusterMetadata) {
        let needed = NeededTopics {
            names: self.topics_of_interest(),
            ids: self.reconciliation.unresolved().to_vec(),
            all: self.subscription.has_pattern(),
        };
        let has_leaders =
            || self.positions.partitions().all(|partition| metadata.leader(partition).is_some());
        self.metadata.advance(now, metadata, needed, has_leaders, &mut self.output);
    }

    fn topics_of_interest(&self) -> BTreeSet<TopicName> {
        let mut topics: BTreeSet<TopicName> =
            self.positions.partitions().map(|partition| partition.topic.clone()).collect();
        topics.extend(self.subscription.topics().cloned());
        topics.extend(self.rebalance.group_topics().cloned());
        topics
    }
}
