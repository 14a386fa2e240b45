//! The connectors and tasks that result from replaying the config topic.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::config_record::{ConfigRecord, TargetState};
use super::key_order::KeyOrder;
use crate::Text;
use crate::settings::Config;

/// The state of the config topic. A clone shares the settings. There is no `Debug`, because settings contain passwords.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct ConfigTable {
    connectors: BTreeMap<Text, Connector>,
    /// A target state can come before its connector.
    targets: BTreeMap<Text, TargetState>,
    /// Outlives a connector: its tasks can still run when another connector gets the name.
    fencing: BTreeMap<Text, Fencing>,
    uncommitted: BTreeMap<Text, BTreeMap<u32, Arc<Config>>>,
}

/// A connector and its tasks.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Connector {
    /// The newest settings.
    pub config: Arc<Config>,
    /// The order of those settings in their record.
    pub order: KeyOrder,
    /// The settings at the last complete commit. If they differ from `config`, the tasks have to be written again.
    pub applied_config: Option<Arc<Config>>,
    /// The settings of the committed tasks; empty while `is_inconsistent`.
    pub tasks: Vec<Arc<Config>>,
    /// The last commit lacks a task, which happens by compaction after an interrupted write. The tasks have to be written again.
    pub is_inconsistent: bool,
    /// Settings were written after the last commit, perhaps the same ones. The tasks have to be written again: after compaction, their
    /// commit would come before its connector, and be ignored.
    pub is_newer_than_tasks: bool,
}

/// What exactly-once sources need to know before their tasks start (KIP-618).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Fencing {
    /// How many tasks were last allowed to start; their producers are those to fence.
    pub task_count: Option<u32>,
    /// Tasks were committed after the last fencing, and must wait for the next.
    pub is_pending: bool,
    /// The number of commits that this table has seen. A task must not start if it has changed since the task was read.
    pub commits: u64,
}

impl ConfigTable {
    /// Applies the next record. Restarts, logger levels and session keys do not change the table.
    pub fn replay(&mut self, record: ConfigRecord) {
        match record {
            ConfigRecord::Connector(name, Some((config, order))) => {
                let connector = self.connectors.entry(name).or_default();
                (connector.config, connector.order, connector.is_newer_than_tasks) =
                    (config.into(), order, true);
            }
            ConfigRecord::Connector(name, None) => {
                self.connectors.remove(&name);
                self.uncommitted.remove(&name);
            }
            ConfigRecord::TargetState(name, Some(state)) => {
                self.targets.insert(name, state);
            }
            ConfigRecord::TargetState(name, None) => {
                self.targets.remove(&name);
            }
            ConfigRecord::Task(id, config) => {
                self.uncommitted.entry(id.connector).or_default().insert(id.task, config.into());
            }
            ConfigRecord::Commit(name, count) => self.commit(name, count),
            ConfigRecord::TaskCount(name, count) => {
                let fencing = self.fencing.entry(name).or_default();
                (fencing.task_count, fencing.is_pending) = (Some(count), false);
            }
            ConfigRecord::Restart(..)
            | ConfigRecord::LoggerLevel { .. }
            | ConfigRecord::SessionKey { .. } => {}
        }
    }

    /// The connectors by name.
    pub fn connectors(&self) -> &BTreeMap<Text, Connector> {
        &self.connectors
    }

    /// The target state of a connector.
    pub fn target_state(&self, connector: &str) -> TargetState {
        self.targets.get(connector).copied().unwrap_or_default()
    }

    /// The fencing of a connector.
    pub fn fencing(&self, connector: &str) -> Fencing {
        self.fencing.get(connector).copied().unwrap_or_default()
    }

    fn commit(&mut self, name: Text, count: u32) {
        let mut written = self.uncommitted.remove(&name).unwrap_or_default();
        // Compaction leaves the tasks of a deleted connector. A new connector of that name must not get them (KAFKA-16838).
        let Some(connector) = self.connectors.get_mut(&name) else { return };
        let tasks: Option<Vec<_>> = (0..count).map(|task| written.remove(&task)).collect();
        connector.is_inconsistent = tasks.is_none();
        connector.is_newer_than_tasks = false;
        if tasks.is_some() {
            connector.applied_config = Some(connector.config.clone());
        }
        connector.tasks = tasks.unwrap_or_default();
        let fencing = self.fencing.entry(name).or_default();
        fencing.is_pending = true;
        fencing.commits += 1;
    }
}
