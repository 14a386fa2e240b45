//! Whether all brokers have the settings that ACLs for groups of users need.

use client::admin::{Admin, ConfigResource, ConfigSource, NodeDescription, ResourceType};
use security::GroupSource;

use super::finding::{Finding, State};
use crate::first_few::named;

/// For a cluster with such ACLs. Finds nothing unless all of these brokers tell their settings.
pub(super) async fn check(admin: &Admin, asked: &[NodeDescription]) -> Option<Finding> {
    let resources: Vec<_> =
        asked.iter().map(|it| ConfigResource::new(ResourceType::Broker, it.id.to_string())).collect();
    let described = admin.describe_configs(&resources).await.ok()?;
    let mut nodes = Vec::new();
    for (node, entries) in &described {
        let entries = entries.as_ref().ok()?;
        let is_set = |source: GroupSource| {
            let mut found = entries.iter().filter(|it| it.name.ends_with(source.setting()));
            found.any(|it| it.source == ConfigSource::StaticBroker && it.value.as_deref() != Some(""))
        };
        nodes.push((node.name.as_str(), GroupSource::ALL.map(is_set)));
    }
    finding(&nodes)
}

/// `nodes` says for each source whether a node has its setting.
fn finding(nodes: &[(&str, [bool; 2])]) -> Option<Finding> {
    let mut seen = Vec::new();
    for source in GroupSource::ALL {
        let is_read = nodes.iter().any(|(_, has)| has[source as usize]);
        for (node, _) in nodes.iter().filter(|(_, has)| is_read && !has[source as usize]) {
            seen.push(format!("node {node} lacks {}", source.setting()));
        }
    }
    let text = if nodes.iter().all(|(_, has)| !has.contains(&true)) {
        "there are ACLs for groups of users, but no broker knows who is in a group"
    } else if seen.is_empty() {
        return None;
    } else {
        "some brokers do not know the groups of users, who get no group's permissions there, and every group's denials"
    };
    let help = "give all nodes the same milena.user.groups.claim or milena.user.groups.certificate.field, and restart them";
    Some(Finding::new("group-acls", State::Warning, text).seen(named(&seen)).help(help))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_is_missed_if_another_broker_has_it_or_none_has_any() {
        let nodes = [("1", [true, false]), ("2", [true, false]), ("3", [false, false])];
        assert!(finding(&nodes[..2]).is_none());
        assert_eq!(finding(&nodes).unwrap().evidence, ["node 3 lacks milena.user.groups.claim"]);
        assert!(finding(&nodes[2..]).unwrap().text.contains("no broker knows"));
    }
}
