//! The index of ACLs: a request looks only at the patterns that apply to its resource, and there only at its principal.

use std::collections::BTreeMap;

use core::net::IpAddr;
use std::ops::Bound;
use std::sync::Arc;

use types::Uuid;

use super::address_range::AddressRange;
use super::authorizer::Client;
use super::entry::Acl;
use super::words::{AclOperation, PatternType, PermissionType, WILDCARD};
use crate::Principal;

/// The ACLs of one type of resource.
#[derive(Clone, Debug, Default)]
pub(super) struct Patterns {
    literal: BTreeMap<Box<str>, Rules>,
    prefixed: BTreeMap<Box<str>, Rules>,
}

/// The ACLs of one pattern by principal; never empty.
#[derive(Clone, Debug, Default)]
pub(super) struct Rules(BTreeMap<Principal, Vec<Arc<Rule>>>);

/// An ACL and what is compared for each request.
#[derive(Debug)]
pub(super) struct Rule {
    id: Uuid,
    /// `None`: an ACL that no principal can have, which only shows that the resource has ACLs.
    principal: Option<Principal>,
    host: Host,
    pub(super) acl: Acl,
}

#[derive(Debug, PartialEq, Eq)]
enum Host {
    Any,
    Address(IpAddr),
    Range(AddressRange),
    /// No address as Java prints it: it is nobody's.
    Nobody,
}

/// Whether an ACL for one operation counts for another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Implied {
    /// To read, write, delete or alter implies to describe.
    Yes,
    /// Only the operation itself, and ALL.
    No,
}

impl Patterns {
    pub(super) fn is_empty(&self) -> bool {
        self.literal.is_empty() && self.prefixed.is_empty()
    }

    pub(super) fn insert(&mut self, rule: Arc<Rule>) {
        let patterns = self.of_type(rule.acl.pattern_type);
        let rules = patterns.entry(rule.acl.resource_name.as_str().into()).or_default();
        rules.0.entry(rule.key()).or_default().push(rule);
    }

    pub(super) fn remove(&mut self, rule: &Rule) {
        let patterns = self.of_type(rule.acl.pattern_type);
        let name = rule.acl.resource_name.as_str();
        let Some(rules) = patterns.get_mut(name) else { return };
        let key = rule.key();
        if let Some(of_principal) = rules.0.get_mut(&key) {
            of_principal.retain(|other| other.id != rule.id);
            if of_principal.is_empty() {
                rules.0.remove(&key);
            }
        }
        if rules.0.is_empty() {
            patterns.remove(name);
        }
    }

    /// The patterns that apply to a resource: its name, the prefixes of its name with the longest first, then `*`.
    pub(super) fn applying_to<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a Rules> {
        let wildcard = self.wildcard();
        self.literal.get(name).into_iter().chain(self.prefixes_of(name)).chain(wildcard)
    }

    /// The pattern that applies to every resource.
    pub(super) fn wildcard(&self) -> Option<&Rules> {
        self.literal.get(WILDCARD)
    }

    /// Every pattern except the wildcard, with its name.
    pub(super) fn named(&self) -> impl Iterator<Item = (&str, &Rules)> {
        let literal = self.literal.iter().filter(|(name, _)| ***name != *WILDCARD);
        literal.chain(&self.prefixed).map(|(name, rules)| (&**name, rules))
    }

    /// The prefixed patterns with which `name` begins, the longest first.
    ///
    /// In the order of texts, the greatest pattern that is not greater than `name` is either a prefix of it, or shares
    /// with it a beginning that is at least as long as every shorter prefix. Each step of the search either finds a prefix
    /// or shortens the name to that beginning, and so leaps over all unrelated patterns.
    pub(super) fn prefixes_of<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a Rules> {
        let mut below = Bound::Included(name);
        std::iter::from_fn(move || {
            loop {
                let (pattern, rules) =
                    self.prefixed.range::<str, _>((Bound::Unbounded, below)).next_back()?;
                let same = pattern.bytes().zip(name.bytes()).take_while(|(one, other)| one == other).count();
                if same == pattern.len() {
                    below = Bound::Excluded(&name[..same]);
                    return Some(rules);
                }
                below = Bound::Included(&name[..name.floor_char_boundary(same)]);
            }
        })
    }

