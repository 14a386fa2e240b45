//! ACLs as answers.

use client::admin::acls::Acl;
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
