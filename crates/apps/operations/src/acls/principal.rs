//! Users and operations on the command line.

use client::admin::acls::{Acl, AclOperation, WILDCARD};
use security::Principal;

/// Help for arguments with a principal.
pub const OPERATIONS: &[&str] = &[
    "all",
    "alter",
    "alter-configs",
    "cluster-action",
    "create",
    "create-tokens",
    "delete",
    "describe",
    "describe-configs",
    "describe-tokens",
    "idempotent-write",
    "read",
    "two-phase-commit",
    "write",
];

/// `ann` is `User:ann`; other types of principals are named with their type, as in Kafka.
pub fn parse(text: &str) -> Result<String, String> {
    match text.split_once(':') {
        Some((kind, name)) if !kind.is_empty() && !name.is_empty() => Ok(text.to_owned()),
        None if !text.is_empty() => Ok(format!("User:{text}")),
        _ => Err(format!("expected a user, such as ann, or {WILDCARD:?} for all users")),
    }
}

/// Like [`parse`], without whitespace around the name, which would make an invisible twin. Commands that list or delete take exact names.
pub fn parse_trimmed(text: &str) -> Result<String, String> {
    let text = trimmed(text);
    let (kind, name) = text.split_once(':').unwrap_or_default();
    match ["User", "Group"].into_iter().find(|known| known.eq_ignore_ascii_case(kind)) {
        Some(kind) => parse(&format!("{kind}:{name}")),
        None => parse(&text),
    }
}

/// Without whitespace around the type and the name.
pub fn trimmed(text: &str) -> String {
    text.split_once(':')
        .map_or_else(|| text.trim().to_owned(), |(kind, name)| format!("{}:{}", kind.trim(), name.trim()))
}

/// The name of a user where Kafka expects no principal, as for passwords and quotas: `User:bob ` is `bob`.
pub fn user_name(text: &str) -> &str {
    text.trim().strip_prefix("User:").unwrap_or(text).trim()
}

/// A user as a resource. Its name is a principal, but only `*` alone matches all.
pub fn as_resource(text: &str) -> Result<String, String> {
    parse(text).map(|name| if name == "User:*" { WILDCARD.to_owned() } else { name })
}

/// `analysts` or `Group:analysts`.
pub fn group(text: &str) -> Result<Principal, String> {
    match text.strip_prefix("Group:").unwrap_or(text) {
        "" => Err("expected a group of users, such as analysts".to_owned()),
        name => Ok(Principal::group(name)),
    }
}

/// The group of users for which an ACL is; `None` for other principals.
pub fn group_of(acl: &Acl) -> Option<Principal> {
    acl.principal.parse::<Principal>().ok().filter(Principal::is_group)
}

/// An operation of ACLs, in any case, and with hyphens or underscores.
pub fn operation(text: &str) -> Result<AclOperation, String> {
    let known = AclOperation::from_name(text).filter(|operation| *operation != AclOperation::Any);
    known.ok_or_else(|| format!("there are {}", OPERATIONS.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_alone_is_a_user() {
        let read = |text| parse(text).ok();
        assert_eq!(read("ann").as_deref(), Some("User:ann"));
        assert_eq!(read("*").as_deref(), Some("User:*"));
        assert_eq!(read("User:CN=a:b").as_deref(), Some("User:CN=a:b"));
        assert_eq!((read(""), read(":ann"), read("User:")), (None, None, None));
        for name in OPERATIONS {
            assert!(operation(name).is_ok(), "{name}");
        }
        assert!(operation("any").is_err());
    }

    #[test]
    fn whitespace_around_a_new_name_is_dropped() {
        for text in ["ann ", " ann", "User: ann\u{a0}", " User:ann\t"] {
            assert_eq!(
                (parse_trimmed(text).as_deref(), user_name(text)),
                (Ok("User:ann"), "ann"),
                "{text:?}"
            );
        }
        assert_eq!(parse_trimmed("GROUP:Sales").as_deref(), Ok("Group:Sales"));
        assert!(parse_trimmed(" ").is_err() && parse_trimmed("User: ").is_err());
        assert_eq!(parse("ann ").as_deref(), Ok("User:ann "));
    }
}
