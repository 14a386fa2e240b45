//! A member from its own point of view.

use std::collections::BTreeMap;
use std::sync::Arc;

use coordinator::Token;
use group_coordinator::GroupError;
use group_coordinator::streams::{
    Refusal, Role, StreamsHeartbeat, StreamsHeartbeatAnswer, Task, Tasks, Topology,
};

/// The end of each changelog.
pub const STATE_RECORDS: i64 = 1_000_000;

#[derive(Debug, Default)]
pub struct Thread {
    pub id: String,
    pub process: String,
    pub instance: Option<String>,
    pub tags: BTreeMap<String, String>,
    pub epoch: i32,
    /// Its latest assignment.
    pub told: Tasks,
    /// That, and what it has not stopped yet.
    pub running: Tasks,
    /// The lag of its copies; `None` if it reports no offsets.
    pub lag: Option<i64>,
    pub awaited: Option<Token>,
    /// How often it was asked for the description of the topology.
    pub descriptions_wanted: usize,
}

impl Thread {
    pub fn new(id: impl ToString, process: impl ToString) -> Self {
        Self { id: id.to_string(), process: process.to_string(), ..Self::default() }
    }

    pub fn tasks(&self, role: Role) -> impl Iterator<Item = &Task> {
        self.running.iter().filter(move |it| it.0 == role).map(|it| &it.1)
    }

    pub fn heartbeat(&self, topology: &Arc<Topology>) -> StreamsHeartbeat {
        let copies = || self.tasks(Role::Standby).chain(self.tasks(Role::Warmup));
        let offsets = |lag: i64| Arc::new(copies().map(|task| (task.clone(), STATE_RECORDS - lag)).collect());
        StreamsHeartbeat {
            group_id: "g".to_owned(),
            member_id: self.id.clone(),
            member_epoch: self.epoch,
            instance_id: self.instance.clone(),
            rebalance_timeout_ms: Some(20_000),
            topology: (self.epoch == 0).then(|| topology.clone()),
            owned: Some(self.running.clone()),
            process_id: Some(self.process.clone()),
            client_tags: Some(self.tags.clone()),
            offsets: self.lag.map(offsets),
            end_offsets: self.lag.map(|_| offsets(0)),
            knows_descriptions: true,
            ..Default::default()
        }
    }

    pub fn apply_response(&mut self, answer: Result<StreamsHeartbeatAnswer, Refusal>) {
        match answer.map_err(|refusal| refusal.error) {
            Ok(answer) => {
                self.epoch = answer.member_epoch;
                self.descriptions_wanted += usize::from(answer.wants_description);
                self.told = answer.tasks.unwrap_or(self.told.clone());
                self.running.extend(self.told.clone());
            }
            Err(
                GroupError::UnknownMemberId | GroupError::FencedMemberEpoch | GroupError::GroupIdNotFound,
            ) => self.stop(),
            Err(GroupError::UnreleasedInstanceId | GroupError::NotFinished) => {}
            Err(fatal) => panic!("no_member_gets_a_fatal_error: {fatal}: {self:?}"),
        }
    }

    /// Stops all tasks; its next heartbeat joins.
    pub fn stop(&mut self) {
        (self.epoch, self.told, self.running, self.awaited) = (0, Tasks::new(), Tasks::new(), None);
    }
}
