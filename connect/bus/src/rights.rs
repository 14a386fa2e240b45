//! Whether the author of a rule still has the rights that it needs.
//!
//! The brokers decide when a rule is saved. The worker keeps no password, so later it evaluates their ACLs itself.

use client::admin::Admin;
use client::{ClientError, ErrorCode, Uuid};
use security::Principal;
use security::acl::{
    Acl, AclFilter, AclOperation, CLUSTER_NAME, Client, IfNoAcl, ResourceType, StandardAuthorizer,
};
use serde::{Deserialize, Serialize};

use crate::model::Rule;

/// An operation on a topic.
pub(crate) type Need<'a> = (AclOperation, &'a str);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Author {
    /// `None` without logins, and for a token.
    pub user: Option<String>,
    pub basis: Basis,
}

/// Why an author had the rights.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Basis {
    /// The cluster has no authorizer, or the author can change ACLs without an ACL for that.
    #[default]
    Unlimited,
    Acls,
    /// Also by `allow.everyone.if.no.acl.found`.
    AclsOrNone,
}

pub(crate) struct Acls {
    strict: StandardAuthorizer,
    lenient: StandardAuthorizer,
}

pub(crate) fn needs<'a>(bus: &'a str, rule: &'a Rule) -> Vec<Need<'a>> {
    let written = rule.topics().chain(rule.schedule.as_ref().map(|_| bus));
    [(AclOperation::Read, bus)].into_iter().chain(written.map(|topic| (AclOperation::Write, topic))).collect()
}

impl Acls {
    /// `None` if the cluster has no authorizer.
    pub async fn read(admin: &Admin) -> Result<Option<Self>, ClientError> {
        match admin.describe_acls(&AclFilter::EVERY).await {
            Err(error) if error.code() == Some(ErrorCode::SecurityDisabled) => Ok(None),
            acls => Ok(Some(Self::new(&acls?))),
        }
    }

    fn new(acls: &[Acl]) -> Self {
        let [strict, lenient] = [IfNoAcl::Deny, IfNoAcl::Allow].map(|if_no_acl| {
            let mut authorizer = StandardAuthorizer::new([], if_no_acl);
            acls.iter()
                .zip(0..)
                .for_each(|(acl, id)| authorizer.insert(Uuid::from_halves(1, id), acl.clone()));
            authorizer
        });
        Self { strict, lenient }
    }

    /// Explains the rights that the brokers have confirmed; `None` if the ACLs do not.
    pub fn basis(&self, user: Option<&str>, alters_cluster: bool, needs: &[Need<'_>]) -> Option<Basis> {
        let Some(user) = user else { return alters_cluster.then_some(Basis::Unlimited) };
        let principal = Principal::user(user);
        let client = Client::new(&principal, None);
        let by_acl = self.strict.authorize(client, AclOperation::Alter, ResourceType::Cluster, CLUSTER_NAME);
        if alters_cluster && !by_acl.is_allowed() {
            return Some(Basis::Unlimited);
        }
        let explains =
            |basis: &Basis| self.revoked(&Author { user: Some(user.into()), basis: *basis }, needs).is_none();
        [Basis::Acls, Basis::AclsOrNone]
            .into_iter()
            .find(explains)
            .or(alters_cluster.then_some(Basis::Unlimited))
    }

    /// Names the first right that the author no longer has.
    pub fn revoked(&self, author: &Author, needs: &[Need<'_>]) -> Option<String> {
        let authorizer = match author.basis {
            Basis::Unlimited => return None,
            Basis::Acls => &self.strict,
            Basis::AclsOrNone => &self.lenient,
        };
        let principal = Principal::user(author.user.as_deref().unwrap_or_default());
        let (operation, topic) = needs.iter().find(|(operation, topic)| {
            !authorizer
                .authorize(Client::new(&principal, None), *operation, ResourceType::Topic, topic)
                .is_allowed()
        })?;
        Some(format!("its author {principal} has lost the right {operation:?} on the topic {topic}"))
    }
}

#[cfg(test)]
mod tests {
    use security::acl::{PatternType, PermissionType};

    use super::*;

    const READ: &[Need<'_>] = &[(AclOperation::Read, "shop")];

    fn readable_by(user: &str) -> Acls {
        Acls::new(&[Acl {
            resource_type: ResourceType::Topic,
            pattern_type: PatternType::Literal,
            resource_name: "shop".into(),
            principal: format!("User:{user}"),
            host: "*".into(),
            operation: AclOperation::Read,
            permission_type: PermissionType::Allow,
        }])
    }

    #[test]
    fn a_right_ends_with_its_basis() {
        let (none, own, other) = (Acls::new(&[]), readable_by("ann"), readable_by("bob"));
        for (before, alters_cluster, after, is_revoked) in [
            (&own, false, &own, false),
            (&own, false, &none, true),
            (&none, false, &none, false),
            (&none, false, &other, true),
            (&none, true, &other, false),
        ] {
            let basis = before.basis(Some("ann"), alters_cluster, READ).unwrap();
            assert_eq!(
                after.revoked(&Author { user: Some("ann".into()), basis }, READ).is_some(),
                is_revoked
            );
        }
    }

    #[test]
    fn a_right_that_the_acls_do_not_explain_gives_no_basis() {
        assert_eq!([Some("ann"), None].map(|user| readable_by("bob").basis(user, false, READ)), [None, None]);
    }
}
