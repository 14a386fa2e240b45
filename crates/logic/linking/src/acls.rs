//! The ACLs that a link copies: all that apply to its topics and groups, also prefixed and denying ones.

use std::collections::BTreeSet;

use security::acl::{Acl, PatternType, PermissionType, ResourceType};
use types::Uuid;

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
    /// Those that the source no longer has, and that stay on mirrors because they also apply to promoted topics.
    pub outdated: Vec<Acl>,
    /// Copied ACLs that also apply to other topics of this cluster.
    pub far_reaching: Vec<Acl>,
    /// How many ACLs are for the cluster, transactional ids or tokens, and are never copied.
    pub other_kinds: usize,
}

/// What a reversed link does with the ACLs that its cluster has from its time as the source.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Adoption {
    /// The link treats these as its own copies, and removes them when the source lacks them.
    pub adopted: Vec<Uuid>,
    /// Those of them that the source lacks already.
    pub revoked: Vec<Acl>,
    /// The source lacks these, and they stay: they deny something, or may never have been copied.
    pub kept: Vec<Acl>,
}

/// Compares the ACLs of the source with those of this cluster, of which the link has `made` some.
pub fn plan(
    settings: &LinkSettings,
    names: Names<'_>,
    source: &[Acl],
    own: &[(Uuid, Acl)],
    made: &[Uuid],
) -> AclPlan {
    let [topics, groups, own_topics, promoted] =
        [names.topics, names.groups, names.own_topics, names.promoted].map(sorted);
    let wanted: BTreeSet<&Acl> =
        source.iter().filter(|acl| is_copied(settings, &topics, &groups, acl)).collect();
    let (present, in_source): (BTreeSet<&Acl>, BTreeSet<&Acl>) =
        (own.iter().map(|(_, acl)| acl).collect(), source.iter().collect());
    let made: BTreeSet<&Uuid> = made.iter().collect();
    let is_of_topics = |acl: &Acl, topics: &BTreeSet<&str>| {
        acl.resource_type == ResourceType::Topic && applies_to(acl, topics)
    };
    let gone = own.iter().filter(|(id, acl)| made.contains(id) && !in_source.contains(acl));
    let (staying, removed): (Vec<_>, Vec<_>) = gone.partition(|(_, acl)| is_of_topics(acl, &promoted));
    AclPlan {
        copied: wanted.len(),
        new: wanted.iter().filter(|acl| !present.contains(*acl)).map(|acl| (*acl).clone()).collect(),
        removed: removed.iter().map(|(id, _)| *id).collect(),
        outdated: staying
            .iter()
            .map(|(_, acl)| acl)
            .filter(|acl| is_of_topics(acl, &topics))
            .cloned()
            .collect(),
        far_reaching: wanted
            .iter()
            .filter(|acl| is_of_topics(acl, &own_topics))
            .map(|acl| (*acl).clone())
            .collect(),
        other_kinds: source
            .iter()
            .filter(|it| !matches!(it.resource_type, ResourceType::Topic | ResourceType::Group))
            .count(),
    }
}

/// Sorts out the ACLs of a former source. `earlier` has the settings of the links by which the other cluster has copied from this one,
/// unless they are deleted: only an ACL that they have copied can have been revoked there.
pub fn adopt(
    settings: &LinkSettings,
    earlier: &[LinkSettings],
    names: Names<'_>,
    source: &[Acl],
    own: &[(Uuid, Acl)],
) -> Adoption {
    let (in_source, mut adoption) = (BTreeSet::from_iter(source), Adoption::default());
    let [topics, groups] = [names.topics, names.groups].map(sorted);
    for (id, acl) in own.iter().filter(|(_, acl)| is_copied(settings, &topics, &groups, acl)) {
        if in_source.contains(acl) {
            adoption.adopted.push(*id);
        } else if acl.permission_type == PermissionType::Allow
            && earlier.iter().any(|it| is_copied(it, &topics, &BTreeSet::new(), acl))
        {
            adoption.adopted.push(*id);
            adoption.revoked.push(acl.clone());
        } else {
            adoption.kept.push(acl.clone());
        }
    }
    adoption
}

fn sorted<'a>(names: &[&'a str]) -> BTreeSet<&'a str> {
    names.iter().copied().collect()
}

fn is_copied(settings: &LinkSettings, topics: &BTreeSet<&str>, groups: &BTreeSet<&str>, acl: &Acl) -> bool {
    let applies = match acl.resource_type {
        ResourceType::Topic => applies_to(acl, topics),
        // A group may have ACLs before it has offsets.
        ResourceType::Group => applies_to(acl, groups) || settings.groups.has(&acl.resource_name),
        _ => false,
    };
    applies && settings.copies_acl(acl)
}

