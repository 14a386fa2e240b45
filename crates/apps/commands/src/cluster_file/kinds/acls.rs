//! The section `acls`. An entry has the fields of the Helm chart's values, and stands for an ACL for each resource and operation.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::Admin;
use client::admin::acls::{
    Acl, AclFilter, AclOperation, CLUSTER_NAME, PatternType, PermissionType, ResourceType, WILDCARD,
};
use operations::acls::{principal, text};
use operations::rights;
use terminal::failure::Failure;
use terminal::output::Value;
use types::ErrorCode;

use super::{lockout, teams};
use crate::cluster_file::kind::{Kind, entry, flag};
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::{Action, Phase, Plan};
use crate::cluster_file::session::{Session, warn};
use crate::cluster_file::shape::{Field, Shape, any_of, optional, required};

pub(super) const KIND: Kind = Kind {
    section: optional(
        "acls",
        Shape::List(&Shape::Object(FIELDS)),
        "ACLs. Those that allow CLUSTER_ACTION, and those of teams and of the users of nodes and services, are never pruned.",
    ),
    export: |session| Box::pin(export(session)),
    plan: |session, section, plan| Box::pin(compare(session, section, plan)),
};

#[rustfmt::skip]
const FIELDS: &[Field] = &[
    required("user", Shape::Name, "A user name, * for all users, or a principal such as Group:analysts."),
    required("operations", Shape::Several(&Shape::Word(principal::OPERATIONS)), "The operations, on each resource of this entry."),
    any_of("topic", Shape::Name, "A topic, or * for all."),
    any_of("group", Shape::Name, "A group, or * for all."),
    any_of("transactionalId", Shape::Name, "A transactional id, or * for all."),
    any_of("token", Shape::Name, "The id of a delegation token, or * for all."),
    any_of("tokenOwner", Shape::Name, "The owner of delegation tokens, such as User:ann, or * for all."),
    any_of("cluster", Shape::True, "The cluster as a whole."),
    optional("prefix", Shape::Flag, "The names are prefixes."),
    optional("deny", Shape::Flag, "The operations are denied, even if other ACLs allow them."),
    optional("host", Shape::Name, "Only for clients at this IP address, or in this range."),
];

const RESOURCES: [(&str, ResourceType); 6] = [
    ("topic", ResourceType::Topic),
    ("group", ResourceType::Group),
    ("transactionalId", ResourceType::TransactionalId),
    ("token", ResourceType::DelegationToken),
    ("tokenOwner", ResourceType::User),
    ("cluster", ResourceType::Cluster),
];

/// A controller writes at most 10,000 records for one request.
const ACLS_PER_REQUEST: usize = 5_000;

/// The subjects in a plan of the ACLs of these entries.
pub(crate) fn subjects(entries: &Node) -> Result<Vec<String>, Failure> {
    let acls = entries.as_items().iter().map(acls_of).collect::<Result<Vec<_>, _>>()?;
    Ok(acls.iter().flatten().map(subject).collect())
}

fn subject(acl: &Acl) -> String {
    format!("acl {}", text(acl))
}

/// The ACLs that the file manages; `None` if the cluster has no authorizer.
async fn read(admin: &Admin) -> Result<Option<BTreeSet<Acl>>, Failure> {
    match admin.describe_acls(&AclFilter::EVERY).await {
        Err(error) if error.code() == Some(ErrorCode::SecurityDisabled) => Ok(None),
        acls => Ok(Some(acls?.into_iter().collect())),
    }
}

async fn export(session: &Session) -> Result<Option<Value>, Failure> {
    let Some(acls) = read(&session.admin).await? else { return Ok(None) };
    let teams = teams::read(&session.admin).await?.unwrap_or_default();
    let mut entries = BTreeMap::<_, Vec<String>>::new();
    for acl in acls.into_iter().filter(|acl| teams.granting(acl).is_none()) {
        let operation = acl.operation.name().to_ascii_lowercase().replace('_', "-");
        let rest = (acl.principal.clone(), Acl { operation: AclOperation::All, ..acl });
        entries.entry(rest).or_default().push(operation);
    }
    let entries = entries.into_iter().map(|((principal, acl), operations)| {
        let unknown =
            || Failure::runtime("cluster", format!("this version cannot describe the {}", subject(&acl)));
        let (field, kind) = RESOURCES.into_iter().find(|it| it.1 == acl.resource_type).ok_or_else(unknown)?;
        let user = principal.strip_prefix("User:").filter(|name| !name.contains(':')).unwrap_or(&principal);
        Ok(entry(&[
            ("user", user.into()),
            ("operations", Value::list(operations)),
            (
                field,
                if kind == ResourceType::Cluster { true.into() } else { acl.resource_name.as_str().into() },
            ),
            ("prefix", flag(acl.pattern_type == PatternType::Prefixed)),
            ("deny", flag(acl.permission_type == PermissionType::Deny)),
            ("host", Some(acl.host.as_str()).filter(|host| *host != WILDCARD).into()),
        ]))
    });
    Ok(Some(Value::List(entries.collect::<Result<_, Failure>>()?)))
}

