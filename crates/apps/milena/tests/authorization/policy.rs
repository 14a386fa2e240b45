//! An access policy that denies selected authorizations, and lists all that were checked.

use handlers::{AccessPolicy, Operation, Resource};
use net::ConnectionContext;
use types::Mutex;

/// An authorization as text, such as `Write topic t`.
pub fn words(operation: Operation, resource: Resource<'_>) -> String {
    match resource {
        Resource::Cluster => format!("{operation:?} cluster"),
        Resource::AnyTopic => format!("{operation:?} any topic"),
        Resource::Topic(name) => format!("{operation:?} topic {name}"),
        Resource::Group(name) => format!("{operation:?} group {name}"),
        Resource::TransactionalId(name) => format!("{operation:?} transactional id {name}"),
        Resource::DelegationToken(_) => format!("{operation:?} token"),
        Resource::User(name) => format!("{operation:?} {name}"),
    }
}

/// Denies everything.
#[derive(Debug)]
pub struct DenyingAll;

impl AccessPolicy for DenyingAll {
    fn allows(&self, _client: &ConnectionContext, _operation: Operation, _resource: Resource<'_>) -> bool {
        false
    }
}

/// Allows everything except the authorizations in `denied`.
#[derive(Debug, Default)]
pub struct Denying {
    denied: Vec<&'static str>,
    asked: Mutex<Vec<String>>,
}

impl Denying {
    pub fn new(denied: &[&'static str]) -> Self {
        Self { denied: denied.to_vec(), asked: Mutex::default() }
    }

    /// Every authorization that was checked so far, in order.
    pub fn asked(&self) -> Vec<String> {
        self.asked.lock().clone()
    }
}

impl AccessPolicy for Denying {
    fn allows(&self, _client: &ConnectionContext, operation: Operation, resource: Resource<'_>) -> bool {
        let question = words(operation, resource);
        let is_denied = self.denied.iter().any(|denied| *denied == question);
        self.asked.lock().push(question);
        !is_denied
    }
}
