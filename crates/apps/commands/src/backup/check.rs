//! Looks whether the store has the records that the leaders have saved.

use std::collections::BTreeMap;

use client::admin::Admin;
use client::admin::restore::RestoredPartition;
use operations::caller::Caller;
use terminal::failure::Failure;
use tokio::time::sleep;
use types::ErrorCode;

use super::save::{Backup, partitions};
use super::seen::{State, lacking};
use super::{PAUSE, Steps};

/// Retention, compaction and the merging of packs replace objects while a check lists them, so one look proves no loss.
const LOOKS: u32 = 3;

impl Backup {
    /// Finds out what the store lacks of each partition.
    pub(super) async fn check(&mut self, admin: &Admin, caller: &Caller<'_>) -> Result<(), Failure> {
        let answering = admin.excluding_brokers(self.status.failures.keys().copied());
        let steps = Steps::default();
        let mut is_checked = false;
        for attempt in 0..LOOKS {
            sleep(attempt * PAUSE).await;
            let found = answering.check_backup(&|step| steps.tell(step)).await;
            // Asked afterwards, so that the starts of the logs are behind all that retention has deleted.
            self.accept(admin.backup_status().await?)?;
            match found {
                Ok(found) => {
                    self.compare(&found.partitions);
                    (self.losses, self.check_error, is_checked) = (found.losses, None, true);
                }
                Err(error) if error.code() == Some(ErrorCode::UnsupportedVersion) => {
                    caller.advise(
                        "object storage was not checked, because the broker runs an older version of Milena",
                    );
                    self.partitions.values_mut().flatten().for_each(|seen| seen.lacking = Some(0));
                    return Ok(());
                }
                Err(_) if is_checked => {}
                Err(error) => self.check_error = Some(error),
            }
            let is_whole =
                is_checked && self.losses.is_empty() && self.names_in(&[State::Missing]).next().is_none();
            if is_whole {
                return Ok(());
            }
        }
        // The catalog rightly lacks a topic that was deleted meanwhile.
        let existing = partitions(admin).await?;
        self.partitions
            .retain(|name, _| existing.contains_key(name) || self.status.partitions.contains_key(name));
        Ok(())
    }

    /// Notes for each partition the best result of all looks.
    fn compare(&mut self, found: &[RestoredPartition]) {
        let found: BTreeMap<_, _> = found.iter().map(|it| (&it.name, it)).collect();
        for (name, seen) in &mut self.partitions {
            let Some(seen) = seen else { continue };
            let (now, found) = (self.status.partitions.get(name).unwrap_or(&seen.latest), found.get(name));
            let start = now.start.map(|it| it.0).or(found.map(|it| it.source_offsets.start)).unwrap_or(0);
            let count = lacking(start..seen.end.0, found.map_or(0..0, |it| it.offsets.clone()));
            seen.lacking = Some(seen.lacking.map_or(count, |before| before.min(count)));
        }
    }
}