fn acls_of(entry: &Node) -> Result<Vec<Acl>, Failure> {
    let mut acls = Vec::new();
    for (field, resource_type) in RESOURCES {
        let Some(name) = entry.text(field) else { continue };
        let is_cluster = resource_type == ResourceType::Cluster;
        for operation in entry.items("operations").iter().filter_map(Node::as_text) {
            let acl = Acl {
                resource_type,
                pattern_type: if entry.is("prefix") && !is_cluster {
                    PatternType::Prefixed
                } else {
                    PatternType::Literal
                },
                resource_name: if is_cluster { CLUSTER_NAME } else { name }.to_owned(),
                principal: principal::parse(entry.name("user")).map_err(|it| entry.at("user").mistake(it))?,
                host: entry.text("host").unwrap_or(WILDCARD).to_owned(),
                operation: principal::operation(operation)
                    .map_err(|it| entry.at("operations").mistake(it))?,
                permission_type: if entry.is("deny") { PermissionType::Deny } else { PermissionType::Allow },
            };
            acl.validate_new().map_err(|it| entry.at("host").mistake(it))?;
            acls.push(acl);
        }
    }
    Ok(acls)
}

async fn compare<'a>(session: &'a Session, section: &'a Node, plan: &mut Plan<'a>) -> Result<(), Failure> {
    let (admin, mut wanted) = (&session.admin, BTreeMap::new());
    for entry in section.as_items() {
        match acls_of(entry) {
            Ok(acls) => wanted.extend(acls.into_iter().map(|acl| (acl, entry))),
            Err(mistake) => plan.reject(mistake),
        }
    }
    let Some(before) = read(admin).await? else {
        if !wanted.is_empty() {
            plan.reject(
                section.mistake("the cluster cannot have ACLs, because authorizer.class.name is not set"),
            );
        }
        return Ok(());
    };
    let [now, then] = match plan.teams.clone() {
        Some([now, then, _]) => [now, then],
        None => teams::read(admin).await?.map(|it| [it.clone(), it]).unwrap_or_default(),
    };
    let stays =
        |acl: &Acl| before.contains(acl) && (now.granting(acl).is_none() || then.granting(acl).is_some());
    let new = Vec::from_iter(wanted.keys().filter(|acl| !stays(acl)).cloned());
    for acl in &new {
        let name = &acl.resource_name;
        if name.contains('*') && (name != WILDCARD || acl.pattern_type == PatternType::Prefixed) {
            warn(format!(
                "{}: * in {name:?} is an ordinary character; omit it, and set prefix: true",
                wanted[acl].place()
            ));
        }
        plan.show(Action::Create, subject(acl), Vec::new());
    }
    let is_of_team = |acl: &Acl| now.granting(acl).or(then.granting(acl)).is_some();
    let others = before.iter().filter(|acl| !wanted.contains_key(acl) && !is_of_team(acl));
    let gone = BTreeSet::from_iter(
        others.filter(|acl| plan.prunes(&subject(acl), lockout::protection(acl))).cloned(),
    );
    gone.iter().for_each(|acl| plan.show(Action::Delete, subject(acl), Vec::new()));
    if new.is_empty() && gone.is_empty() {
        return Ok(());
    }
    rights::on_cluster(admin, rights::ALTER).await?;
    let after = before.difference(&gone).chain(&new).cloned().collect();
    lockout::check(admin, &session.login()?, [&before, &after], section, plan).await;
    let create = async move {
        for acls in new.chunks(ACLS_PER_REQUEST) {
            let outcomes = admin.create_acls(acls).await?.into_iter();
            Failure::of_all(outcomes.filter_map(|(acl, it)| Some(wanted[&acl].blame(it.err()?))))?;
        }
        Ok(())
    };
    plan.step(Phase::Change, Box::pin(create));
    let delete = async move {
        for acl in gone {
            admin.delete_acls(&exactly(acl)).await?;
        }
        Ok(())
    };
    plan.step(Phase::Removal, Box::pin(delete));
    Ok(())
}

fn exactly(acl: Acl) -> AclFilter {
    AclFilter {
        resource_type: acl.resource_type,
        resource_name: Some(acl.resource_name),
        pattern_type: acl.pattern_type,
        principal: Some(acl.principal),
        host: Some(acl.host),
        operation: acl.operation,
        permission_type: acl.permission_type,
    }
}
