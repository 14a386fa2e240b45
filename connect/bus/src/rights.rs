//! Whether the author of a rule still has the rights that it needs.
//!
//! The brokers decide when a rule is saved. The worker keeps no password, so later it evaluates their ACLs itself, and
//! checks that the user still exists.

use std::collections::BTreeSet;

use client::admin::Admin;
use client::{ClientError, ErrorCode, Uuid};
use security::Principal;
use security::acl::{
    Acl, AclFilter, AclOperation, CLUSTER_NAME, Client, Decision, IfNoAcl, ResourceType, StandardAuthorizer,
};
use security::sasl::ADMINISTRATOR;
use serde::{Deserialize, Serialize};
use types::base64;

use crate::model::Rule;

/// An operation on a topic.
pub(crate) type Need<'a> = (AclOperation, &'a str);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Author {
    /// `None` without logins, and for a token.
    pub user: Option<String>,
    /// The claim `sub` of the author's token, which is its name in ACLs unless the brokers read another claim.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    pub basis: Basis,
    /// Whether the user had SCRAM credentials, so that their absence means that the user was deleted. Earlier releases did not store this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_scram_user: Option<bool>,
    /// Whether a router has seen that the user was deleted. A new user with the same name is not the author.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_deleted: bool,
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
    /// The ACLs for the subject of a token do not explain them, as with the permissions of a group. Only a denial ends them.
    NotDenied,
}

/// What the cluster says about authors at one moment.
#[derive(Default)]
pub(crate) struct Rights {
    /// `None` if the cluster has no authorizer.
    acls: Option<Acls>,
    scram_users: BTreeSet<String>,
    /// The administrator can have an initial password, with which it is not among the SCRAM users.
    is_administrator_deleted: bool,
}

struct Acls {
    strict: StandardAuthorizer,
    lenient: StandardAuthorizer,
}

pub(crate) fn needs<'a>(bus: &'a str, rule: &'a Rule) -> Vec<Need<'a>> {
    let written = rule.topics().chain(rule.schedule.as_ref().map(|_| bus));
    [(AclOperation::Read, bus)].into_iter().chain(written.map(|topic| (AclOperation::Write, topic))).collect()
}

fn subject_of(token: &str) -> Option<String> {
    let claims: serde_json::Value =
        serde_json::from_slice(&base64::decode_url(token.split('.').nth(1)?)?).ok()?;
    claims["sub"].as_str().map(Into::into)
}

impl Author {
    /// Whether [`Rights::revoked`] can ever apply.
    pub fn is_revocable(&self) -> bool {
        self.user.as_deref().is_some_and(|user| user == ADMINISTRATOR || self.is_scram_user != Some(false))
            || self.basis != Basis::Unlimited
    }
}

impl Rights {
    pub async fn read(admin: &Admin) -> Result<Self, ClientError> {
        let scram_users = match admin.describe_scram_credentials(None).await {
            Err(ClientError::UnsupportedApi { .. }) => BTreeSet::new(),
            users => users?.into_keys().collect(),
        };
        let is_administrator_deleted = !scram_users.contains(ADMINISTRATOR)
            && match admin.describe_scram_credentials(Some(&[ADMINISTRATOR.to_owned()])).await {
                Err(ClientError::UnsupportedApi { .. }) => false,
                users => {
                    users?.into_values().any(|found| found.is_ok_and(|credentials| credentials.is_empty()))
                }
            };
        Ok(Self { acls: Acls::read(admin).await?, scram_users, is_administrator_deleted })
    }

