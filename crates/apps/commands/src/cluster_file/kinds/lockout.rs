//! Whether a change of users or ACLs locks out this user, a node or a service.
//!
//! What is certainly needed is never pruned. What may be needed, as far as a client can tell, needs `--yes`.

use std::collections::BTreeSet;

use client::admin::acls::{Acl, AclOperation, CLUSTER_NAME, PermissionType, ResourceType, WILDCARD};
use client::admin::{Admin, FencedBrokers};
use operations::refusals;
use security::Principal;
use security::acl::{Client, StandardAuthorizer};
use security::sasl::{ADMINISTRATOR, NODE};
use types::Uuid;

use crate::acl::authorizer_settings::AuthorizerSettings;
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::Plan;
use crate::cluster_file::session::Login;

pub(super) const NEEDED: &str = "not pruned, because this command, a node or a service needs them";

/// The users of `milena security create` and `milena security grant`.
const BUILT_IN: [&str; 6] = [ADMINISTRATOR, NODE, "registry", "connect", "amqp", "rest"];

/// The users that `--prune` keeps.
pub(super) struct NeededUsers {
    names: BTreeSet<String>,
    nodes_may_use_scram: bool,
}

impl NeededUsers {
    pub(super) async fn read(admin: &Admin, login: &Login) -> Self {
        let super_users = AuthorizerSettings::read(admin).await.super_users.unwrap_or_default();
        let names = super_users.iter().map(Principal::name).chain(BUILT_IN).chain(login.user.as_deref());
        let names = names.map(str::to_owned).collect();
        let mechanism = async {
            let id = admin.describe_cluster(FencedBrokers::Excluded).await.ok()?.nodes.first()?.id;
            refusals::broker_setting(admin, id, "sasl.mechanism.inter.broker.protocol").await
        };
        Self { names, nodes_may_use_scram: mechanism.await.is_none_or(|name| name.starts_with("SCRAM")) }
    }

    pub(super) fn protection(&self, name: &str) -> Option<&'static str> {
        self.names.contains(name).then_some(NEEDED)
    }

    /// The risk in deleting any other user. Brokers do not reveal their own user names.
    pub(super) fn risk(&self) -> Option<String> {
        self.nodes_may_use_scram
            .then(|| "deletes users, although the brokers may authenticate with SCRAM".to_owned())
    }
}

/// Only nodes need CLUSTER_ACTION.
pub(super) fn protection(acl: &Acl) -> Option<&'static str> {
    let is_built_in = acl.principal.strip_prefix("User:").is_some_and(|name| BUILT_IN.contains(&name));
    let is_needed = is_built_in || acl.operation == AclOperation::ClusterAction;
    (is_needed && acl.permission_type == PermissionType::Allow).then_some(NEEDED)
}

/// Checks who loses the permission to change ACLs, or to act as a node, when the ACLs go from `before` to `after`.
pub(super) async fn check(
    admin: &Admin,
    login: &Login,
    [before, after]: [&BTreeSet<Acl>; 2],
    section: &Node,
    plan: &mut Plan<'_>,
) {
    let settings = AuthorizerSettings::read(admin).await;
    let of_cluster = |acl: &&Acl| acl.resource_type == ResourceType::Cluster;
    let authorizers = [before, after].map(|acls| {
        let super_users = settings.super_users.iter().flatten().cloned();
        let mut authorizer = StandardAuthorizer::new(super_users, settings.if_no_acl.unwrap_or_default());
        // The addresses of clients are not known, so each ACL counts for all of them.
        for (id, acl) in (1..).zip(acls.iter().filter(of_cluster)) {
            authorizer.insert(Uuid::from_halves(1, id), Acl { host: WILDCARD.to_owned(), ..acl.clone() });
        }
        authorizer
    });
    let loses = |principal: &Principal, operation| {
        let client = Client::new(principal, None).with_groups(std::slice::from_ref(principal));
        let decide = |it: &StandardAuthorizer| {
            it.authorize(client, operation, ResourceType::Cluster, CLUSTER_NAME).is_allowed()
        };
        decide(&authorizers[0]) && !decide(&authorizers[1])
    };
    let own = login.user.as_deref().map(Principal::user);
    if let Some(own) = own.as_ref().filter(|own| loses(own, AclOperation::Alter)) {
        return plan.reject(section.mistake(format!(
            "these ACLs would lock you out: {own} would lose ALTER on the cluster, which is needed to change ACLs; \
             allow it in the file, or apply the file as another user"
        )));
    }
    let named = before.iter().filter(of_cluster).filter_map(|acl| acl.principal.parse().ok());
    for principal in BTreeSet::from_iter(named.chain([Principal::ANONYMOUS.clone(), Principal::user(NODE)])) {
        if loses(&principal, AclOperation::ClusterAction) {
            plan.risks.insert(format!("takes CLUSTER_ACTION from {principal}, which may be a node"));
        } else if (own.is_none() || principal.is_group()) && loses(&principal, AclOperation::Alter) {
            plan.risks.insert(format!("takes ALTER on the cluster from {principal}, which may be you"));
        }
    }
}
