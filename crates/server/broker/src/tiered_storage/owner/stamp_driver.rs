//! Writes stamps: at the start and the stop of a broker, for a claim, and soon after anything that an older disk would undo.

use std::time::Duration;

use backup::{Replacement, Standing};
use metadata::DISKLESS_FEATURE;
use protocol::private_messages::marker::Marker;
use remote_storage::{Cause, StoreError};
use tiering::Event;
use tokio::time::{Instant, sleep, timeout};
use types::Uuid;

use super::markers::{self, ANSWER, CLAIM, CLAIM_INTERVAL, OWNER};
use super::{LEASE, Memory, Ownership, REPLACED, admission, allowed};

/// The shortest time between regular stamps, and so the age from which a snapshot is known as outdated.
const STAMP_INTERVAL: Duration = Duration::from_secs(10);

impl Ownership {
    /// Runs until the future is dropped.
    #[io::boxed]
    pub async fn keep_ownership(&self) {
        let (mut tried_at, mut stamped_changes) = (Instant::now(), 0);
        loop {
            self.tier.partitions.metadata().until(|| self.tier.ledger.exists()).await;
            match self.check_owner().await {
                Ok(_) => {
                    self.tier.problems.note("the owner marker cannot be read", Ok(()));
                    // Copies report what is wrong with the store.
                    _ = self.answer_claim().await;
                    let changes = self
                        .tier
                        .ledger
                        .shards()
                        .iter()
                        .flat_map(|it| it.iter())
                        .map(|it| it.state().changes)
                        .sum();
                    if tried_at.elapsed() >= STAMP_INTERVAL
                        && self.is_stamp_due(changes != stamped_changes).await
                    {
                        tried_at = Instant::now();
                        if self.stamp().await.is_ok() {
                            stamped_changes = changes;
                        }
                    }
                }
                Err(error) if error.cause == Cause::Damaged => {
                    let reason = format!("{error}; milena backup --take-over writes a new one");
                    self.tier.problems.note("the owner marker cannot be read", Err(reason.into()));
                }
                Err(_)
                    if matches!(
                        self.replacement(),
                        Some(Replacement::Adopted(_) | Replacement::Overtaken)
                    ) =>
                {
                    _ = self.stamp_ledger(REPLACED).await
                }
                Err(error) if error.cause == Cause::Other => {}
                Err(_) => _ = self.recall_replacement(),
            }
            let is_urgent = self.awaits_ledger() && tried_at.elapsed() < admission::LEDGER_PATIENCE;
            sleep(if is_urgent { admission::PAUSE } else { CLAIM_INTERVAL }).await;
        }
    }

    /// Shared objects leave no trace in the ledger, so a cluster that may write them stamps all the time.
    async fn is_stamp_due(&self, has_ledger_changed: bool) -> bool {
        let image = self.tier.partitions.metadata().image();
        let is_outdated = |it: &Marker| it.chains_from_ms < self.chains_from_ms();
        self.tier.is_keeper(&image) && (has_ledger_changed || image.features.level(DISKLESS_FEATURE) > 0)
            || self.last_stamp() == Some(REPLACED)
            || self
                .owner_memory()
                .await
                .is_some_and(|it| it.unpublished.is_some() || it.marker.as_ref().is_none_or(is_outdated))
    }

    async fn answer_claim(&self) -> Result<(), StoreError> {
        let source = self.tier.source_id().unwrap_or_default();
        let Some(claim) = markers::read(&self.tier.segments, markers::id(source, CLAIM)).await? else {
            return Ok(());
        };
        if let Some(mut memory) = self.owner_memory().await.filter(|it| it.claim != Some(claim.id)) {
            let standing = allowed(self.look(&mut memory).await?)?;
            markers::write(&self.tier.segments, markers::id(source, ANSWER), &claim).await?;
            memory.claim = Some(claim.id);
            self.write_stamp(&mut memory, standing, false).await?;
        }
        Ok(())
    }

    /// Makes all earlier copies of the disks known as outdated.
    #[io::boxed]
    pub async fn stamp(&self) -> Result<(), StoreError> {
        let Some(mut memory) = self.owner_memory().await else { return Ok(()) };
        let standing = allowed(self.settle(&mut memory).await?)?;
        self.write_stamp(&mut memory, standing, false).await
    }

    /// The last stamp of this process. After that of an only broker, the next start need not ask for a twin.
    #[io::boxed]
    pub async fn stamp_at_stop(&self) -> Result<(), StoreError> {
        let Some(mut memory) = self.owner_memory().await.filter(|it| it.is_settled && it.failure.is_none())
        else {
            return Ok(());
        };
        let standing = allowed(self.look(&mut memory).await?)?;
        self.write_stamp(&mut memory, standing, self.tier.is_only_broker()).await
    }

    /// Makes this cluster the owner, whatever the owner marker says.
    #[io::boxed]
    pub async fn stamp_as_new_owner(&self, standing: Standing) -> Result<(), StoreError> {
        let Some(mut memory) = self.owner_memory().await else { return Ok(()) };
        (memory.marker, memory.is_settled) = (None, true);
        if self.replacement().is_some() {
            self.archive_anew();
        }
        self.write_stamp(&mut memory, standing, false).await?;
        memory.looked = Some((Instant::now(), standing));
        allowed(self.look(&mut memory).await?).map(drop)
    }

    #[io::boxed]
    async fn stamp_ledger(&self, id: Uuid) -> Result<(), StoreError> {
        if self.last_stamp() == Some(id) {
            return Ok(());
        }
        let shards = self.tier.ledger.shards().map_err(|error| Cause::Other.because(error))?;
        let stamp =
            Event::stamp(id, self.tier.partitions.metadata().node_id(), self.tier.ports.clock.now_ms());
        let written = timeout(LEASE / 2, self.tier.ledger.write(&shards[0], vec![stamp])).await;
        written
            .unwrap_or_else(|_| Err(shards[0].failed("it takes no record".to_owned())))
            .map_err(|error| Cause::Other.because(error))
    }

    /// The ledger has a stamp before the store has it. The caller has just looked.
    #[io::boxed]
    pub(super) async fn write_stamp(
        &self,
        memory: &mut Memory,
        standing: Standing,
        is_stopped: bool,
    ) -> Result<(), StoreError> {
        let (metadata, id) = (
            self.tier.partitions.metadata(),
            *memory.unpublished.get_or_insert_with(|| self.tier.ports.new_id()),
        );
        let shards = self.tier.ledger.shards().map_err(|error| Cause::Other.because(error))?;
        self.stamp_ledger(id).await?;
        let marked = |index: usize| {
            memory.marker.as_ref().and_then(|it| it.ledger_ends.get(index).copied()).unwrap_or(0)
        };
        let image = metadata.image();
        let marker = Marker {
            id,
            ledger_ends: shards
                .iter()
                .enumerate()
                .map(|(index, it)| it.state().next.0.max(marked(index)))
                .collect(),
            metadata_offset: image.provenance.offset.0,
            incarnations: image.cluster.brokers().map(|it| it.incarnation_id).collect(),
            is_stopped,
            has_lost_metadata: standing == Standing::Forgetful,
            chains_from_ms: self.chains_from_ms(),
            ..Default::default()
        };
        markers::write(&self.tier.segments, markers::id(memory.source, OWNER), &marker).await?;
        (memory.marker, memory.unpublished) = (Some(marker), None);
        Ok(())
    }
}