impl LinkSettings {
    /// Whether `acls.include` chooses an ACL.
    pub fn copies_acl(&self, acl: &Acl) -> bool {
        self.acls.iter().any(|rule| rule.matches(acl))
    }
}

fn applies_to(acl: &Acl, names: &BTreeSet<&str>) -> bool {
    let pattern = acl.resource_name.as_str();
    match acl.pattern_type {
        PatternType::Prefixed => names.range(pattern..).next().is_some_and(|name| name.starts_with(pattern)),
        _ if pattern == "*" => !names.is_empty(),
        _ => names.contains(pattern),
    }
}

#[cfg(test)]
mod tests {
    use security::acl::AclOperation;

    use super::*;

    fn acl(resource_type: ResourceType, pattern_type: PatternType, name: &str) -> Acl {
        Acl {
            resource_type,
            pattern_type,
            resource_name: name.to_owned(),
            principal: "User:ann".to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission_type: PermissionType::Deny,
        }
    }

    fn topic(name: &str) -> Acl {
        acl(ResourceType::Topic, PatternType::Literal, name)
    }

    fn with_ids<const N: usize>(acls: [Acl; N]) -> Vec<(Uuid, Acl)> {
        (1..).map(|it| Uuid::from_halves(9, it)).zip(acls).collect()
    }

    fn settings(rules: &str) -> LinkSettings {
        let values = [("bootstrap.servers", "old:1"), ("acls.include", rules)];
        LinkSettings::new(values.map(|(key, value)| (key.to_owned(), value.to_owned())).into()).unwrap()
    }

    #[test]
    fn a_search_among_sorted_names_finds_what_a_scan_finds() {
        let all = ["", "*", "a", "ab", "abc", "ac", "b"];
        for chosen in 0..1 << all.len() {
            let names = Vec::from_iter((0..all.len()).filter(|at| chosen >> at & 1 == 1).map(|at| all[at]));
            for name in all {
                let applies =
                    |pattern_type| applies_to(&acl(ResourceType::Topic, pattern_type, name), &sorted(&names));
                assert_eq!(applies(PatternType::Prefixed), names.iter().any(|it| it.starts_with(name)));
                assert_eq!(applies(PatternType::Literal), names.iter().any(|it| name == "*" || *it == name));
            }
        }
    }

    const NAMES: Names<'_> =
        Names { topics: &["orders"], groups: &[], own_topics: &["ordinary"], promoted: &["promoted"] };

    #[test]
    fn only_what_the_link_has_made_is_removed() {
        let prefixed = acl(ResourceType::Topic, PatternType::Prefixed, "ord");
        let source = [
            topic("orders"),
            topic("other"),
            prefixed.clone(),
            acl(ResourceType::TransactionalId, PatternType::Literal, "orders"),
        ];
        let own = with_ids(["orders", "gone", "promoted", "by-hand", "*"].map(topic));
        let planned =
            |rules: &str| plan(&settings(rules), NAMES, &source, &own, &[own[1].0, own[2].0, own[4].0]);
        let expected = AclPlan {
            copied: 2,
            new: vec![prefixed.clone()],
            removed: vec![own[1].0],
            outdated: vec![topic("*")],
            far_reaching: vec![prefixed],
            other_kinds: 1,
        };
        assert_eq!(planned("*"), expected);
        assert_eq!(
            ["TOPIC;orders;READ;DENY;User:a.*", "*;*;*;ALLOW", ""].map(|rules| planned(rules).copied),
            [1, 0, 0]
        );
    }

    #[test]
    fn a_reversal_revokes_only_permissions_that_the_earlier_link_has_copied() {
        let allow = |user: &str, name| Acl {
            principal: user.to_owned(),
            permission_type: PermissionType::Allow,
            ..topic(name)
        };
        let (shared, revoked) = (allow("User:ann", "orders"), allow("User:bob", "orders"));
        let own = with_ids([shared.clone(), revoked.clone(), topic("orders"), allow("User:bob", "ordinary")]);
        let adopted = |earlier: &[LinkSettings]| {
            adopt(&settings("*"), earlier, NAMES, std::slice::from_ref(&shared), &own)
        };
        assert_eq!(
            adopted(&[settings("*")]),
            Adoption {
                adopted: vec![own[0].0, own[1].0],
                revoked: vec![revoked.clone()],
                kept: vec![topic("orders")]
            }
        );
        let cautious =
            Adoption { adopted: vec![own[0].0], revoked: Vec::new(), kept: vec![revoked, topic("orders")] };
        assert_eq!([adopted(&[settings("")]), adopted(&[])], [cautious.clone(), cautious]);
    }
}
