//! Deletions, which begin the period of records, and the two ways in which it ends.

use std::time::Duration;

use protocol::private_messages::backup_request::BackupRequest;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::restore_codes::Action;
use tokio::time::sleep;
use types::Uuid;

use super::Operator;
use super::calls::{self, patiently};
use super::plan::{PERIOD_MS, is_compacted};
use crate::cluster::diskless::operator::age_metadata;
use crate::invariants::Violation;

/// Longer than the interval of the sweeps.
const SWEEP: Duration = Duration::from_secs(5);
/// A period begins when a catalog has noted the deletion, so one jump of the clock may not be enough.
const JUMPS_MAX: usize = 20;

impl Operator {
    pub(super) async fn delete_topic(&mut self) {
        let Some((name, (id, _))) = self.choose(calls::partitions(&self.client)) else { return };
        self.delete(name, id).await;
    }

    pub(super) async fn delete(&mut self, name: &'static str, id: Uuid) {
        self.promises.delete(self.now_ms(), |it| it.id.0 == id);
        calls::delete_topic(&mut self.client, name).await;
        self.deleted.insert(id, name);
    }

    /// Deletes some or all records of a topic's first partition.
    pub(super) async fn delete_records(&mut self) {
        let status = calls::ask_all(&mut self.client, &BackupRequest::default()).await.unwrap_or_default();
        let able = status.partitions.into_iter().filter(|it| it.partition == 0 && !is_compacted(&it.topic));
        let Some(led) = self.choose(able) else { return };
        let Some(offset) = self.choose(led.log_start + 1..=led.last_stable) else { return };
        let Some(id) = calls::find_topic(&self.client, &led.topic) else { return };
        let Ok(leader) = self.client.leader((id, 0)).await else { return };
        self.promises.delete(self.now_ms(), |it| it.id == (id, 0) && it.record.offset < offset);
        // The next backup shows whether it has taken effect.
        _ = self.client.delete_records(leader.node, &led.topic, offset).await;
    }

    /// Erases a deleted topic, and all earlier ones of its name.
    pub(super) async fn erase(&mut self) {
        let is_gone = |name| calls::find_topic(&self.client, name).is_none();
        let able = self.deleted.iter().filter(|(id, name)| is_gone(name) && self.pack_of(**id).is_some());
        let Some((&id, &name)) = self.choose(able) else { return };
        self.promises.saved.retain(|it| it.topic != name);
        let request = RestoreRequest { topic: Some(name.to_owned()), ..calls::job(Action::Erase) };
        let outcome = patiently(async || calls::run_job(&mut self.client, &request).await).await;
        match self.pack_of(id) {
            Some(key) => {
                self.cluster().fail(Violation::new("erased_packs_leave", format!("{key}: {outcome:?}")))
            }
            None => self.cluster().counts.borrow_mut().topics_erased += 1,
        }
    }

    /// The clock of all nodes and of the store jumps, and the brokers get the time to delete objects.
    pub(super) async fn pass(&self, ms: i64) {
        self.cluster().clock().set_ms(self.now_ms() + ms);
        sleep(SWEEP).await;
    }

    /// Lets periods pass until the deleted topics have no packs, and two generations of shared objects.
    pub(super) async fn pass_period(&mut self) {
        if calls::find_topic(&self.client, "diskless").is_some() {
            for _ in 0..4 {
                _ = age_metadata(&mut self.client).await;
            }
        }
        let left = || Vec::from_iter(self.deleted.keys().filter_map(|id| self.pack_of(*id)));
        self.cluster().counts.borrow_mut().topics_expired += left().len() as u64;
        for _ in 0..JUMPS_MAX {
            self.pass(PERIOD_MS).await;
            if left().is_empty() {
                return;
            }
        }
        self.cluster().fail(Violation::new("expired_packs_leave", left().join(", ")));
    }

    /// Notes the deletions that older disks or an older catalog have taken back.
    pub(super) fn note_returned_topics(&mut self) {
        self.returned.extend(
            self.deleted.extract_if(.., |id, name| calls::find_topic(&self.client, name) == Some(*id)),
        );
        self.cluster().counts.borrow_mut().topics_returned = self.returned.len() as u64;
    }

    /// The key of any pack of a topic.
    fn pack_of(&self, topic: Uuid) -> Option<String> {
        let (content, topic) = (self.client.cluster.bucket.content(), topic.to_string());
        let mut keys = content.objects.keys().map(|key| key.as_str());
        keys.find(|key| key.starts_with("milena/archive/") && key.contains(&topic)).map(str::to_owned)
    }
}
