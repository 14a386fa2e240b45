//! What a release remembers between its Jobs: a ConfigMap that outlives the release, as the volumes do.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use terminal::failure::Failure;

use super::api::{Api, CONFIG_MAPS, text};
use super::object_store::ObjectStore;
use super::plan::{AclRule, Fixed, Plan};
use super::stopped;

/// The share of users and ACLs in the ConfigMap, which can have 1 MiB.
const RIGHTS_BYTES_MAX: usize = 900_000;

#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct Memory {
    /// The nodes read it from a key of its own.
    #[serde(skip)]
    pub(super) cluster_id: String,
    pub(super) fixed: Fixed,
    /// The last one with which all nodes have started.
    pub(super) store: ObjectStore,
    /// Whether the last values had more than the defaults.
    pub(super) had_values: bool,
    /// Brokers that have got their share of the partitions.
    pub(super) filled: Vec<i32>,
    /// Brokers that a Job has cordoned.
    pub(super) drained: Vec<i32>,
    /// Users and ACLs that came from the values, and leave with them.
    pub(super) users: Vec<String>,
    pub(super) acls: Vec<AclRule>,
}

impl Memory {
    /// `None` before the first installation.
    pub(super) fn read(api: &Api, plan: &Plan) -> Result<Option<Self>, Failure> {
        let Some(found) = api.get(CONFIG_MAPS, &name(plan))? else { return Ok(None) };
        let memory: Self = serde_json::from_slice(text(&found, "/data/memory").as_bytes())
            .map_err(|error| stopped(format!("the ConfigMap {} is corrupt: {error}", name(plan))))?;
        Ok(Some(Self { cluster_id: text(&found, "/data/cluster-id").to_owned(), ..memory }))
    }

    /// The users and the ACLs that have left the values.
    pub(super) fn gone(&self, plan: &Plan) -> (Vec<String>, Vec<AclRule>) {
        let users = self.users.iter().filter(|name| plan.users.iter().all(|user| user.name != **name));
        (users.cloned().collect(), self.acls.iter().filter(|it| !plan.acls.contains(it)).cloned().collect())
    }

    /// Fails if the users and ACLs of the values do not fit into the ConfigMap, together with those that have yet to be deleted.
    pub(super) fn expect_room(&self, plan: &Plan) -> Result<(), Failure> {
        let users = Vec::from_iter(plan.users.iter().map(|user| &user.name));
        // The API server sends them as a string within JSON.
        let bytes = Value::from(json!([users, plan.acls, self.gone(plan)]).to_string()).to_string().len();
        if bytes > RIGHTS_BYTES_MAX {
            return Err(stopped(format!(
                "users and acls take {bytes} bytes, including the entries that this upgrade removes, and the limit is \
                 {RIGHTS_BYTES_MAX}. Combine entries with prefix: true, or remove and add entries in separate upgrades"
            )));
        }
        Ok(())
    }

    pub(super) fn write(&self, api: &Api, plan: &Plan) -> Result<(), Failure> {
        let mut object: Value = api
            .get(CONFIG_MAPS, &name(plan))?
            .unwrap_or_else(|| json!({ "metadata": { "name": name(plan) } }));
        object["data"] = json!({ "cluster-id": self.cluster_id, "memory": json!(self).to_string() });
        api.write(CONFIG_MAPS, &object)?.accepted().map(drop)
    }
}

pub(super) fn name(plan: &Plan) -> String {
    format!("{}-cluster", plan.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_acls_of_both_revisions_have_to_fit() {
        let rule = |number| AclRule {
            user: "shop".to_owned(),
            topic: Some(format!("{number:0200}")),
            ..AclRule::default()
        };
        let memory = Memory { acls: (0..2000).map(rule).collect(), ..Memory::default() };
        let fits = |first| {
            let plan = Plan { acls: (first..first + 2000).map(rule).collect(), ..Plan::default() };
            memory.expect_room(&plan).is_ok()
        };
        assert_eq!((fits(100), fits(2000)), (true, false));
    }
}
