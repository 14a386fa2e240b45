//! A client that creates and deletes topics, and checks that the controllers keep to it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};
use types::{ErrorCode, Uuid};

use super::client::{Client, Lost, error_code};
use super::whole;
use crate::invariants::Violation;

/// Mean pause between two requests.
const PAUSE: Duration = Duration::from_millis(500);
/// Topics of a run: each needs three replicas.
const TOPICS_MAX: u64 = 6;

/// A client with its topics.
pub(super) struct Administrator {
    client: Client,
    number: u64,
    /// Topics whose creation was acknowledged.
    present: BTreeMap<String, Uuid>,
    /// Topics whose deletion was acknowledged.
    deleted: BTreeSet<Uuid>,
}

impl Administrator {
    pub(super) fn new(client: Client) -> Self {
        Self { client, number: 0, present: BTreeMap::new(), deleted: BTreeSet::new() }
    }

    /// Works until the run ends; then checks all topics.
    pub(super) async fn run(mut self) {
        let cluster = self.client.cluster.clone();
        while !cluster.is_ending.get() {
            self.client.pause(PAUSE).await;
            // What a lost request does is unknown: its topic is not looked at again.
            let _ = match self.client.entropy.below(3) {
                0 => self.delete().await,
                _ if self.number < TOPICS_MAX => self.create().await,
                _ => Ok(()),
            };
        }
        if let Some(broken) = self.broken_promise() {
            cluster.fail(broken);
        }
    }

    async fn create(&mut self) -> Result<(), Lost> {
        self.number += 1;
        let name = format!("{}-{}", self.client.who, self.number);
        let topic = CreatableTopic {
            name: name.clone(),
            num_partitions: 1,
            replication_factor: -1,
            ..Default::default()
        };
        let request = CreateTopicsRequest { topics: vec![topic], timeout_ms: 1_000, ..Default::default() };
        let answer = self.client.call(self.client.draw_node(), &request).await?;
        let told = answer.topics.into_iter().next().ok_or(Lost)?;
        if self.is_done(&format!("creates {name}"), told.error_code) {
            self.present.insert(name, told.topic_id);
        }
        Ok(())
    }

    async fn delete(&mut self) -> Result<(), Lost> {
        let Some((name, topic_id)) = self.present.pop_first() else { return Ok(()) };
        let topic = DeleteTopicState { name: None, topic_id, ..Default::default() };
        let request = DeleteTopicsRequest { topics: vec![topic], timeout_ms: 1_000, ..Default::default() };
        let answer = self.client.call(self.client.draw_node(), &request).await?;
        let told = answer.responses.into_iter().next().ok_or(Lost)?;
        if self.is_done(&format!("deletes {name}"), told.error_code) {
            self.deleted.insert(topic_id);
        }
        Ok(())
    }

    fn is_done(&self, what: &str, code: i16) -> bool {
        let error = error_code(code);
        self.client.tell(&format!("{what}: {}", error.name()));
        let is_done = error == ErrorCode::None;
        self.client.cluster.counts.borrow_mut().topics_made_and_deleted += u64::from(is_done);
        is_done
    }

    /// What the active controller has forgotten.
    fn broken_promise(&self) -> Option<Violation> {
        let image = whole::active_controller(&self.client.cluster)?.controller.image();
        let lost = self.present.iter().find(|(name, id)| image.topics.id_of(name) != Some(**id));
        let back = self.deleted.iter().find(|id| image.topics.by_id(**id).is_some());
        lost.map(|(name, id)| Violation::new("acknowledged_topics_stay", format!("{name} ({id}) is gone")))
            .or_else(|| {
                back.map(|id| Violation::new("deleted_topics_stay_away", format!("{id} was deleted")))
            })
    }
}
