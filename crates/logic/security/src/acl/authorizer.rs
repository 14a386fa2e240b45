//! The decision about a request, and the rule that made it.

use std::collections::{BTreeMap, BTreeSet};

use core::net::IpAddr;
use std::sync::Arc;

use types::Uuid;

use super::entry::Acl;
use super::filter::AclFilter;
use super::patterns::{Implied, Patterns, Rule, Rules};
use super::words::{AclOperation, ResourceType};
use crate::{ParsePrincipalError, Principal};

/// Kafka's `StandardAuthorizer`: the ACLs of the metadata log with an index.
///
/// The node builds it from an image, and changes a copy with every change of the image: [`Self::insert`] for an
/// `AccessControlEntryRecord`, [`Self::remove`] for a `RemoveAccessControlEntryRecord`. A copy costs time in proportion to
/// the number of ACLs.
#[derive(Clone, Debug)]
pub struct StandardAuthorizer {
    super_users: BTreeSet<Principal>,
    if_no_acl: IfNoAcl,
    by_id: BTreeMap<Uuid, Arc<Rule>>,
    by_type: BTreeMap<ResourceType, Patterns>,
}

/// What happens to a resource without any ACL (`allow.everyone.if.no.acl.found`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum IfNoAcl {
    /// Only super users may use it.
    #[default]
    Deny,
    /// Everybody may use it.
    Allow,
}

/// Who asks.
#[derive(Clone, Copy, Debug)]
pub struct Client<'a> {
    pub(super) principal: &'a Principal,
    pub(super) host: Option<IpAddr>,
    /// `None`: unknown.
    pub(super) groups: Option<&'a [Principal]>,
}

/// An answer and its reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision<'a> {
    /// Allowed: the principal is in `super.users`.
    SuperUser,
    /// Allowed by this ACL, and no other one denies it.
    AllowedBy(&'a Acl),
    /// Denied by this ACL, whatever others allow.
    DeniedBy(&'a Acl),
    /// Denied: the resource has ACLs, and none of them applies to the request.
    NoAclApplies,
    /// The resource has no ACLs, and the setting decides.
    NoAclFound(IfNoAcl),
}

impl StandardAuthorizer {
    /// An authorizer without ACLs.
    pub fn new(super_users: impl IntoIterator<Item = Principal>, if_no_acl: IfNoAcl) -> Self {
        Self {
            super_users: super_users.into_iter().collect(),
            if_no_acl,
            by_id: BTreeMap::new(),
            by_type: BTreeMap::new(),
        }
    }

    /// Adds an ACL; replaces the one with the same id.
    pub fn insert(&mut self, id: Uuid, acl: Acl) {
        self.remove(id);
        let rule = Arc::new(Rule::new(id, acl));
        self.by_type.entry(rule.acl.resource_type).or_default().insert(Arc::clone(&rule));
        self.by_id.insert(id, rule);
    }

    /// Removes an ACL; false if there is none with this id.
    pub fn remove(&mut self, id: Uuid) -> bool {
        let Some(rule) = self.by_id.remove(&id) else { return false };
        if let Some(patterns) = self.by_type.get_mut(&rule.acl.resource_type) {
            patterns.remove(&rule);
            if patterns.is_empty() {
                self.by_type.remove(&rule.acl.resource_type);
            }
        }
        true
    }

    /// The ACLs that a filter takes, with their ids, in the order of the ids.
    pub fn matching<'a>(&'a self, filter: &'a AclFilter) -> impl Iterator<Item = (Uuid, &'a Acl)> {
        let all = self.by_id.iter().map(|(id, rule)| (*id, &rule.acl));
        all.filter(|(_, acl)| filter.matches(acl))
    }

    /// The number of ACLs.
    pub fn len(&self) -> usize {
        self.by_id.len()
    }

    /// Whether there are no ACLs.
    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    /// Whether a principal may do everything. A node that has not yet read its ACLs serves only these.
    pub fn is_super_user(&self, principal: &Principal) -> bool {
        self.super_users.contains(principal)
    }

    /// Whether the client may do this to the resource, and why.
    ///
    /// If several ACLs deny it or several allow it, the decision names the one with the most specific pattern.
    pub fn authorize<'a>(
        &'a self,
        client: Client<'_>,
        operation: AclOperation,
        resource_type: ResourceType,
        resource_name: &str,
    ) -> Decision<'a> {
        if self.is_super_user(client.principal) {
            return Decision::SuperUser;
        }
        let Some(patterns) = self.by_type.get(&resource_type) else {
            return Decision::NoAclFound(self.if_no_acl);
        };
        let mut decision = Decision::NoAclFound(self.if_no_acl);
        for rules in patterns.applying_to(resource_name) {
            match rules.decisive(&client, operation, Implied::Yes) {
                Some(rule) if !rule.allows() => return Decision::DeniedBy(&rule.acl),
                Some(rule) if !matches!(decision, Decision::AllowedBy(_)) => {
                    decision = Decision::AllowedBy(&rule.acl);
                }
                None if matches!(decision, Decision::NoAclFound(_)) => decision = Decision::NoAclApplies,
                _ => {}
            }
        }
        decision
    }

    /// Whether there may be a resource of this type, existing or not, to which the client may do this (KIP-679).
    ///
    /// As in Kafka, ACLs for one operation imply no other one here, and a resource that Kafka names itself is tried first.
    pub fn authorize_by_resource_type(
        &self,
        client: Client<'_>,
        operation: AclOperation,
        resource_type: ResourceType,
    ) -> bool {
        if self.authorize(client, operation, resource_type, "hardcode").is_allowed() {
            return true;
        }
        let Some(patterns) = self.by_type.get(&resource_type) else { return false };
        let allows = |rules: &Rules| rules.decisive(&client, operation, Implied::No).map(Rule::allows);
        if let Some(allowed) = patterns.wildcard().and_then(allows) {
            return allowed;
        }
        patterns.named().any(|(name, rules)| {
            allows(rules) == Some(true)
                && !patterns.prefixes_of(name).any(|prefix| allows(prefix) == Some(false))
        })
    }
}

impl<'a> Client<'a> {
    /// A client at this address; `None` on a stream that is no socket, to which only ACLs for every host apply.
    pub fn new(principal: &'a Principal, host: Option<IpAddr>) -> Self {
        // Java knows an IPv4 address that is wrapped in an IPv6 one as IPv4.
        Self { principal, host: host.map(|address| address.to_canonical()), groups: Some(&[]) }
    }

    /// The same as a member of these groups. No group makes it a super user.
    #[must_use]
    pub fn with_groups(self, groups: &'a [Principal]) -> Self {
        Self { groups: Some(groups), ..self }
    }

    /// The same if it may be in any group: what is denied to one is denied to it, and what is allowed to one does not count.
    #[must_use]
    pub fn with_unknown_groups(self) -> Self {
        Self { groups: None, ..self }
    }
}

impl Decision<'_> {
    /// Whether the client may.
    pub fn is_allowed(&self) -> bool {
        match self {
            Self::SuperUser | Self::AllowedBy(_) | Self::NoAclFound(IfNoAcl::Allow) => true,
            Self::DeniedBy(_) | Self::NoAclApplies | Self::NoAclFound(IfNoAcl::Deny) => false,
        }
    }
}

/// The principals of `super.users`: separated by semicolons, because distinguished names contain commas.
///
/// # Errors
/// If one of them is not a principal.
pub fn parse_super_users(text: &str) -> Result<Vec<Principal>, ParsePrincipalError> {
    text.split(';').map(str::trim).filter(|user| !user.is_empty()).map(str::parse).collect()
}
