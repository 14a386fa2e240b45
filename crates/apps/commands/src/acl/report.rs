//! ACLs as answers.

use client::admin::acls::{Acl, PatternType};
use terminal::output::{Column, Value, column};

pub(super) const COLUMNS: &[Column] = &[
    column("PRINCIPAL", "principal"),
    column("PERMISSION", "permission"),
    column("OPERATION", "operation"),
    column("RESOURCE", "resource_type"),
    column("NAME", "name"),
    column("PATTERN", "pattern"),
    column("HOST", "host"),
];

/// An ACL in Kafka's words.
pub(super) fn fields(acl: &Acl) -> [(&'static str, Value); 7] {
    [
        ("principal", acl.principal.as_str().into()),
        ("permission", acl.permission_type.name().into()),
        ("operation", acl.operation.name().into()),
        ("resource_type", acl.resource_type.name().into()),
        ("name", acl.resource_name.as_str().into()),
        ("pattern", acl.pattern_type.name().into()),
        ("host", acl.host.as_str().into()),
    ]
}

/// An ACL as text: `ALLOW READ on topic orders to User:ann`.
pub(crate) fn text(acl: &Acl) -> String {
    let Acl { permission_type, operation, resource_name, principal, host, .. } = acl;
    let kind = acl.resource_type.name().to_lowercase().replace('_', " ");
    let name = match acl.pattern_type {
        PatternType::Prefixed => format!("{resource_name}… (prefix)"),
        _ => resource_name.clone(),
    };
    let from = if host == "*" { String::new() } else { format!(" from {host}") };
    format!("{permission_type} {operation} on {kind} {name} to {principal}{from}")
}
