//! `milena acl why`.

use std::net::IpAddr;

use clap::Args;
use client::admin::acls::{Acl, AclFilter, AclOperation, PatternType, ResourceType};
use security::Principal;
use security::acl::{Client, Decision, IfNoAcl, StandardAuthorizer};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::{ColdSort, Uuid};

use super::principal;
use super::report::text;
use super::resource::ResourceArguments;
use crate::arguments::AskArguments;
use crate::caller::Caller;
use crate::completion;

#[derive(Args, Clone, Debug)]
#[command(group(clap::ArgGroup::new("needed").args(["topics", "groups", "transactional_ids", "users", "tokens", "of_cluster"]).required(true).multiple(true)))]
pub struct WhyArguments {
    /// The user.
    #[arg(value_name = "USER", value_parser = principal::parse, add = completion::scram_users())]
    pub principal: String,

    /// The operation, such as read or write.
    #[arg(value_name = "OPERATION", value_parser = principal::operation, add = completion::words(principal::OPERATIONS, ""))]
    pub operation: AclOperation,

    /// On what.
    #[command(flatten)]
    pub resources: ResourceArguments,

    /// Groups of users that the login has from its OAuth token or certificate [default: unknown, as with a password].
    #[arg(long, value_name = "NAME", value_parser = principal::group)]
    pub member_of: Vec<Principal>,

    /// The IP address of the client [default: one that no ACL names].
    #[arg(long, value_name = "ADDRESS")]
    pub host: Option<IpAddr>,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn why(arguments: &WhyArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let user: Principal =
        arguments.principal.parse().map_err(|error| Failure::usage("usage", format!("{error}")))?;
    let resources = arguments.resources.named();
    let acls = caller.ask(&arguments.ask, async |admin| {
        let mut acls = Vec::new();
        for (resource_type, name) in &resources {
            let filter = AclFilter {
                resource_type: *resource_type,
                resource_name: Some((*name).to_owned()),
                pattern_type: PatternType::Match,
                ..AclFilter::EVERY
            };
            acls.extend(admin.describe_acls(&filter).await?);
        }
        Ok(acls)
    })?;
    let mut own = arguments.member_of.clone();
    own.extend(user.is_group().then(|| user.clone()));
    own.cold_sort();
    let mut unasked: Vec<Principal> =
        acls.iter().filter(|_| own.is_empty()).filter_map(principal::group_of).collect();
    unasked.cold_sort();
    unasked.dedup();
    let authorizer = authorizer(acls);
    let items = resources.iter().map(|(resource_type, name)| {
        let as_member = |groups: &[Principal]| {
            let client = Client::new(&user, arguments.host).with_groups(groups);
            explained(authorizer.authorize(client, arguments.operation, *resource_type, name))
        };
        // Without known groups, the denials of all groups apply.
        let unknown = Client::new(&user, arguments.host).with_unknown_groups();
        let (answer, mut reason) = match own.is_empty() {
            true => explained(authorizer.authorize(unknown, arguments.operation, *resource_type, name)),
            false => as_member(&own),
        };
        let deciding = unasked.iter().filter(|group| as_member(std::slice::from_ref(*group)).0 != answer);
        let deciding: Vec<&str> = deciding.map(Principal::name).collect();
        if !deciding.is_empty() {
            reason = format!(
                "{reason}; ACLs of groups change the answer for a member of {} (--member-of)",
                deciding.join(" or ")
            );
        }
        Value::object([
            ("principal", arguments.principal.as_str().into()),
            ("operation", arguments.operation.name().into()),
            ("resource_type", resource_type.name().into()),
            ("name", (*name).into()),
            ("kind", kind(*resource_type).into()),
            ("answer", answer.into()),
            ("reason", reason.into()),
            ("deciding_groups", Value::list(deciding)),
        ])
    });
    caller.show(
        &arguments.ask,
        Report::many(
            items.collect(),
            View::Sentences("{principal} {answer} {operation} {kind} {name}: {reason}"),
        ),
    )
}

fn authorizer(acls: Vec<Acl>) -> StandardAuthorizer {
    let mut authorizer = StandardAuthorizer::new([], IfNoAcl::Deny);
    for (id, acl) in (1..).zip(acls) {
        authorizer.insert(Uuid::from_halves(0, id), acl);
    }
    authorizer
}

fn kind(resource_type: ResourceType) -> String {
    resource_type.name().to_lowercase().replace('_', " ")
}

/// The decision of the ACLs. Clusters do not tell who their super users are.
fn explained(decision: Decision<'_>) -> (&'static str, String) {
    match decision {
        Decision::AllowedBy(acl) => ("may", text(acl)),
        Decision::DeniedBy(acl) => ("may not", text(acl)),
        Decision::SuperUser => ("may", "it is in super.users".to_owned()),
        Decision::NoAclApplies => {
            ("may not", "there are ACLs, but none that allows it; only super.users may".to_owned())
        }
        Decision::NoAclFound(_) => (
            "may not",
            "there are no ACLs; only super.users may, unless allow.everyone.if.no.acl.found is set"
                .to_owned(),
        ),
    }
}

#[cfg(test)]
mod tests {
    use client::admin::acls::PermissionType;

    use super::*;

    #[test]
    fn the_acl_that_decides_is_named() {
        let acl = |name: &str, pattern_type, permission_type| Acl {
            resource_type: ResourceType::Topic,
            pattern_type,
            resource_name: name.to_owned(),
            principal: "User:ann".to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission_type,
        };
        let authorizer = authorizer(vec![
            acl("orders", PatternType::Literal, PermissionType::Allow),
            acl("ord", PatternType::Prefixed, PermissionType::Deny),
            acl("other", PatternType::Literal, PermissionType::Allow),
        ]);
        let ann = Principal::user("ann");
        let of = |operation, name| {
            let (answer, reason) = explained(authorizer.authorize(
                Client::new(&ann, None),
                operation,
                ResourceType::Topic,
                name,
            ));
            format!("{answer}: {reason}")
        };
        assert_eq!(of(AclOperation::Read, "orders"), "may not: DENY READ on topic ord… (prefix) to User:ann");
        assert_eq!(of(AclOperation::Describe, "other"), "may: ALLOW READ on topic other to User:ann");
        assert!(of(AclOperation::Write, "other").starts_with("may not: there are ACLs"));
        assert!(of(AclOperation::Read, "none").starts_with("may not: there are no ACLs"));
    }
}
