//! An authorizer that records its decisions in the audit trail, and guards the trail's topic.

use std::collections::BTreeSet;
use std::sync::Arc;

use audit::{CommitSeries, Event, Kind};
use audit_trail::Trail;
use net::{ConnectionContext, Request};
use tokio::time::Instant;
use types::Mutex;

use super::{AccessPolicy, AclPolicy, Operation, Resource, audit_details, audit_kinds};
use crate::routes::Side;

/// Beyond this number, the oldest clients of the trail are noted in each interval, like those of other topics.
const CLIENTS_MAX: usize = 1024;

/// The rules of a node with an audit trail, for its broker or its controller.
#[derive(Debug)]
pub struct Audited {
    pub(super) policy: Option<Arc<AclPolicy>>,
    pub(super) trail: Trail,
    pub(super) topic: Option<String>,
    pub(super) side: Side,
    /// It is a broker's, and records for a controller that cannot.
    stands_in: bool,
    brokers_listener: Option<String>,
    own_user: Option<String>,
    /// The connections and APIs that have used the topic. Each is noted once, or a follower of the trail would never see it end.
    clients: Mutex<BTreeSet<(u64, i16)>>,
    pub(super) commits: Mutex<CommitSeries>,
    pub(super) created_at: Instant,
}

/// What a handler asks.
#[derive(Clone, Copy)]
pub(super) struct Question<'a> {
    pub(super) request: &'a Request,
    pub(super) operation: Operation,
    pub(super) resource: Resource<'a>,
}

impl Audited {
    /// `brokers_listener` is a broker's `inter.broker.listener.name`, and `None` for a controller. The nodes' writes to the
    /// topic on that listener are not recorded. They are those of `own_user`, if this node logs in with a password. Otherwise each node
    /// may have another principal, and the client id tells.
    pub fn new(
        policy: Option<Arc<AclPolicy>>,
        trail: Trail,
        topic: Option<String>,
        brokers_listener: Option<String>,
        own_user: Option<String>,
    ) -> Self {
        let side = if brokers_listener.is_some() { Side::Broker } else { Side::Controller };
        Self {
            policy,
            trail,
            topic,
            side,
            stands_in: false,
            brokers_listener,
            own_user,
            clients: Mutex::default(),
            commits: Mutex::default(),
            created_at: Instant::now(),
        }
    }

    /// The rules of a controller of Apache Kafka, to which the trail's topic is like any other. This node records their decisions.
    pub(crate) fn standing_in(&self) -> Self {
        Self {
            side: self.side,
            stands_in: true,
            ..Self::new(self.policy.clone(), self.trail.clone(), self.topic.clone(), None, None)
        }
    }

    /// Decides and records.
    pub(super) fn allows(&self, question: Question<'_>, detail: &dyn Fn() -> String) -> bool {
        let Question { request, operation, resource } = question;
        let client = &request.connection;
        let is_allowed = if self.guards(resource) {
            let is_allowed = self.would_allow(client, operation, resource);
            if is_allowed && self.would_feed_itself(request, operation) {
                return true;
            }
            is_allowed
        } else {
            self.policy.as_ref().is_none_or(|policy| policy.allows(client, operation, resource))
        };
        self.record(question, is_allowed, resource, detail);
        is_allowed
    }

    pub(super) fn would_allow(
        &self,
        client: &ConnectionContext,
        operation: Operation,
        resource: Resource<'_>,
    ) -> bool {
        let Some(policy) = &self.policy else { return true };
        let is_allowed = policy.would_allow(client, operation, resource);
        if !self.guards(resource) || only_reads(operation) {
            is_allowed
        } else if self.is_node(client) {
            is_allowed || matches!(operation, Operation::Write | Operation::Create)
        } else {
            policy.allows_by_name(client, operation, resource)
        }
    }

    /// Whether it is the trail's topic, and has that topic's own rules.
    pub(super) fn guards(&self, resource: Resource<'_>) -> bool {
        !self.stands_in && self.is_own_topic(resource)
    }

    fn is_own_topic(&self, resource: Resource<'_>) -> bool {
        matches!(resource, Resource::Topic(name) if self.topic.as_deref() == Some(name))
    }

