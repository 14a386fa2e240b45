//! Checks who may write the topic of the schema registry. Such a user can replace any schema, whatever the ACLs of its subject say.

use client::admin::Admin;
use client::admin::acls::{
    Acl, AclFilter, AclOperation, PatternType, PermissionType, ResourceType, WILDCARD,
};
use types::ErrorCode;

use super::finding::{Finding, State};
use crate::acls::principal;
use crate::first_few::named;

pub(super) const NAME: &str = crate::registry::KIND.topic;
const CHECK: &str = "schemas";

/// There is no finding for a cluster without an authorizer, or for a user who may not read ACLs.
pub(super) async fn check(admin: &Admin) -> Option<Finding> {
    let filter = AclFilter {
        resource_type: ResourceType::Topic,
        resource_name: Some(NAME.to_owned()),
        pattern_type: PatternType::Match,
        ..AclFilter::EVERY
    };
    match admin.describe_acls(&filter).await {
        Ok(acls) => other_writers(&acls),
        Err(error) => match error.code() {
            Some(ErrorCode::SecurityDisabled | ErrorCode::ClusterAuthorizationFailed) => None,
            _ => Some(Finding::unanswered(CHECK, &error)),
        },
    }
}

/// `acls` are those that apply to the topic. A cluster does not tell who the registry's user is, so a single writer is taken for it.
fn other_writers(acls: &[Acl]) -> Option<Finding> {
    let of_writing =
        acls.iter().filter(|acl| matches!(acl.operation, AclOperation::Write | AclOperation::All));
    let (mut allowed, denied): (Vec<_>, Vec<_>) =
        of_writing.partition(|acl| acl.permission_type == PermissionType::Allow);
    allowed.retain(|allow| !denied.iter().any(|deny| cancels(deny, allow)));
    allowed.sort_by(|first, second| first.principal.cmp(&second.principal));
    allowed.dedup_by(|first, second| first.principal == second.principal);
    let help = match allowed.len() {
        // A denial for everybody would also stop the registry.
        _ if allowed.iter().any(|acl| acl.is_for_everybody()) => {
            "replace the ACL of User:* by narrower ones: milena acl list".to_owned()
        }
        _ if allowed.iter().any(|acl| principal::group_of(acl).is_some()) => {
            format!("let only the registry's user write {NAME}, and no group of users: milena acl list")
        }
        0 | 1 => return None,
        _ => format!("for each user except the registry's: milena acl deny USER write --topic {NAME}"),
    };
    let seen = allowed.iter().map(|acl| {
        let kind = if acl.pattern_type == PatternType::Prefixed { "prefix" } else { "topic" };
        format!("{}, by an ACL for the {kind} {}", acl.principal, acl.resource_name)
    });
    let text = format!("several users may write {NAME}, and can replace any schema");
    Some(Finding::new(CHECK, State::Warning, text).seen(named(&Vec::from_iter(seen))).help(help))
}

fn cancels(deny: &Acl, allow: &Acl) -> bool {
    (deny.principal == allow.principal || deny.is_for_everybody())
        && (deny.host == allow.host || deny.host == WILDCARD)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn acl(text: &str) -> Acl {
        let words = Vec::from_iter(text.split(' '));
        Acl {
            resource_type: ResourceType::Topic,
            pattern_type: PatternType::Literal,
            resource_name: NAME.to_owned(),
            permission_type: PermissionType::from_name(words[0]).unwrap(),
            principal: format!("User:{}", words[1]),
            operation: AclOperation::from_name(words[2]).unwrap(),
            host: words.get(3).unwrap_or(&WILDCARD).to_string(),
        }
    }

    #[test]
    fn a_group_is_not_taken_for_the_user_of_the_registry() {
        let of_group = Acl { principal: "Group:staff".to_owned(), ..acl("ALLOW staff WRITE") };
        assert!(other_writers(&[of_group]).is_some());
    }

    #[test]
    fn writers_are_named_if_there_are_several() {
        for (acls, writers) in [
            ("ALLOW registry WRITE, ALLOW * READ, ALLOW registry ALL", 0),
            ("ALLOW * WRITE", 1),
            ("ALLOW registry WRITE, ALLOW ann ALL", 2),
            ("ALLOW registry WRITE, ALLOW ann ALL, DENY ann WRITE", 0),
            ("ALLOW registry WRITE, ALLOW ann ALL, DENY ann WRITE ::1", 2),
            ("ALLOW registry WRITE, ALLOW ann ALL ::1, DENY * ALL ::1", 0),
        ] {
            let found = other_writers(&Vec::from_iter(acls.split(", ").map(acl)));
            assert_eq!(found.map_or(0, |finding| finding.evidence.len()), writers, "{acls}");
        }
    }
}
