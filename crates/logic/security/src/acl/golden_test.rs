//! Random ACLs, and what Apache Kafka's authorizer decides with them (`conformance/golden/security/AclDecisions.java`).

use types::Uuid;

use super::*;
use crate::Principal;

const PRINCIPALS: [&str; 4] = ["User:ann", "User:bob", "Group:ann", "User:root"];
const HOSTS: [&str; 2] = ["10.0.0.1", "::1"];
const TOPICS: [&str; 7] = ["a", "ab", "abc", "ac", "b", "hardcode", "*"];

/// The bits of a hexadecimal number, the lowest first, and zeros without end.
fn bits(hex: &str) -> impl Iterator<Item = bool> {
    let digits = hex.chars().rev().map(|digit| digit.to_digit(16).expect("a hexadecimal digit"));
    digits.chain(std::iter::repeat(0)).flat_map(|digit| (0..4).map(move |bit| digit >> bit & 1 == 1))
}

fn acl(text: &str) -> Acl {
    let words: Vec<&str> = text.split(' ').collect();
    let &[pattern_type, name, principal, host, operation, permission_type] = &words[..] else {
        panic!("{text}")
    };
    Acl {
        resource_type: ResourceType::Topic,
        pattern_type: PatternType::from_name(pattern_type).expect("a pattern type"),
        resource_name: name.to_owned(),
        principal: principal.to_owned(),
        host: host.to_owned(),
        operation: AclOperation::from_name(operation).expect("an operation"),
        permission_type: PermissionType::from_name(permission_type).expect("a permission type"),
    }
}

#[test]
fn decisions_are_those_of_kafka() {
    let golden = include_str!("../../testdata/acl-decisions.tsv");
    assert_eq!(golden.lines().count(), 300);
    for line in golden.lines() {
        let columns: Vec<&str> = line.split('\t').collect();
        let &[open, acls, decisions, by_type] = &columns[..] else { panic!("{line}") };
        let if_no_acl = if open == "true" { IfNoAcl::Allow } else { IfNoAcl::Deny };
        let mut authorizer = StandardAuthorizer::new([Principal::user("root")], if_no_acl);
        for (id, text) in (1..).zip(acls.split(',').filter(|text| !text.is_empty())) {
            authorizer.insert(Uuid::from_halves(0, id), acl(text));
        }
        let (mut decisions, mut by_type) = (bits(decisions), bits(by_type));
        for principal in PRINCIPALS {
            let principal: Principal = principal.parse().expect("a principal");
            for host in HOSTS {
                let client = Client::new(&principal, host.parse().ok());
                let operations = AclOperation::ALL.iter().filter(|it| **it != AclOperation::All);
                for operation in operations.copied() {
                    for topic in TOPICS {
                        let found = authorizer.authorize(client, operation, ResourceType::Topic, topic);
                        let expected = decisions.next();
                        assert_eq!(
                            Some(found.is_allowed()),
                            expected,
                            "{principal} {host} {operation} {topic}\n{line}"
                        );
                    }
                    let found = authorizer.authorize_by_resource_type(client, operation, ResourceType::Topic);
                    assert_eq!(Some(found), by_type.next(), "{principal} {host} {operation}\n{line}");
                }
            }
        }
    }
}
