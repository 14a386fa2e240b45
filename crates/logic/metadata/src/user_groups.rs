//! Which nodes apply ACLs for groups of users. Their registrations tell, by features whose only level is 0.

use std::collections::BTreeMap;

use security::GroupSource;
use types::NodeId;

use crate::{ClusterImage, TEAMS, VersionRange};

/// The node knows ACLs for groups. Apache Kafka stores them, and applies them to nobody.
pub const GROUP_ACLS: &str = "milena.group.acls";
/// The node has a setting `milena.user.groups.*`.
const USER_GROUPS: &str = "milena.user.groups";

/// What a node with these settings `milena.user.groups.*` adds to the features of its registration. Every node also has [`TEAMS`].
pub fn group_features(settings: &[&str]) -> Vec<(String, VersionRange)> {
    let common: &[&str] =
        if settings.is_empty() { &[TEAMS, GROUP_ACLS] } else { &[TEAMS, GROUP_ACLS, USER_GROUPS] };
    common.iter().chain(settings).map(|name| ((*name).to_owned(), VersionRange { min: 0, max: 0 })).collect()
}

impl ClusterImage {
    /// Whether a registered node gives groups to its clients. Otherwise, ACLs for groups have no effect.
    pub fn uses_groups(&self) -> bool {
        self.features_of_nodes().any(|(_, _, features)| features.contains_key(USER_GROUPS))
    }

    /// Whether a registered node reads this source of groups.
    pub fn reads_groups_from(&self, source: GroupSource) -> bool {
        self.features_of_nodes().any(|(_, _, features)| features.contains_key(source.setting()))
    }

    /// The registered nodes without a feature, as a list for messages; `None` if there are none.
    pub fn nodes_without(&self, feature: &str) -> Option<String> {
        let lacking = self.features_of_nodes().filter(|(_, _, features)| !features.contains_key(feature));
        let names: Vec<_> = lacking.map(|(role, id, _)| format!("{role} {id}")).collect();
        (!names.is_empty()).then(|| names.join(", "))
    }

    /// Why no ACL for a group may be created now.
    pub fn group_acl_refusal(&self) -> Option<String> {
        let nodes = self.nodes_without(GROUP_ACLS)?;
        Some(format!("{nodes} would ignore an ACL for a group: upgrade or unregister such nodes first"))
    }

    fn features_of_nodes(&self) -> impl Iterator<Item = (&str, NodeId, &BTreeMap<String, VersionRange>)> {
        let brokers = self.brokers().map(|it| ("broker", it.id, &it.supported_features));
        brokers.chain(self.controllers().map(|it| ("controller", it.id, &it.supported_features)))
    }
}
