//! A *look* reads the markers, and then the ledger and the metadata as far as the markers say.

use std::sync::atomic::Ordering;
use std::time::Duration;

use backup::{Evidence, Replacement, Standing};
use protocol::private_messages::backup_request::BackupRequest;
use protocol::private_messages::marker::Marker;
use remote_storage::{Cause, StoreError};
use tokio::time::{Instant, sleep, timeout};
use types::Offset;

use super::markers::{self, ANSWER, ANSWER_WAIT, CLAIM};
use super::{Memory, Ownership};
use crate::tiered_storage::savers;

const PAUSE: Duration = Duration::from_millis(500);
const PEER_WAIT: Duration = Duration::from_secs(5);

impl Ownership {
    /// Looks, and the first time makes sure that no twin runs.
    #[io::boxed]
    pub(super) async fn settle(&self, memory: &mut Memory) -> Result<Standing, StoreError> {
        let settled = match self.look(memory).await {
            Ok(standing) if !memory.is_settled && standing.replacement().is_none() => {
                self.ask_for_twin(memory, standing).await
            }
            looked => looked,
        };
        memory.failure = settled.clone().err().map(|error| (Instant::now(), error));
        self.standing.send_modify(|standing| _ = standing.get_or_insert(None));
        settled
    }

    /// A snapshot of a running cluster has its latest stamp. A claim has the original write another one, which the snapshot lacks.
    async fn ask_for_twin(
        &self,
        memory: &mut Memory,
        mut standing: Standing,
    ) -> Result<Standing, StoreError> {
        let may_run = |marker: &&Marker| !marker.is_stopped && marker.metadata_offset < self.registration().0;
        if let Some(stamp) = memory.marker.as_ref().filter(may_run).map(|it| it.id) {
            let claim = Marker { id: *memory.claim.insert(self.tier.ports.new_id()), ..Default::default() };
            match markers::write(&self.tier.segments, markers::id(memory.source, CLAIM), &claim).await {
                // Only deletions can make room.
                Err(error) if error.cause == Cause::Full => {}
                written => written?,
            }
            let began = Instant::now();
            while began.elapsed() < ANSWER_WAIT && memory.marker.as_ref().is_some_and(|it| it.id == stamp) {
                sleep(PAUSE).await;
                standing = self.look(memory).await?;
            }
            if memory.marker.as_ref().is_some_and(|it| it.id == stamp)
                && markers::read(&self.tier.segments, markers::id(memory.source, ANSWER)).await?
                    == Some(claim)
            {
                return Err(Cause::Other.because(
                    "an owner runs, and cannot write the stamp that tells whether it is this cluster",
                ));
            }
        }
        memory.is_settled = true;
        if standing.replacement().is_none() {
            // From now on, older disks are known as such. The driver repeats a stamp that fails.
            _ = self.write_stamp(memory, standing, false).await;
        }
        Ok(standing)
    }

    #[io::boxed]
    pub(super) async fn look(&self, memory: &mut Memory) -> Result<Standing, StoreError> {
        let (began, source) = (Instant::now(), memory.source);
        let [adoption, marker] = markers::read_standing(&self.tier.segments, source).await?;
        self.has_read_marker.store(true, Ordering::Relaxed);
        self.chains_from_ms.fetch_max(marker.as_ref().map_or(0, |it| it.chains_from_ms), Ordering::Relaxed);
        let standing = match (adoption, &marker, memory.looked) {
            (Some(adoption), ..) => Standing::Replaced(Replacement::Adopted(adoption.id)),
            (None, None, None | Some((_, Standing::Replaced(Replacement::OtherStore(_))))) => {
                self.judge_unmarked().await?
            }
            (None, None, Some((_, known))) => known,
            // Logs grow, but what they had lost does not come back.
            (
                None,
                Some(_),
                Some((_, known @ (Standing::Forgetful | Standing::Replaced(Replacement::Overtaken)))),
            ) if marker == memory.marker => known,
            (None, Some(marker), _) => self.judge(marker).await.map_err(|reason| {
                Cause::Other
                    .because(format!("it is not known whether this cluster owns its objects: {reason}"))
            })?,
        };
        if memory.looked.is_none() || standing != Standing::Owner {
            let was_stopped = standing == Standing::Owner && marker.as_ref().is_some_and(|it| it.is_stopped);
            self.was_stopped.store(was_stopped, Ordering::Relaxed);
        }
        if memory.marker.is_some() && marker.is_none() {
            tracing::error!(
                code = "remote-storage",
                "the owner marker has gone, so object storage may have lost more: the archive is written anew, and `milena backup` checks the rest"
            );
            self.archive_anew();
        }
        (memory.looked, memory.marker) = (Some((began, standing)), marker);
        self.publish(standing);
        Ok(standing)
    }

