//! Rehearsals, restores in place and undone deletions, which have to bring the saved records back.

use std::rc::Rc;

use protocol::private_messages::restore_request::RestoreRequest;

use super::plan::{self, REHEARSAL, URL};
use super::promises::{Promise, Promises};
use super::restored::{EXACT, Restored};
use super::{Operator, calls, nodes, strangers};
use crate::cluster::Cluster;
use crate::cluster::client::Client;
use crate::cluster::diskless::operator::set_features;
use crate::cluster::machine::End;
use crate::invariants::Violation;

const SAVED: &str = "saved_records_are_restored";

fn of_cluster() -> RestoreRequest {
    RestoreRequest { from: URL.to_owned(), ..Default::default() }
}

/// Restores the whole cluster, sometimes twice. Returns the records that need a restore of their topic: the deleted ones, and those that
/// the report names as left out.
async fn restore_cluster(client: &mut Client, promises: &Promises) -> Result<Vec<Promise>, Violation> {
    let mut restored = Restored::by(client, &of_cluster(), promises).await?;
    if client.entropy.below(4) == 0 {
        calls::run_job(client, &of_cluster()).await.map_err(|it| Violation::new("restores_end", it))?;
        restored.read(client, promises).await?;
    }
    let lacking = Vec::from_iter(promises.saved.iter().filter(|it| !restored.has(it)).cloned());
    match lacking.iter().find(|it| it.deleted_ms.is_none() && !restored.leaves_out(it)) {
        Some(lost) => Err(Violation::new(SAVED, format!("the cluster lacks {lost:?}"))),
        None => Ok(lacking),
    }
}

/// Restores topics under other names, until each of the wanted records has been seen or its period is over.
pub(super) async fn restore_topics(
    client: &mut Client,
    mut wanted: Vec<Promise>,
    promises: &Promises,
) -> Result<(), Violation> {
    let clock = client.cluster.clock();
    while let Some(promise) = wanted.iter().rfind(|it| it.holds(clock.now_ms())).cloned() {
        set_features(client, 1).await;
        let (name, until_ms) = (format!("copy-{}", clock.now_ms()), promise.until_ms(clock.now_ms()));
        let request = RestoreRequest {
            source_id: promise.source,
            topic: Some(until_ms.map_or_else(|| promise.id.0.to_string(), |_| promise.topic.clone())),
            new_name: Some(name.clone()),
            until_ms: until_ms.unwrap_or(-1),
            ..of_cluster()
        };
        let restored = Restored::by(client, &request, promises).await?;
        let is_back = |it: &Promise| {
            let is_of_that_time = until_ms.is_some() && it.deleted_ms == until_ms;
            it.id.0 == promise.id.0 && (restored.has(it) || is_of_that_time && restored.has_replaced(it))
        };
        if !is_back(&promise) && promise.holds(clock.now_ms()) {
            return Err(Violation::new(SAVED, format!("the copy until {until_ms:?} lacks {promise:?}")));
        }
        wanted.retain(|it| !is_back(it));
        client.cluster.counts.borrow_mut().deletions_undone += 1;
        calls::delete_topic(client, &name).await;
    }
    Ok(())
}

impl Operator {
    /// The running cluster brings its deleted records back.
    pub(super) async fn undo(&mut self) {
        let deleted = self.promises.saved.iter().filter(|it| it.deleted_ms.is_some()).cloned().collect();
        self.cluster().check(restore_topics(&mut self.client, deleted, &self.promises).await);
    }

    /// A new cluster under another prefix restores all saved records, while the owner runs.
    pub(super) async fn rehearse(&mut self) {
        let cluster = Rc::new(self.rehearsal());
        let client = &mut nodes::start(&cluster, "rehearsal").await;
        match restore_cluster(client, &self.promises).await {
            Ok(lacking) => cluster.check(restore_topics(client, lacking, &self.promises).await),
            Err(violation) => cluster.fail(violation),
        }
        nodes::end(&cluster, End::Death).await;
        if let Some(key) = cluster.bucket.take_journal().iter().find(|it| !it.as_str().starts_with(REHEARSAL))
        {
            cluster.fail(Violation::new("rehearsals_change_nothing", format!("{key} was changed")));
        }
        cluster.bucket.content().objects.retain(|key, _| !key.as_str().starts_with(REHEARSAL));
    }

    /// A rehearsal on a copy of the bucket that has lost any one object.
    pub(super) async fn rehearse_without_object(&mut self) {
        let cluster = Rc::new(Cluster { bucket: self.cluster().bucket.copy(), ..self.rehearsal() });
        let keys = Vec::from_iter(cluster.bucket.content().objects.keys().cloned());
        let Some(key) = self.choose(&keys) else { return };
        cluster.bucket.content().objects.remove(key);
        cluster.counts.borrow_mut().objects_lost += 1;
        let client = &mut nodes::start(&cluster, "rehearsal").await;
        client.tell(&format!("lacks {key}"));
        let request = RestoreRequest { at_gap: 1 + self.entropy.below(2) as i8, ..of_cluster() };
        cluster.check(Restored::by(client, &request, &self.promises).await.and_then(|restored| {
            let is_told = |it| {
                restored.has(it) || restored.misses(it) || restored.leaves_out(it) || restored.may_abort(it)
            };
            let hidden = self.promises.saved.iter().find(|it| it.deleted_ms.is_none() && !is_told(it));
            hidden.map_or(Ok(()), |it| Err(Violation::new(EXACT, format!("without {key}, it lacks {it:?}"))))
        }));
        nodes::end(&cluster, End::Death).await;
    }

    /// A new cluster adopts the bucket, and is the owner from now on. The old one may come back.
    pub(super) async fn restore_in_place(&mut self) {
        let old = self.cluster();
        nodes::end_somehow(&old).await;
        let new = Rc::new(nodes::beside(&old, plan::of_successor(&old.plan, &self.entropy)));
        self.client = nodes::start(&new, "operator").await;
        new.check(restore_cluster(&mut self.client, &self.promises).await.map(drop));
        new.counts.borrow_mut().restores_in_place += 1;
        self.older_disks = nodes::copy_disks(&new);
        self.note_returned_topics();
        if self.entropy.below(2) == 0 {
            strangers::tempt(&old, true).await;
        }
    }

    fn rehearsal(&self) -> Cluster {
        let owner = self.cluster();
        nodes::beside(&owner, plan::of_rehearsal(&owner.plan, &self.entropy))
    }
}
