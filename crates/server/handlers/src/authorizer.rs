//! Authorization. Every handler checks it before it does anything.

mod acl_policy;
pub(crate) mod audit_details;
mod audit_events;
mod audit_kinds;
mod audit_resets;
mod audited;
#[cfg(test)]
mod audited_test;

use std::fmt::Debug;
use std::sync::Arc;

use net::{ConnectionContext, Request};

pub use self::acl_policy::AclPolicy;
pub use self::audited::Audited;
use self::audited::Question;

/// What a client wants to do (KIP-11's operations).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
#[repr(i8)]
pub enum Operation {
    Read = 3,
    Write = 4,
    Create = 5,
    Delete = 6,
    Alter = 7,
    Describe = 8,
    ClusterAction = 9,
    DescribeConfigs = 10,
    AlterConfigs = 11,
    IdempotentWrite = 12,
    CreateTokens = 13,
    DescribeTokens = 14,
    TwoPhaseCommit = 15,
}

/// What a client wants to do it to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Resource<'a> {
    /// The cluster.
    Cluster,
    /// A topic.
    Topic(&'a str),
    /// Any topic at all: whether there is one, existing or not, to which it may be done (KIP-679).
    AnyTopic,
    /// A group.
    Group(&'a str),
    /// A transactional id.
    TransactionalId(&'a str),
    /// A delegation token, by its id.
    DelegationToken(&'a str),
    /// The owner of delegation tokens, such as `User:ann` (KIP-373).
    User(&'a str),
}

/// The message for clients that may not do this to a topic or another resource, if the response has a field for it.
pub(crate) const DENIED: &str = "not allowed on this resource";

/// The message for clients that may not do this to the cluster, if the response has a field for it.
pub(crate) const CLUSTER_DENIED: &str = "not allowed on this cluster";

/// Rules of access.
pub trait AccessPolicy: Debug + Send + Sync {
    /// Whether the client of this connection may do it.
    fn allows(&self, client: &ConnectionContext, operation: Operation, resource: Resource<'_>) -> bool;

    /// As [`AccessPolicy::allows`], where nothing is refused without it: the client only sees less, or other rights suffice.
    fn would_allow(&self, client: &ConnectionContext, operation: Operation, resource: Resource<'_>) -> bool {
        self.allows(client, operation, resource)
    }

    /// Whether clients can describe and change the rules.
    fn keeps_acls(&self) -> bool {
        false
    }
}

/// Decides what is allowed.
#[derive(Clone, Debug, Default)]
pub enum Authorizer {
    /// Everybody may do everything: the node has no authorizer (`authorizer.class.name`).
    #[default]
    AllowAll,
    /// What the policy allows.
    Policy(Arc<dyn AccessPolicy>),
    /// Either of them, with an audit trail.
    Audited(Arc<Audited>),
}

impl Authorizer {
    /// Whether the client of this request may do it.
    #[inline]
    pub fn allows(&self, request: &Request, operation: Operation, resource: Resource<'_>) -> bool {
        self.allows_change(request, operation, resource, &String::new)
    }

    /// As [`Authorizer::allows`], with words for the audit trail on what is changed.
    pub(crate) fn allows_change(
        &self,
        request: &Request,
        operation: Operation,
        resource: Resource<'_>,
        detail: &dyn Fn() -> String,
    ) -> bool {
        match self {
            Self::AllowAll => true,
            Self::Policy(policy) => policy.allows(&request.connection, operation, resource),
            Self::Audited(audited) => audited.allows(Question { request, operation, resource }, detail),
        }
    }

    /// As [`Authorizer::allows`], for one of several rights that suffice: lacking it is no refusal.
    pub(crate) fn suffices(&self, request: &Request, operation: Operation, resource: Resource<'_>) -> bool {
        let is_allowed = self.would_allow(&request.connection, operation, resource);
        if is_allowed && let Self::Audited(audited) = self {
            audited.record(Question { request, operation, resource }, true, resource, &String::new);
        }
        is_allowed
    }

    /// Whether a right on the cluster allows this change of a topic. It never does for the topic of the audit trail.
    pub(crate) fn cluster_suffices(
        &self,
        request: &Request,
        operation: Operation,
        topic: &str,
        detail: &dyn Fn() -> String,
    ) -> bool {
        let is_allowed = !self.is_audit_topic(topic)
            && self.would_allow(&request.connection, operation, Resource::Cluster);
        if is_allowed && let Self::Audited(audited) = self {
            let question = Question { request, operation, resource: Resource::Topic(topic) };
            audited.record(question, true, Resource::Cluster, detail);
        }
        is_allowed
    }

    /// Whether the node writes its audit trail to this topic.
    pub(crate) fn is_audit_topic(&self, name: &str) -> bool {
        matches!(self, Self::Audited(audited) if audited.guards(Resource::Topic(name)))
    }

    /// As [`Authorizer::allows`], where nothing is refused without it: the client only sees less, or other rights suffice. It is not
    /// logged.
    pub(crate) fn would_allow(
        &self,
        client: &ConnectionContext,
        operation: Operation,
        resource: Resource<'_>,
    ) -> bool {
        match self {
            Self::AllowAll => true,
            Self::Policy(policy) => policy.would_allow(client, operation, resource),
            Self::Audited(audited) => audited.would_allow(client, operation, resource),
        }
    }

    /// Whether clients can describe and change the rules.
    pub(crate) fn keeps_acls(&self) -> bool {
        match self {
            Self::AllowAll => false,
            Self::Policy(policy) => policy.keeps_acls(),
            Self::Audited(audited) => audited.policy.is_some(),
        }
    }

    /// The operations this client may do to a resource, as a set of bits by operation number (KIP-430).
    pub fn allowed_operations(&self, client: &ConnectionContext, resource: Resource<'_>) -> i32 {
        let all: &[Operation] = match resource {
            Resource::Cluster => &[
                Operation::Create,
                Operation::Alter,
                Operation::Describe,
                Operation::ClusterAction,
                Operation::DescribeConfigs,
                Operation::AlterConfigs,
                Operation::IdempotentWrite,
            ],
            Resource::Topic(_) | Resource::AnyTopic => &[
                Operation::Read,
                Operation::Write,
                Operation::Create,
                Operation::Delete,
                Operation::Alter,
                Operation::Describe,
                Operation::DescribeConfigs,
                Operation::AlterConfigs,
            ],
            Resource::Group(_) => &[
                Operation::Read,
                Operation::Delete,
                Operation::Describe,
                Operation::DescribeConfigs,
                Operation::AlterConfigs,
            ],
            Resource::DelegationToken(_) => &[Operation::Describe],
            Resource::User(_) => &[Operation::CreateTokens, Operation::DescribeTokens],
            Resource::TransactionalId(_) => {
                &[Operation::Write, Operation::Describe, Operation::TwoPhaseCommit]
            }
        };
        let allowed = all.iter().filter(|operation| self.would_allow(client, **operation, resource));
        allowed.fold(0, |bits, operation| bits | 1 << *operation as i8)
    }
}