    /// The author with the rights that the brokers have confirmed; `None` if the ACLs do not explain them.
    pub fn author(&self, user: Option<&str>, alters_cluster: bool, needs: &[Need<'_>]) -> Option<Author> {
        let basis =
            self.acls.as_ref().map_or(Some(Basis::Unlimited), |it| it.basis(user, alters_cluster, needs))?;
        let is_scram_user = user.map(|user| self.scram_users.contains(user));
        Some(Author { user: user.map(Into::into), subject: None, basis, is_scram_user, is_deleted: false })
    }

    /// As [`Self::author`], for a user with Alter on the cluster who has sent this token.
    pub fn author_with_token(&self, token: &str, needs: &[Need<'_>]) -> Author {
        let (Some(acls), Some(subject)) = (&self.acls, subject_of(token)) else { return Author::default() };
        let explains = |basis: &Basis| acls.revoked(&subject, *basis, needs).is_none();
        let basis = [Basis::Acls, Basis::NotDenied].into_iter().find(explains).unwrap_or_default();
        Author { subject: Some(subject), basis, ..Author::default() }
    }

    /// Whether the author is not among the users now.
    pub fn lacks(&self, author: &Author) -> bool {
        let Some(user) = &author.user else { return false };
        let is_scram_user = match user.as_str() {
            ADMINISTRATOR => self.is_administrator_deleted || author.is_scram_user == Some(true),
            _ => author.is_scram_user.unwrap_or(!self.scram_users.is_empty()),
        };
        is_scram_user && !self.scram_users.contains(user)
    }

    /// Why the author may no longer do this.
    pub fn revoked(&self, author: &Author, needs: &[Need<'_>]) -> Option<String> {
        let user = author.user.as_deref().or(author.subject.as_deref()).unwrap_or_default();
        if author.is_deleted || self.lacks(author) {
            return Some(format!("its author {} was deleted", Principal::user(user)));
        }
        self.acls.as_ref()?.revoked(user, author.basis, needs)
    }
}

impl Acls {
    /// `None` if the cluster has no authorizer.
    async fn read(admin: &Admin) -> Result<Option<Self>, ClientError> {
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
    fn basis(&self, user: Option<&str>, alters_cluster: bool, needs: &[Need<'_>]) -> Option<Basis> {
        let Some(user) = user else { return alters_cluster.then_some(Basis::Unlimited) };
        let principal = Principal::user(user);
        let client = Client::new(&principal, None);
        let by_acl = self.strict.authorize(client, AclOperation::Alter, ResourceType::Cluster, CLUSTER_NAME);
        if alters_cluster && !by_acl.is_allowed() {
            return Some(Basis::Unlimited);
        }
        let explains = |basis: &Basis| self.revoked(user, *basis, needs).is_none();
        [Basis::Acls, Basis::AclsOrNone]
            .into_iter()
            .find(explains)
            .or(alters_cluster.then_some(Basis::Unlimited))
    }

    /// Names the first right that the author no longer has.
    fn revoked(&self, user: &str, basis: Basis, needs: &[Need<'_>]) -> Option<String> {
        let authorizer = match basis {
            Basis::Unlimited => return None,
            Basis::Acls | Basis::NotDenied => &self.strict,
            Basis::AclsOrNone => &self.lenient,
        };
        let principal = Principal::user(user);
        // Brokers apply the denials of all groups to a user with a password. The groups in a token may have changed since.
        let client = Client::new(&principal, None);
        let (operation, topic) = needs.iter().find(|(operation, topic)| {
            let decide = |client| authorizer.authorize(client, *operation, ResourceType::Topic, topic);
            match basis {
                Basis::NotDenied => matches!(decide(client), Decision::DeniedBy(_)),
                _ => !decide(client.with_unknown_groups()).is_allowed(),
            }
        })?;
        Some(format!("its author {principal} has lost the right {operation:?} on the topic {topic}"))
    }
}

#[cfg(test)]
mod tests {
    use security::acl::{PatternType, PermissionType};

    use super::*;

    const READ: &[Need<'_>] = &[(AclOperation::Read, "shop")];

    fn reading(principal: &str, permission_type: PermissionType) -> Acl {
        Acl {
            resource_type: ResourceType::Topic,
            pattern_type: PatternType::Literal,
            resource_name: "shop".into(),
            principal: principal.into(),
            host: "*".into(),
            operation: AclOperation::Read,
            permission_type,
        }
    }

    fn readable_by(user: &str) -> Acls {
        Acls::new(&[reading(&format!("User:{user}"), PermissionType::Allow)])
    }

    #[test]
    fn the_subject_of_a_token_loses_a_right_with_its_acl_or_by_a_denial() {
        let token = format!("e30.{}.c2ln", base64::encode_url(br#"{"sub":"ann"}"#));
        let [allowed, by_group, denied] = [
            reading("User:ann", PermissionType::Allow),
            reading("Group:staff", PermissionType::Allow),
            reading("User:ann", PermissionType::Deny),
        ]
        .map(|acl| Rights { acls: Some(Acls::new(&[acl])), ..Rights::default() });
        for (before, expected) in [(&allowed, [false, true, true]), (&by_group, [false, false, true])] {
            let author = before.author_with_token(&token, READ);
            assert_eq!(
                [&allowed, &by_group, &denied].map(|now| now.revoked(&author, READ).is_some()),
                expected
            );
        }
    }

    #[test]
    fn the_denial_of_any_group_ends_a_right() {
        let denying = Acls::new(&[
            reading("User:ann", PermissionType::Allow),
            reading("Group:guests", PermissionType::Deny),
        ]);
        assert!(denying.revoked("ann", Basis::Acls, READ).is_some());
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
            assert_eq!(after.revoked("ann", basis, READ).is_some(), is_revoked);
        }
    }

    #[test]
    fn a_deleted_user_loses_all_rights_even_if_the_acls_stay() {
        let with = |users: &[&str]| Rights {
            acls: Some(readable_by("ann")),
            scram_users: users.iter().map(|user| user.to_string()).collect(),
            is_administrator_deleted: false,
        };
        let (before, after) = (with(&["ann", "bob"]), with(&["bob"]));
        for alters_cluster in [false, true] {
            let author = before.author(Some("ann"), alters_cluster, READ).unwrap();
            assert!(author.is_revocable() && before.revoked(&author, READ).is_none());
            assert_eq!(after.revoked(&author, READ).unwrap(), "its author User:ann was deleted");
            assert!(before.revoked(&Author { is_deleted: true, ..author }, READ).is_some());
        }
        let of_plain = after.author(Some("ann"), false, READ).unwrap();
        assert_eq!(after.revoked(&of_plain, READ), None);
        let earlier: Author = serde_json::from_str(r#"{"user":"ann","basis":"acls"}"#).unwrap();
        assert_eq!(
            [before, after, with(&[])].map(|it| it.revoked(&earlier, READ).is_some()),
            [false, true, false]
        );
    }

    #[test]
    fn an_administrator_with_an_initial_password_loses_its_rights_only_by_a_deletion() {
        let with = |is_administrator_deleted| Rights {
            acls: None,
            scram_users: ["connect".to_owned()].into(),
            is_administrator_deleted,
        };
        let author = with(false).author(Some("admin"), true, READ).unwrap();
        let earlier = Author { is_scram_user: None, ..author.clone() };
        for author in [author, earlier] {
            assert!(author.is_revocable());
            assert_eq!([false, true].map(|it| with(it).revoked(&author, READ).is_some()), [false, true]);
        }
    }

    #[test]
    fn a_right_that_the_acls_do_not_explain_gives_no_basis() {
        assert_eq!([Some("ann"), None].map(|user| readable_by("bob").basis(user, false, READ)), [None, None]);
    }
}
