//! The users and ACLs of the values.

use client::admin::acls::WILDCARD;
use serde_json::json;
use terminal::failure::Failure;

use super::api::Api;
use super::cluster::{Cluster, of_values};
use super::memory::Memory;
use super::plan::Plan;
use super::tell;
use crate::cluster_file::{Prune, acl_subjects, user_subject};

/// Creates the ACLs of the values, and removes the users and ACLs that earlier values had. Others are left alone.
pub(super) fn rights(api: &Api, cluster: &Cluster, plan: &Plan, memory: &mut Memory) -> Result<(), Failure> {
    let users = Vec::from_iter(plan.users.iter().map(|user| user.name.clone()));
    let (gone_users, gone_rules) = memory.gone(plan);
    // A Job that is killed from here on leaves nothing that the next one does not know.
    memory.users = [users.as_slice(), &gone_users].concat();
    memory.acls = [plan.acls.as_slice(), &gone_rules].concat();
    memory.write(api, plan)?;

    let mut gone = acl_subjects(&of_values(&json!(gone_rules)))?;
    gone.extend(gone_users.iter().map(|name| user_subject(name)));
    cluster.apply(&json!({ "users": [], "acls": plan.acls }), Prune::Named(gone.into_iter().collect()))?;
    let known = cluster.wait(cluster.admin.describe_scram_credentials(None))?;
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

/// Creates users, or changes their passwords.
pub(super) fn users(cluster: &Cluster, passwords: &[(&str, String)]) -> Result<(), Failure> {
    let mechanisms = ["SCRAM-SHA-256", "SCRAM-SHA-512"];
    let users =
        passwords.iter().map(|it| json!({ "name": it.0, "password": it.1, "mechanisms": mechanisms }));
    cluster.apply(&json!({ "users": Vec::from_iter(users) }), Prune::Named([].into()))
}
