//! `milena acl why`.

use std::net::IpAddr;

use clap::Args;
use client::admin::acls::{Acl, AclFilter, AclOperation, CLUSTER_NAME, PatternType, ResourceType};
use operations::acls::{principal, text};
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::completion;
use security::Principal;
use security::acl::{Client, Decision, IfNoAcl, StandardAuthorizer};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::Uuid;

use super::authorizer_settings::AuthorizerSettings;
use super::resource::ResourceArguments;

#[derive(Args, Clone, Debug)]
#[command(group(clap::ArgGroup::new("needed").args(["topics", "groups", "transactional_ids", "users", "tokens", "of_cluster"]).required(true).multiple(true)))]
pub struct WhyArguments {
    /// The user.
    #[arg(value_name = "USER", value_parser = principal::parse_trimmed, add = completion::scram_users())]
    pub principal: String,

    /// The operation, such as read or write.
    #[arg(value_name = "OPERATION", value_parser = principal::operation, add = completion::words(principal::OPERATIONS, ""))]
    pub operation: AclOperation,

    /// On what.
    #[command(flatten)]
    pub resources: ResourceArguments,

    /// The user's groups from its OAuth token or certificate [default: unknown, as with a password].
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
    let resources = arguments.resources.trimmed();
    let resources = resources.named();
    let is_create = arguments.operation == AclOperation::Create;
    let (acls, settings) = caller.ask(&arguments.ask, async |admin| {
        let mut acls = Vec::new();
        let cluster = (ResourceType::Cluster, CLUSTER_NAME);
        for (resource_type, name) in
            resources.iter().chain((is_create && !resources.contains(&cluster)).then_some(&cluster))
        {
            let filter = AclFilter {
                resource_type: *resource_type,
                resource_name: Some((*name).to_owned()),
                pattern_type: PatternType::Match,
                ..AclFilter::EVERY
            };
            acls.extend(admin.describe_acls(&filter).await?);
        }
        Ok((acls, AuthorizerSettings::read(admin).await))
    })?;
    let mut own = arguments.member_of.clone();
    own.extend(user.is_group().then(|| user.clone()));
    own.sort();
    let mut unasked: Vec<Principal> =
        acls.iter().filter(|_| own.is_empty()).filter_map(principal::group_of).collect();
    unasked.sort();
    unasked.dedup();
    let authorizer = authorizer(acls, &settings);
    let items = resources.iter().map(|(resource_type, name)| {
        let decide = |client| {
            // CREATE on the cluster allows every topic, whatever the topic's own ACLs say.
            let on_cluster = (is_create && *resource_type == ResourceType::Topic).then(|| {
                authorizer.authorize(client, AclOperation::Create, ResourceType::Cluster, CLUSTER_NAME)
            });
            on_cluster
                .filter(|it| it.is_allowed())
                .unwrap_or_else(|| authorizer.authorize(client, arguments.operation, *resource_type, name))
        };
        let as_member = |groups| decide(Client::new(&user, arguments.host).with_groups(groups));
        // Without known groups, the denials of all groups apply.
        let unknown = Client::new(&user, arguments.host).with_unknown_groups();
        let decision = match own.is_empty() {
            true => decide(unknown),
            false => as_member(&own),
        };
        let (answer, mut reason) = explained(decision);
        let mut answer = Value::from(answer);
        let doubt = doubt(decision, &settings);
        if let Some(doubt) = &doubt {
            answer = answer.in_words("is not allowed by ACLs to".to_owned());
            reason = format!("{reason}; {doubt}");
        }
        let deciding = unasked
            .iter()
            .filter(|group| as_member(std::slice::from_ref(*group)).is_allowed() != decision.is_allowed());
        let deciding: Vec<&str> = deciding.map(Principal::name).collect();
        if !deciding.is_empty() {
            reason = format!(
                "{reason}; ACLs of groups change the result for a member of {} (--member-of)",
                deciding.join(" or ")
            );
        }
        Value::object([
            ("principal", arguments.principal.as_str().into()),
            ("operation", arguments.operation.name().into()),
            ("resource_type", resource_type.name().into()),
            ("name", (*name).into()),
            ("kind", kind(*resource_type).into()),
            ("answer", answer),
            ("is_certain", doubt.is_none().into()),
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

fn authorizer(acls: Vec<Acl>, settings: &AuthorizerSettings) -> StandardAuthorizer {
    let super_users = settings.super_users.clone().unwrap_or_default();
    let mut authorizer = StandardAuthorizer::new(super_users, settings.if_no_acl.unwrap_or_default());
    for (id, acl) in (1..).zip(acls) {
        authorizer.insert(Uuid::from_halves(0, id), acl);
    }
    authorizer
}

fn kind(resource_type: ResourceType) -> String {
    resource_type.name().to_lowercase().replace('_', " ")
}

/// The answer, and its reason.
fn explained(decision: Decision<'_>) -> (&'static str, String) {
    match decision {
        Decision::AllowedBy(acl) => ("may", text(acl)),
        Decision::DeniedBy(acl) => ("may not", text(acl)),
        Decision::SuperUser => ("may", "it is in super.users".to_owned()),
        Decision::NoAclApplies => ("may not", "there are ACLs, but none that allows it".to_owned()),
        Decision::NoAclFound(IfNoAcl::Deny) => ("may not", "there are no ACLs".to_owned()),
        Decision::NoAclFound(IfNoAcl::Allow) => {
            ("may", "there are no ACLs, and allow.everyone.if.no.acl.found is true".to_owned())
        }
    }
}

/// Names the undisclosed settings that could overturn a denial.
fn doubt(decision: Decision<'_>, settings: &AuthorizerSettings) -> Option<String> {
    let is_without_acls = matches!(decision, Decision::NoAclFound(_));
    let unknown = [
        settings.super_users.is_none().then_some("super.users"),
        (is_without_acls && settings.if_no_acl.is_none()).then_some("allow.everyone.if.no.acl.found"),
    ];
    let unknown = Vec::from_iter(unknown.into_iter().flatten()).join(" and ");
    (!decision.is_allowed() && !unknown.is_empty())
        .then(|| format!("the brokers do not disclose {unknown}, which can still allow it"))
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
        let acls = vec![
            acl("orders", PatternType::Literal, PermissionType::Allow),
            acl("ord", PatternType::Prefixed, PermissionType::Deny),
            acl("other", PatternType::Literal, PermissionType::Allow),
        ];
        let authorizer = authorizer(acls, &AuthorizerSettings::default());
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