    /// A store without an owner marker is new, emptied, or a mistake in this broker's settings.
    #[io::boxed]
    async fn judge_unmarked(&self) -> Result<Standing, StoreError> {
        let metadata = self.tier.partitions.metadata();
        let store = self.tier.segments.settings().url();
        for node in savers(&metadata.image()).into_iter().filter(|it| *it != metadata.node_id()) {
            let answer = timeout(PEER_WAIT, self.tier.ask(node, &BackupRequest::default())).await;
            if matches!(answer, Ok(Ok(it)) if it.error_code == 0 && it.faults.is_empty() && it.store != store)
            {
                // Before the first stamp, the marker is also missing in one directory that is mounted at different paths.
                let shards = self.tier.ledger.shards().map_err(|error| Cause::Other.because(error))?;
                self.tier
                    .ledger
                    .read_to_end(&shards[0])
                    .await
                    .map_err(|error| Cause::Other.because(error))?;
                if self.last_stamp().is_some() {
                    return Ok(Standing::Replaced(Replacement::OtherStore(node)));
                }
            }
        }
        Ok(Standing::Owner)
    }

    async fn judge(&self, marker: &Marker) -> Result<Standing, String> {
        let shards = self.tier.ledger.shards().map_err(|error| error.to_string())?;
        let has_stamp = || shards[0].state().stamps.contains(&marker.id);
        if !has_stamp() {
            self.tier.ledger.read_to_end(&shards[0]).await.map_err(|error| error.to_string())?;
        }
        let mut ledger_ends = Vec::new();
        for (shard, end) in shards.iter().zip(&marker.ledger_ends) {
            let is_read = shard.state().next.0 >= *end;
            let is_read = is_read || self.tier.ledger.read_to_end(shard).await.is_ok();
            ledger_ends.push(is_read.then(|| shard.state().next));
        }
        let metadata = self.tier.partitions.metadata();
        let applied = || metadata.image().provenance.offset;
        if applied().0 < marker.metadata_offset && !metadata.catch_up(&self.tier.controller).await {
            return Err("no controller responds".to_owned());
        }
        let registrations: Vec<_> =
            metadata.image().cluster.brokers().map(|it| (Offset(it.epoch.0), it.incarnation_id)).collect();
        // A retention of the ledger, or the restatement of an earlier release, can have removed all stamps.
        let has_stamp = has_stamp() || {
            let state = shards[0].state();
            state.stamps.is_empty()
                && marker.ledger_ends.first().is_some_and(|end| *end <= state.skipped_to.0)
        };
        Ok(Standing::of(
            marker,
            Evidence {
                has_stamp,
                ledger_ends: &ledger_ends,
                metadata_offset: applied(),
                registrations: &registrations,
            },
        ))
    }

    /// The offset at which the metadata log has this process.
    fn registration(&self) -> Offset {
        let metadata = self.tier.partitions.metadata();
        Offset(metadata.image().cluster.broker(metadata.node_id()).map_or(i64::MAX, |it| it.epoch.0))
    }
}
