//! Decisions for members of groups.

use types::Uuid;

use super::PermissionType::{Allow, Deny};
use super::*;
use crate::Principal;

/// Whether ann may write: without groups, in `ops`, in `ops` and `guests`, and with unknown groups.
fn may_write(rules: &[(&str, PermissionType)]) -> [bool; 4] {
    let mut authorizer = StandardAuthorizer::new([Principal::group("ops")], IfNoAcl::Deny);
    let (operation, resource_type) = (AclOperation::Write, ResourceType::Topic);
    for (&(principal, permission_type), id) in rules.iter().zip(1..) {
        let acl = Acl {
            resource_type,
            pattern_type: PatternType::Literal,
            resource_name: "t".to_owned(),
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation,
            permission_type,
        };
        authorizer.insert(Uuid::from_halves(0, id), acl);
    }
    let (user, groups) = (Principal::user("ann"), ["ops", "guests"].map(Principal::group));
    let ann = Client::new(&user, None);
    [ann, ann.with_groups(&groups[..1]), ann.with_groups(&groups), ann.with_unknown_groups()].map(|client| {
        let may = authorizer.authorize(client, operation, resource_type, "t").is_allowed();
        assert_eq!(authorizer.authorize_by_resource_type(client, operation, resource_type), may);
        may
    })
}

#[test]
fn only_known_members_have_the_rights_of_a_group() {
    assert_eq!(may_write(&[("Group:ops", Allow)]), [false, true, true, false]);
    assert_eq!(may_write(&[("User:ops", Allow), ("Group:ann", Allow), ("Group:*", Allow)]), [false; 4]);
}

#[test]
fn what_is_denied_to_a_group_is_denied_to_all_who_may_be_in_it() {
    let rules = [("User:ann", Allow), ("Group:ops", Allow), ("Group:guests", Deny)];
    assert_eq!(may_write(&rules), [true, true, false, false]);
    assert_eq!(may_write(&[("User:ann", Allow), ("User:bob", Deny), ("App:x", Deny)]), [true; 4]);
}
