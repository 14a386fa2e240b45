//! Whether all brokers record the same kinds of events in the audit trail.

use audit::Kinds;
use client::admin::{Admin, ConfigResource, NodeDescription, ResourceType};

use super::finding::{Finding, State};
use crate::first_few::named;

const KEY: &str = "milena.audit.kinds";

/// Brokers that do not tell their settings are skipped.
pub(super) async fn check(admin: &Admin, asked: &[NodeDescription]) -> Option<Finding> {
    if asked.len() < 2 {
        return None;
    }
    let resources: Vec<_> =
        asked.iter().map(|it| ConfigResource::new(ResourceType::Broker, it.id.to_string())).collect();
    let described = admin.describe_configs(&resources).await.ok()?;
    let mut values = Vec::new();
    for (node, entries) in &described {
        if let Ok(entries) = entries {
            let value = entries.iter().find(|it| it.name == KEY).and_then(|it| it.value.as_deref());
            values.push((node.name.as_str(), value.unwrap_or_default()));
        }
    }
    let seen = differences(&values);
    let text = "milena.audit.kinds is not the same on all brokers, so the audit trail is missing events from some of them";
    let help =
        "set the same kinds on all nodes, and restart those that had others; Java nodes record nothing";
    (!seen.is_empty()).then(|| Finding::new("audit", State::Warning, text).seen(named(&seen)).help(help))
}

/// The first node and those that differ from it, if any do.
fn differences(values: &[(&str, &str)]) -> Vec<String> {
    let Some(first) = values.first() else { return Vec::new() };
    let line = |&(node, kinds): &(&str, &str)| {
        format!("node {node} records {}", if kinds.is_empty() { "nothing" } else { kinds })
    };
    let mut seen: Vec<_> =
        values.iter().filter(|it| Kinds::parse(it.1) != Kinds::parse(first.1)).map(line).collect();
    if !seen.is_empty() {
        seen.insert(0, line(first));
    }
    seen
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_kinds_are_a_difference_but_another_order_is_not() {
        let values = [("1", "admin,login"), ("2", "login, admin"), ("3", "")];
        assert!(differences(&values[..2]).is_empty());
        assert_eq!(differences(&values), ["node 1 records admin,login", "node 3 records nothing"]);
    }
}
