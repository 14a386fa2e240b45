//! `milena acl allow` and `milena acl deny`.

use clap::Args;
use client::admin::acls::{Acl, AclFilter, AclOperation, PermissionType, WILDCARD};
use operations::acls::{principal, text};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::{completion, rights};
use terminal::cluster_failure;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::ErrorCode;

use super::report::fields;
use super::resource::ResourceArguments;

#[derive(Args, Clone, Debug)]
#[command(group(clap::ArgGroup::new("needed").args(["topics", "groups", "transactional_ids", "users", "tokens", "of_cluster"]).required(true).multiple(true)))]
pub struct AddArguments {
    /// The user; "*" is every user, and Group:NAME a group of users.
    #[arg(value_name = "USER", value_parser = principal::parse_trimmed, add = completion::scram_users())]
    pub principal: String,

    /// Operations, such as read, write, create, delete, describe, alter or all.
    #[arg(required = true, value_name = "OPERATION", value_parser = principal::operation, add = completion::words(principal::OPERATIONS, ""))]
    pub operations: Vec<AclOperation>,

    /// On what.
    #[command(flatten)]
    pub resources: ResourceArguments,

    /// Only for clients at this IP address, or in this range, such as 10.1.0.0/16.
    #[arg(long, value_name = "ADDRESS", default_value = WILDCARD)]
    pub host: String,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn add(
    arguments: &AddArguments,
    caller: &Caller<'_>,
    permission_type: PermissionType,
) -> Result<(), Failure> {
    let resources = &arguments.resources.trimmed();
    let of_resource = |(resource_type, name): (_, &str)| {
        let name = name.to_owned();
        arguments.operations.iter().map(move |operation| Acl {
            resource_type,
            pattern_type: resources.pattern_type(resource_type),
            resource_name: name.clone(),
            principal: arguments.principal.clone(),
            host: arguments.host.trim().to_owned(),
            operation: *operation,
            permission_type,
        })
    };
    for (_, name) in resources.named().into_iter().filter(|(_, name)| *name != WILDCARD && name.contains('*'))
    {
        caller.warn(format!("* in {name:?} is an ordinary character; for all names with one beginning, leave it out and add --prefix"));
    }
    let acls: Vec<Acl> = resources.named().into_iter().flat_map(of_resource).collect();
    let change = &arguments.change;
    let (mut added, mut failures) = (acls.clone(), Vec::new());
    if !change.dry_run {
        let outcomes = caller.ask(&change.ask, async |admin| Ok(admin.create_acls(&acls).await?))?;
        added.retain(|acl| outcomes.get(acl).is_some_and(Result::is_ok));
        failures.extend(
            outcomes.values().filter_map(|outcome| outcome.as_ref().err()).map(cluster_failure::failure),
        );
    } else if let Caller::Program(_) = caller {
        // A preview has to fail where the change will. In a shell, a dry run works without a cluster.
        caller.ask(&change.ask, async |admin| match admin.describe_acls(&AclFilter::EVERY).await {
            Err(error) if error.code() == Some(ErrorCode::SecurityDisabled) => {
                Err(Failure::from(error).with("authorizer.class.name is not set"))
            }
            _ => Ok(rights::on_cluster(admin, rights::ALTER).await?),
        })?;
    } else {
        rights::alter_if_reachable(caller, &change.ask)?;
    }
    let outcome = change.done("added");
    caller.show(&change.ask, report(&added, &outcome))?;
    Failure::of_all(failures)
}

/// What was done with these ACLs.
pub(super) fn report(acls: &[Acl], outcome: &str) -> Report {
    let item = |acl: &Acl| {
        let [principal, permission, operation, resource_type, name, pattern, host] = fields(acl);
        let (text, outcome) = (("acl", text(acl).into()), ("outcome", outcome.into()));
        Value::object([principal, permission, operation, resource_type, name, pattern, host, text, outcome])
    };
    Report::many(acls.iter().map(item).collect(), View::Sentences("{acl}: {outcome}"))
}
