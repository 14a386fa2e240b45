//! Compares the readers of two topics, to decide whether records may be copied from one to the other.

use security::acl::{Acl, AclOperation, PatternType, PermissionType, ResourceType, WILDCARD};

use super::AclsImage;

impl AclsImage {
    /// Whether the ACLs prove that everybody who may read the topic `copy` may also read the topic `original`. The members of groups and
    /// address ranges are unknown here, so the result is false in doubt. `is_open_without_acls` is `allow.everyone.if.no.acl.found`.
    pub fn keeps_readers(&self, original: &str, copy: &str, is_open_without_acls: bool) -> bool {
        let [original, copy] = [original, copy].map(|topic| Readers::of(self, topic, is_open_without_acls));
        let mut readers = copy.allowed.iter().filter(|reader| !reader.is_among(&copy.denied));
        readers.all(|reader| {
            let is_denied = |denial: &Clients| reader.may_overlap(denial) && !denial.is_among(&copy.denied);
            reader.is_among(&original.allowed) && !original.denied.iter().any(is_denied)
        })
    }
}

/// Who is allowed to read a topic, and who is denied.
#[derive(Default)]
struct Readers {
    allowed: Vec<Clients>,
    denied: Vec<Clients>,
}

/// The clients to which an ACL applies.
struct Clients {
    /// `None`: everybody.
    principal: Option<String>,
    is_group: bool,
    host: String,
}

impl Readers {
    fn of(acls: &AclsImage, topic: &str, is_open_without_acls: bool) -> Self {
        let (mut readers, mut has_acls) = (Self::default(), false);
        for (_, acl) in acls.iter().filter(|(_, acl)| applies(acl, topic)) {
            has_acls = true;
            if matches!(acl.operation, AclOperation::Read | AclOperation::All) {
                let (is_everybody, is_group) = (acl.is_for_everybody(), acl.is_for_group());
                let clients =
                    Clients { principal: (!is_everybody).then_some(acl.principal), is_group, host: acl.host };
                match acl.permission_type {
                    PermissionType::Allow => readers.allowed.push(clients),
                    _ => readers.denied.push(clients),
                }
            }
        }
        if !has_acls && is_open_without_acls {
            readers.allowed.push(Clients { principal: None, is_group: false, host: WILDCARD.to_owned() });
        }
        readers
    }
}

impl Clients {
    fn is_among(&self, others: &[Self]) -> bool {
        others.iter().any(|it| {
            (it.principal.is_none() || it.principal == self.principal)
                && (it.host == WILDCARD || it.host == self.host)
        })
    }

    fn may_overlap(&self, other: &Self) -> bool {
        self.principal == other.principal
            || [self, other].iter().any(|it| it.principal.is_none() || it.is_group)
    }
}

fn applies(acl: &Acl, topic: &str) -> bool {
    acl.resource_type == ResourceType::Topic
        && match acl.pattern_type {
            PatternType::Literal => acl.resource_name == topic || acl.resource_name == WILDCARD,
            _ => topic.starts_with(&acl.resource_name),
        }
}

#[cfg(test)]
mod tests {
    use types::Uuid;

    use super::*;
    use crate::acl_record;

    /// Each rule is `+` or `-`, a principal, a topic or a prefix that ends with a dot, and a host.
    fn image(rules: &str) -> AclsImage {
        let mut image = AclsImage::default();
        for (rule, id) in rules.split_terminator(", ").zip(1..) {
            let words = Vec::from_iter(rule.split(' '));
            let acl = Acl {
                resource_type: ResourceType::Topic,
                pattern_type: if words[2].ends_with('.') {
                    PatternType::Prefixed
                } else {
                    PatternType::Literal
                },
                resource_name: words[2].to_owned(),
                principal: words[1].to_owned(),
                host: words.get(3).copied().unwrap_or(WILDCARD).to_owned(),
                operation: AclOperation::Read,
                permission_type: if words[0] == "+" { PermissionType::Allow } else { PermissionType::Deny },
            };
            image.insert(&acl_record(Uuid::from_halves(0, id), &acl));
        }
        image
    }

    #[test]
    fn a_copy_must_have_no_reader_that_the_original_lacks() {
        for (rules, is_open_without_acls, expected) in [
            ("", true, true),
            ("+ User:ann jobs", false, true),
            ("+ User:ann jobs", true, false),
            ("+ User:ann dlq.", true, true),
            ("+ User:ann jobs, + User:ann dlq.w", true, true),
            ("+ User:ann jobs, + User:bob dlq.", false, false),
            ("+ User:bob dlq., - User:bob dlq.w", false, true),
            ("+ User:* jobs, + Group:ops dlq.w", false, true),
            ("+ User:ann jobs 10.0.0.1, + User:ann dlq.w", false, false),
            ("+ User:ann *, - User:bob jobs", false, true),
            ("+ User:ann *, - User:ann jobs", false, false),
            ("+ User:ann *, - Group:guests jobs", false, false),
            ("+ User:* *, - User:bob jobs", false, false),
            ("+ User:* *, - User:bob jobs, - User:bob dlq.", false, true),
        ] {
            assert_eq!(
                image(rules).keeps_readers("jobs", "dlq.w", is_open_without_acls),
                expected,
                "{rules}"
            );
        }
    }
}