    fn is_node(&self, client: &ConnectionContext) -> bool {
        self.would_allow(client, Operation::ClusterAction, Resource::Cluster)
    }

    /// Whether an allowed access to the trail's topic is a node's writing, or a repeat on its connection.
    #[cold]
    fn would_feed_itself(&self, request: &Request, operation: Operation) -> bool {
        let client = &request.connection;
        match operation {
            Operation::Write => {
                let is_own = match &self.own_user {
                    Some(user) => client.principal().name() == user.as_str(),
                    None => audit_kinds::claims_to_be_node(request),
                };
                self.brokers_listener.as_deref() == Some(&*client.listener)
                    && self.is_node(client)
                    && (is_own || self.is_repeat(request))
            }
            Operation::Create => !client.is_forwarded() && self.is_node(client),
            Operation::Read | Operation::Describe if audit_kinds::of(request, operation) != Kind::Admin => {
                self.is_repeat(request)
            }
            _ => false,
        }
    }

    fn is_repeat(&self, request: &Request) -> bool {
        let mut clients = self.clients.lock();
        if clients.len() > CLIENTS_MAX {
            clients.pop_first();
        }
        !clients.insert((request.connection.id, request.header.api_key))
    }

    /// Records a decision that the rules for `ruled_by` have made.
    pub(super) fn record(
        &self,
        question: Question<'_>,
        is_allowed: bool,
        ruled_by: Resource<'_>,
        detail: &dyn Fn() -> String,
    ) {
        let Question { request, operation, resource } = question;
        let (client, api_key) = (&request.connection, request.header.api_key);
        let kind = audit_kinds::of(request, operation);
        if !self.trail.wants(kind, is_allowed)
            || (is_allowed
                && !self.stands_in
                && audit_kinds::is_recorded_elsewhere(self.side, request, operation))
        {
            return;
        }
        let event = || self.of_decision(question, kind, is_allowed, ruled_by);
        if !is_allowed {
            // After any topic, the cluster is asked for.
            if resource != Resource::AnyTopic {
                self.trail.record(event());
            }
        } else if kind == Kind::Admin && !audit_kinds::is_poll(request) {
            self.record_changes(question, &event(), detail);
        } else if client.is_enveloped {
            // The id of its connection does not tell clients apart.
            self.trail.record(Event { noted: true, ..event() });
        } else {
            // The listeners for clients and those for controllers number their connections separately.
            let is_of_broker = self.side == Side::Broker || client.is_forwarded();
            self.trail.note(kind, (client.id, is_of_broker, api_key, operation, resource), &event);
        }
    }

    #[cold]
    fn record_changes(&self, question: Question<'_>, event: &Event, detail: &dyn Fn() -> String) {
        let Question { request, resource, .. } = question;
        // The handler refuses a malformed request.
        let mut details = audit_details::of_request(request).unwrap_or_default();
        if details.is_empty() {
            details.push(detail());
        }
        for detail in details {
            // Such a change may delete its own line, or keep it from being written.
            if self.is_own_topic(resource) {
                let Event { principal, address, request, .. } = event;
                tracing::warn!(?principal, %address, %request, ?detail, "a change of the audit topic is allowed");
            }
            self.trail.record(Event { detail, ..event.clone() });
        }
    }

    /// What has decided; empty if the ACLs have changed since.
    #[cold]
    pub(super) fn rule(
        &self,
        client: &ConnectionContext,
        operation: Operation,
        resource: Resource<'_>,
        is_allowed: bool,
    ) -> String {
        let Some(policy) = &self.policy else { return "no authorizer".to_owned() };
        match policy.rule(client, operation, resource) {
            (allows, rule) if allows == is_allowed => rule,
            _ if !self.guards(resource) || only_reads(operation) => String::new(),
            (true, _) => "the audit topic needs an ACL with its name".to_owned(),
            (false, _) => self.rule(client, Operation::ClusterAction, Resource::Cluster, true),
        }
    }
}

fn only_reads(operation: Operation) -> bool {
    matches!(operation, Operation::Read | Operation::Describe | Operation::DescribeConfigs)
}
