//! The topics, users and ACLs of the values. They can outgrow the annotation that has the plan, so the chart spreads them over ConfigMaps.

use serde::Deserialize;
use serde_json::Value;
use terminal::failure::Failure;

use super::api::{Api, CONFIG_MAPS, text};
use super::plan::{AclRule, Plan, Topic, User};
use super::{soon, stopped};

/// A line of a ConfigMap.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
enum Entry {
    Topics(Topic),
    Users(User),
    Acls(AclRule),
}

/// Adds the lists to a plan.
///
/// # Errors
/// If a ConfigMap is missing, or belongs to other values. With a part of the lists, the Job would delete users and ACLs.
pub(super) fn read(api: &Api, plan: &mut Plan) -> Result<(), Failure> {
    for name in plan.lists.clone() {
        let map = soon(&format!("the ConfigMap {name} has not received the values of this Job"), &|| {
            Ok(api.get(CONFIG_MAPS, &name)?.filter(|it| text(it, "/data/checksum") == plan.checksum))
        })?;
        add(plan, &map).map_err(|error| stopped(format!("the ConfigMap {name} cannot be read: {error}")))?;
    }
    Ok(())
}

fn add(plan: &mut Plan, map: &Value) -> serde_json::Result<()> {
    for line in text(map, "/data/entries").lines() {
        match serde_json::from_slice(line.as_bytes())? {
            Entry::Topics(topic) => plan.topics.push(topic),
            Entry::Users(user) => plan.users.push(user),
            Entry::Acls(rule) => plan.acls.push(rule),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_line_joins_its_list_and_an_unknown_one_is_an_error() {
        let mut plan = Plan::default();
        let mut read = |entries: &str| add(&mut plan, &json!({ "data": { "entries": entries } })).is_ok();
        assert!(read("") && read("{\"topics\":{\"name\":\"a\"}}\n{\"users\":{\"name\":\"b\"}}\n"));
        assert!(read(r#"{"acls":{"user":"b","operations":["read"],"topic":"a"}}"#));
        assert!(!read(r#"{"quotas":{}}"#));
        assert_eq!((plan.topics.len(), plan.users.len(), plan.acls.len()), (1, 1, 1));
    }
}
