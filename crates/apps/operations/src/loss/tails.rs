//! Saves the newest records of archived topics before they are deleted, so that a restore can undo all of the deletion.

use std::collections::BTreeMap;
use std::time::Duration;

use client::admin::backup::BackupStatus;
use client::admin::{Admin, TopicDescription};
use tokio::time::{sleep, timeout};
use types::{Offset, TopicPartition};

use crate::caller::Caller;
use crate::first_few::some_of;

/// A deletion does not depend on the store for longer.
const PATIENCE: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(250);

/// Does nothing in a cluster without backups, or if this user may not see them. Warns of records that stay unsaved.
pub async fn save_tails(admin: &Admin, caller: &Caller<'_>, topics: &[&TopicDescription]) {
    let mut unsaved: BTreeMap<TopicPartition, Offset> = BTreeMap::new();
    let save = async {
        let Ok(BackupStatus { partitions, .. }) = admin.backup_status().await else { return };
        let behind = partitions.into_iter().filter(|(name, it)| {
            it.is_archived
                && it.saved_end < it.last_stable
                && topics.iter().any(|topic| *topic.name == *name.topic)
        });
        unsaved.extend(behind.map(|(name, it)| (name, it.last_stable)));
        while !unsaved.is_empty() {
            let Ok(status) = admin.save_now(&BTreeMap::new()).await else { return };
            unsaved.retain(|name, end| status.partitions.get(name).is_none_or(|it| it.saved_end < *end));
            if status.failures.values().any(|error| !error.is_retriable()) {
                return;
            } else if !unsaved.is_empty() {
                sleep(PAUSE).await;
            }
        }
    };
    _ = timeout(PATIENCE, save).await;
    if !unsaved.is_empty() {
        caller.warn(format!(
            "the newest records of {} are not in the backup, and cannot be restored",
            some_of(unsaved.keys())
        ));
    }
}
