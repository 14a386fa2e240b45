//! The topics, users and ACLs of the values.

use client::admin::acls::{
    Acl, AclFilter, CLUSTER_NAME, PatternType, PermissionType, ResourceType, WILDCARD,
};
use terminal::failure::Failure;

use super::api::Api;
use super::cluster::Cluster;
use super::memory::Memory;
use super::plan::{AclRule, Plan, Topic};
use super::secrets::Secrets;
use super::{stopped, tell};
use crate::acl::{principal, report};
use crate::replicas::{self, TopicReplicas};
use crate::security::grant::has_password;

/// Creates and changes topics. A topic or a setting that has left the values stays, because its end could delete records.
pub(super) fn topics(cluster: &Cluster, plan: &Plan) -> Result<(), Failure> {
    let features = Vec::from_iter(plan.features.iter().map(|it| format!("{}={}", it.0, it.1)));
    let featured = if features.is_empty() { Ok(()) } else { cluster.run("feature set", &features) };
    let existing = cluster.wait(replicas::of_cluster(&cluster.admin))?;
    let apply = |topic: &Topic| {
        let found = existing.iter().find(|it| *it.topic.name == *topic.name);
        let words = [vec![topic.name.clone()], options(topic, found)].concat();
        match found {
            None => cluster.run("topic create", &words)?,
            Some(_) if words.len() > 1 => cluster.run("topic alter", &words)?,
            Some(_) => {}
        }
        let store =
            |mode: &String| cluster.run("topic storage --no-wait", &[topic.name.clone(), mode.clone()]);
        topic.storage.iter().try_for_each(store)
    };
    Failure::of_all(Vec::from_iter(
        featured.err().into_iter().chain(plan.topics.iter().map(apply).filter_map(Result::err)),
    ))
}

/// Gives topics the further replicas that the values ask for, which a restart may need.
pub(super) fn more_replicas(cluster: &Cluster, plan: &Plan) -> Result<(), Failure> {
    for found in cluster.wait(replicas::of_cluster(&cluster.admin))? {
        let topic = plan.topics.iter().find(|it| *it.name == *found.topic.name);
        let is_more =
            |wanted: &usize| found.topic.partitions.iter().any(|it| found.counts(it).expected() < *wanted);
        if let Some(wanted) = topic.and_then(|it| it.replication_factor).filter(is_more) {
            cluster.run(
                "topic alter",
                &[found.topic.name.to_string(), format!("--replication-factor={wanted}")],
            )?;
        }
    }
    Ok(())
}

/// The options that give a topic the state of the values.
fn options(topic: &Topic, found: Option<&TopicReplicas>) -> Vec<String> {
    let partitions = found.map_or(&[][..], |it| &it.topic.partitions);
    if topic.partitions.is_some_and(|wanted| wanted < partitions.len()) {
        tell(format_args!(
            "warning: topic {} keeps its {} partitions: none can be removed",
            topic.name,
            partitions.len()
        ));
    }
    let more = topic.partitions.filter(|wanted| *wanted > partitions.len());
    let is_other = |wanted: &usize| match found {
        None => true,
        Some(found) => partitions.iter().any(|it| found.counts(it).expected() != *wanted),
    };
    let settings = topic.settings().into_iter().map(|it| format!("--config={it}"));
    let factor = topic.replication_factor.filter(is_other).map(|it| format!("--replication-factor={it}"));
    more.map(|it| format!("--partitions={it}")).into_iter().chain(factor).chain(settings).collect()
}

/// Creates the users and ACLs of the values, and removes those that earlier values had. Others are left alone.
pub(super) fn rights(api: &Api, cluster: &Cluster, plan: &Plan, memory: &mut Memory) -> Result<(), Failure> {
    let users = Vec::from_iter(plan.users.iter().map(|user| user.name.clone()));
    let gone_users = Vec::from_iter(memory.users.iter().filter(|it| !users.contains(it)).cloned());
    let gone_rules = Vec::from_iter(memory.acls.iter().filter(|it| !plan.acls.contains(it)).cloned());
    // A Job that is killed from here on leaves nothing that the next one does not know.
    memory.users = [users.as_slice(), &gone_users].concat();
    memory.acls = [plan.acls.as_slice(), &gone_rules].concat();
    memory.write(api, plan)?;

    let (wanted, admin) = (acls(&plan.acls)?, &cluster.admin);
    if !wanted.is_empty() {
        let outcomes = cluster.wait(admin.create_acls(&wanted))?;
        Failure::of_all(outcomes.into_values().filter_map(Result::err).map(Failure::from))?;
        wanted.iter().for_each(|acl| tell(report::text(acl)));
    }
    for acl in acls(&gone_rules)?.iter().filter(|acl| !wanted.contains(acl)) {
        cluster.wait(admin.delete_acls(&exactly(acl)))?;
        tell(format_args!("{}: deleted", report::text(acl)));
    }
    let known = cluster.wait(admin.describe_scram_credentials(None))?;
    for user in &users {
        let password = Secrets::new(api).password_of(plan, user)?;
        if cluster.wait(has_password(admin, user, &password))? {
            continue;
        }
        let file = cluster.file("password", &password)?;
        cluster.run("user set", &[user.clone(), format!("--password-file={file}")])?;
    }
    for user in gone_users.iter().filter(|user| known.contains_key(*user)) {
        cluster.run("user delete", std::slice::from_ref(user))?;
    }
    (memory.users, memory.acls) = (users, plan.acls.clone());
    memory.write(api, plan)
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
