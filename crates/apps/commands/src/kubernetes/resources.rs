//! The users and ACLs of the values.

use client::admin::acls::{
    Acl, AclFilter, CLUSTER_NAME, PatternType, PermissionType, ResourceType, WILDCARD,
};
use operations::acls::{self, principal};
use terminal::failure::Failure;

use super::api::Api;
use super::cluster::Cluster;
use super::memory::Memory;
use super::plan::{AclRule, Plan};
use super::{stopped, tell};
use crate::security::grant::has_password;

/// Creates the ACLs of the values, and removes the users and ACLs that earlier values had. Others are left alone.
pub(super) fn rights(api: &Api, cluster: &Cluster, plan: &Plan, memory: &mut Memory) -> Result<(), Failure> {
    let users = Vec::from_iter(plan.users.iter().map(|user| user.name.clone()));
    let (gone_users, gone_rules) = memory.gone(plan);
    // A Job that is killed from here on leaves nothing that the next one does not know.
    memory.users = [users.as_slice(), &gone_users].concat();
    memory.acls = [plan.acls.as_slice(), &gone_rules].concat();
    memory.write(api, plan)?;

    let (wanted, admin) = (acls(&plan.acls)?, &cluster.admin);
    if !wanted.is_empty() {
        let outcomes = cluster.wait(admin.create_acls(&wanted))?;
        Failure::of_all(outcomes.into_values().filter_map(Result::err).map(Failure::from))?;
        wanted.iter().for_each(|acl| tell(acls::text(acl)));
    }
    for acl in acls(&gone_rules)?.iter().filter(|acl| !wanted.contains(acl)) {
        cluster.wait(admin.delete_acls(&exactly(acl)))?;
        tell(format_args!("{}: deleted", acls::text(acl)));
    }
    let known = cluster.wait(admin.describe_scram_credentials(None))?;
    for user in gone_users.iter().filter(|user| known.contains_key(*user)) {
        cluster.run("user delete", std::slice::from_ref(user))?;
    }
    let is_unknown = |user: &String| user != WILDCARD && !users.contains(user) && !known.contains_key(user);
    for rule in
        plan.acls.iter().filter(|rule| rule.deny && !rule.user.contains(':') && is_unknown(&rule.user))
    {
        tell(format_args!(
            "warning: acls denies access to {}, but no user with that name has a password",
            rule.user
        ));
    }
    (memory.users, memory.acls) = (users, plan.acls.clone());
    memory.write(api, plan)
}

/// Creates a user, or changes its password.
pub(super) fn user(cluster: &Cluster, name: &str, password: &str) -> Result<(), Failure> {
    if cluster.wait(has_password(&cluster.admin, name, password))? {
        return Ok(());
    }
    let file = cluster.file("password", password)?;
    cluster.run("user set", &[name.to_owned(), format!("--password-file={file}")])
}

fn acls(rules: &[AclRule]) -> Result<Vec<Acl>, Failure> {
    let mut acls = Vec::new();
    for rule in rules {
        let pattern = if rule.prefix { PatternType::Prefixed } else { PatternType::Literal };
        for (resource_type, pattern_type, name) in [
            (ResourceType::Topic, pattern, rule.topic.as_deref()),
            (ResourceType::Group, pattern, rule.group.as_deref()),
            (ResourceType::TransactionalId, pattern, rule.transactional_id.as_deref()),
            (ResourceType::Cluster, PatternType::Literal, rule.cluster.then_some(CLUSTER_NAME)),
        ] {
            let Some(name) = name else { continue };
            for operation in &rule.operations {
                acls.push(Acl {
                    resource_type,
                    pattern_type,
                    resource_name: name.to_owned(),
                    principal: principal::parse(&rule.user).map_err(stopped)?,
                    host: WILDCARD.to_owned(),
                    operation: principal::operation(operation).map_err(stopped)?,
                    permission_type: if rule.deny { PermissionType::Deny } else { PermissionType::Allow },
                });
            }
        }
    }
    Ok(acls)
}

fn exactly(acl: &Acl) -> AclFilter {
    AclFilter {
        resource_type: acl.resource_type,
        resource_name: Some(acl.resource_name.clone()),
        pattern_type: acl.pattern_type,
        principal: Some(acl.principal.clone()),
        host: Some(acl.host.clone()),
        operation: acl.operation,
        permission_type: acl.permission_type,
    }
}
