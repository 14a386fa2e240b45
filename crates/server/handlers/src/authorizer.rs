//! Authorization. Every handler checks it before it does anything.

mod acl_policy;

use std::fmt::Debug;
use std::sync::Arc;

use net::ConnectionContext;

pub use self::acl_policy::AclPolicy;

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
}

impl Authorizer {
    /// Whether the client of this connection may do it.
    pub fn allows(&self, client: &ConnectionContext, operation: Operation, resource: Resource<'_>) -> bool {
        match self {
            Self::AllowAll => true,
            Self::Policy(policy) => policy.allows(client, operation, resource),
        }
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
        }
    }

    /// Whether clients can describe and change the rules.
    pub(crate) fn keeps_acls(&self) -> bool {
        match self {
            Self::AllowAll => false,
            Self::Policy(policy) => policy.keeps_acls(),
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
