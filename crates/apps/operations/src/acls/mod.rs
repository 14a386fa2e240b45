//! ACLs and their principals as text.

pub mod principal;

use client::admin::acls::{Acl, PatternType};

/// An ACL as text: `ALLOW READ on topic orders to User:ann`.
pub fn text(acl: &Acl) -> String {
    let Acl { permission_type, operation, resource_name, principal, host, .. } = acl;
    let kind = acl.resource_type.name().to_lowercase().replace('_', " ");
    let name = match acl.pattern_type {
        PatternType::Prefixed => format!("{resource_name}… (prefix)"),
        _ => resource_name.clone(),
    };
    let from = if host == "*" { String::new() } else { format!(" from {host}") };
    format!("{permission_type} {operation} on {kind} {name} to {principal}{from}")
}
