//! What operators do to a cluster and its bucket, one step after the other. Every record that a backup has called saved can be restored
//! until its period ends or an operator erases it, and a restore reports exactly what it lacks.
//!
//! Further clusters run beside the first one, each in its own network, with the same bucket and clock.
//!
//! | file | what | invariants |
//! |---|---|---|
//! | `plan` | nodes, settings, topics and steps from a seed | |
//! | `promises` | the saved records, and how long each has to stay | |
//! | `calls`, `nodes` | requests; starts, ends and disks of whole clusters | |
//! | `writing` | topics, records, transactions, a group | |
//! | `saving` | `milena backup` | `backups_are_complete` |
//! | `deleting` | deletions, erasures, the end of the period | `erased_packs_leave`, `expired_packs_leave` |
//! | `accidents` | restarts, lost directories, older and copied disks | `take_overs_end` |
//! | `forgetting` | lost and older metadata logs, a lost broker | `recoveries_end` |
//! | `strangers` | clusters that do not own the bucket | `only_owners_write`, `only_owners_acknowledge` |
//! | `restoring` | rehearsals, restores in place, undone deletions | `restores_end`, `rehearsals_change_nothing`, `saved_records_are_restored` |
//! | `restored` | compares a report with the restored partitions | `restores_report_what_they_lack`, `restores_invent_nothing`, `groups_keep_their_offsets` |

mod accidents;
mod calls;
mod deleting;
mod forgetting;
pub(super) mod nodes;
pub(super) mod plan;
mod promises;
mod restored;
mod restoring;
mod saving;
mod strangers;
mod writing;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use io::Entropy;
use io::disk::SimulatedDisk;
use types::Uuid;

use self::plan::Step;
use self::promises::Promises;
use super::Cluster;
use super::client::Client;
use super::diskless::plan::any;

/// The one who takes the steps.
struct Operator {
    /// Of the cluster that owns the bucket.
    client: Client,
    entropy: Entropy,
    promises: Promises,
    /// Copies of that cluster's disks from an earlier step.
    older_disks: Vec<SimulatedDisk>,
    /// The topics that were deleted and not erased.
    deleted: BTreeMap<Uuid, &'static str>,
    /// The deleted topics that older disks or an older catalog have brought back.
    returned: BTreeMap<Uuid, &'static str>,
}

pub(super) async fn tell(cluster: &Rc<Cluster>) {
    cluster.now();
    cluster.bucket.content().is_unordered = cluster.entropy.below(2) == 0;
    let mut operator = Operator {
        client: nodes::start(cluster, "operator").await,
        entropy: Entropy::from_seed(cluster.entropy.next_u64()),
        promises: Promises::default(),
        older_disks: Vec::new(),
        deleted: BTreeMap::new(),
        returned: BTreeMap::new(),
    };
    operator.take_all(plan::steps(&operator.entropy)).await;
    operator.take_all(plan::further_steps(&cluster.plan, &operator.entropy)).await;
}

impl Operator {
    fn cluster(&self) -> Rc<Cluster> {
        self.client.cluster.clone()
    }

    fn now_ms(&self) -> i64 {
        self.client.cluster.clock().now_ms()
    }

    /// One of `values`, unless there is none.
    fn choose<T>(&self, values: impl IntoIterator<Item = T>) -> Option<T> {
        let values = Vec::from_iter(values);
        let index = self.entropy.below(values.len().max(1) as u64) as usize;
        values.into_iter().nth(index)
    }

    async fn take_all(&mut self, steps: Vec<Step>) {
        for step in steps {
            self.client.tell(&format!("step {step:?}"));
            Box::pin(self.take(step)).await;
            self.client.pause(Duration::from_millis(any(&self.entropy, &[10, 100, 1_000]))).await;
        }
    }

    async fn take(&mut self, step: Step) {
        if !matches!(step, Step::Rehearse | Step::RestoreInPlace) {
            self.promises.unchanged.clear();
        }
        match step {
            Step::CreateTopic => self.create_topic(&plan::TOPICS).await,
            Step::CreateTieredTopic => self.create_topic(&["tiered"]).await,
            Step::Produce => self.produce().await,
            Step::Transact => self.transact().await,
            Step::Commit => self.commit().await,
            Step::BackUp => self.back_up().await,
            Step::DeleteTopic => self.delete_topic().await,
            Step::DeleteRecords => self.delete_records().await,
            Step::Erase => self.erase().await,
            Step::PassMostOfPeriod => self.pass(plan::PERIOD_MS * 3 / 4).await,
            Step::PassPeriod => self.pass_period().await,
            Step::Restart => self.restart().await,
            Step::LoseStore => self.lose_store().await,
            Step::LoseDirectory => self.lose_directory().await,
            Step::CopyDisks => self.copy_disks().await,
            Step::StartOlderDisks => self.start_older_disks().await,
            Step::StartOlderDisksWithoutStore => self.start_older_disks_without_store().await,
            Step::LoseMetadata => self.lose_metadata().await,
            Step::LoseMetadataOfOne => self.lose_metadata_of_one().await,
            Step::LoseBroker => self.lose_broker().await,
            Step::StartTwin => self.start_twin().await,
            Step::Undo => self.undo().await,
            Step::Rehearse => self.rehearse().await,
            Step::RehearseWithoutObject => self.rehearse_without_object().await,
            Step::RestoreInPlace => self.restore_in_place().await,
        }
    }
}