    /// As in Kafka, what is not literal is a prefix; only a program that breaks the rules of CreateAcls writes others.
    fn of_type(&mut self, pattern_type: PatternType) -> &mut BTreeMap<Box<str>, Rules> {
        if pattern_type == PatternType::Literal { &mut self.literal } else { &mut self.prefixed }
    }
}

impl Rules {
    /// The first rule that denies the operation to the client; otherwise the first that allows it.
    pub(super) fn decisive(
        &self,
        client: &Client<'_>,
        operation: AclOperation,
        implied: Implied,
    ) -> Option<&Rule> {
        let groups = match client.groups {
            // A user may have hundreds of groups, and most patterns have no rule for any.
            Some(groups) if !groups.is_empty() && self.of_groups().next().is_some() => groups,
            Some(_) => &[],
            None => {
                let denying = self
                    .of_groups()
                    .find(|rule| !rule.allows() && rule.applies(client.host, operation, implied));
                if denying.is_some() {
                    return denying;
                }
                &[]
            }
        };
        let mut allowing = None;
        for principal in [client.principal, Principal::EVERYBODY].into_iter().chain(groups) {
            for rule in self.0.get(principal).into_iter().flatten() {
                if !rule.applies(client.host, operation, implied) {
                    continue;
                }
                if !rule.allows() {
                    return Some(rule);
                }
                allowing = allowing.or(Some(&**rule));
            }
        }
        allowing
    }

    fn of_groups(&self) -> impl Iterator<Item = &Rule> {
        let groups = self.0.range(Principal::FIRST_GROUP..).take_while(|(principal, _)| principal.is_group());
        groups.flat_map(|(_, rules)| rules).map(|rule| &**rule)
    }
}

impl Rule {
    pub(super) fn new(id: Uuid, acl: Acl) -> Self {
        let principal = acl.principal.split_once(':').map(|(kind, name)| Principal::new(kind, name));
        let host = match acl.host.parse::<IpAddr>() {
            _ if acl.host == WILDCARD => Host::Any,
            Ok(address) if java_text(address) == acl.host => Host::Address(address),
            _ => AddressRange::parse(&acl.host).map_or(Host::Nobody, Host::Range),
        };
        Self { id, principal, host, acl }
    }

    pub(super) fn allows(&self) -> bool {
        self.acl.permission_type == PermissionType::Allow
    }

    /// Under which principal it is found. Nobody is called the empty principal.
    fn key(&self) -> Principal {
        self.principal.clone().unwrap_or_else(|| Principal::new("", ""))
    }

    fn applies(&self, host: Option<IpAddr>, operation: AclOperation, implied: Implied) -> bool {
        let from_there = match self.host {
            Host::Any => true,
            Host::Address(address) => host == Some(address),
            Host::Range(range) => host.is_some_and(|host| range.contains(host)),
            Host::Nobody => false,
        };
        from_there && self.is_for(operation, implied)
    }

    /// Only what is allowed implies more: a user who may not read may still describe.
    fn is_for(&self, operation: AclOperation, implied: Implied) -> bool {
        use AclOperation::{All, Alter, AlterConfigs, Delete, Describe, DescribeConfigs, Read, Write};
        let own = self.acl.operation;
        own == All
            || own == operation
            || (implied == Implied::Yes && self.allows())
                && match operation {
                    Describe => matches!(own, Read | Write | Delete | Alter),
                    DescribeConfigs => own == AlterConfigs,
                    _ => false,
                }
    }
}

/// An address as Java's `getHostAddress` prints it: IPv6 with all of its eight groups.
fn java_text(address: IpAddr) -> String {
    match address {
        IpAddr::V4(address) => address.to_string(),
        IpAddr::V6(address) => address.segments().map(|group| format!("{group:x}")).join(":"),
    }
}
