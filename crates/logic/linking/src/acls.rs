//! The ACLs that a link copies: all that apply to its topics and groups, also prefixed and denying ones.

use security::acl::{Acl, PatternType, ResourceType};
use types::{SortedSet, Uuid};

use crate::settings::LinkSettings;

/// The names that decide about ACLs.
#[derive(Clone, Copy, Debug)]
pub struct Names<'a> {
    /// The topics that are mirrors or are to become mirrors.
    pub topics: &'a [&'a str],
    /// The chosen groups that the source has.
    pub groups: &'a [&'a str],
    /// The topics of this cluster that are not mirrors of the link, or no longer.
    pub own_topics: &'a [&'a str],
    /// Those of them that the link has copied.
    pub promoted: &'a [&'a str],
}

/// What is to be done.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AclPlan {
    /// How many ACLs of the source are copied.
    pub copied: usize,
    /// Those that this cluster lacks.
    pub new: Vec<Acl>,
    /// Those that the link has made, and that the source no longer has.
    pub removed: Vec<Uuid>,
    /// Copied ACLs that also apply to other topics of this cluster.
    pub far_reaching: Vec<Acl>,
    /// How many ACLs are for the cluster, transactional ids or tokens, and are never copied.
    pub other_kinds: usize,
}

/// Compares the ACLs of the source with those of this cluster, of which the link has `made` some.
pub fn plan(
    settings: &LinkSettings,
    names: Names<'_>,
    source: &[Acl],
    own: &[(Uuid, Acl)],
    made: &[Uuid],
) -> AclPlan {
    // A group may have ACLs before it has offsets.
    let is_wanted = |acl: &&Acl| match acl.resource_type {
        ResourceType::Topic => applies_to(acl, names.topics),
        ResourceType::Group => applies_to(acl, names.groups) || settings.groups.has(&acl.resource_name),
        _ => false,
    };
    let included = source.iter().filter(|acl| settings.acls.iter().any(|rule| rule.matches(acl)));
    let wanted: SortedSet<&Acl> = included.filter(is_wanted).collect();
    let (present, in_source): (SortedSet<&Acl>, SortedSet<&Acl>) =
        (own.iter().map(|(_, acl)| acl).collect(), source.iter().collect());
    let made: SortedSet<&Uuid> = made.iter().collect();
    let is_of_topics =
        |acl: &Acl, topics| acl.resource_type == ResourceType::Topic && applies_to(acl, topics);
    let is_gone = |(id, acl): &&(Uuid, Acl)| {
        made.contains(id) && !in_source.contains(acl) && !is_of_topics(acl, names.promoted)
    };
    AclPlan {
        copied: wanted.len(),
        new: wanted.iter().filter(|acl| !present.contains(*acl)).map(|acl| (*acl).clone()).collect(),
        removed: own.iter().filter(is_gone).map(|(id, _)| *id).collect(),
        far_reaching: wanted
            .iter()
            .filter(|acl| is_of_topics(acl, names.own_topics))
            .map(|acl| (*acl).clone())
            .collect(),
        other_kinds: source
            .iter()
            .filter(|it| !matches!(it.resource_type, ResourceType::Topic | ResourceType::Group))
            .count(),
    }
}

fn applies_to(acl: &Acl, names: &[&str]) -> bool {
    names.iter().any(|name| match acl.pattern_type {
        PatternType::Prefixed => name.starts_with(&acl.resource_name),
        _ => acl.resource_name == "*" || acl.resource_name == *name,
    })
}

#[test]
fn only_what_the_link_has_made_is_removed() {
    use security::acl::{AclOperation, PermissionType};
    let acl = |resource_type, pattern_type, name: &str| Acl {
        resource_type,
        pattern_type,
        resource_name: name.to_owned(),
        principal: "User:ann".to_owned(),
        host: "*".to_owned(),
        operation: AclOperation::Read,
        permission_type: PermissionType::Deny,
    };
    let topic = |name| acl(ResourceType::Topic, PatternType::Literal, name);
    let prefixed = acl(ResourceType::Topic, PatternType::Prefixed, "ord");
    let source = [
        topic("orders"),
        topic("other"),
        prefixed.clone(),
        acl(ResourceType::TransactionalId, PatternType::Literal, "orders"),
    ];
    let own: Vec<_> = (1..)
        .map(|it| Uuid::from_halves(9, it))
        .zip(["orders", "gone", "promoted", "by-hand"].map(topic))
        .collect();
    let names =
        Names { topics: &["orders"], groups: &[], own_topics: &["ordinary"], promoted: &["promoted"] };
    let planned = |rules: &str| {
        let values = [("bootstrap.servers", "old:1"), ("acls.include", rules)]
            .map(|(key, value)| (key.to_owned(), value.to_owned()));
        plan(&LinkSettings::new(values.into()).unwrap(), names, &source, &own, &[own[1].0, own[2].0])
    };
    let expected = AclPlan {
        copied: 2,
        new: vec![prefixed.clone()],
        removed: vec![own[1].0],
        far_reaching: vec![prefixed],
        other_kinds: 1,
    };
    assert_eq!(planned("*"), expected);
    assert_eq!(
        ["TOPIC;orders;READ;DENY;User:a.*", "*;*;*;ALLOW", ""].map(|rules| planned(rules).copied),
        [1, 0, 0]
    );
}
