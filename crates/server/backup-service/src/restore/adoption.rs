//! Takes the objects over from a source that no longer runs. `owner` is the other side.

use broker::tiered_storage::markers::{self, ADOPTION, ANSWER, ANSWER_WAIT, CLAIM, OWNER};
use protocol::private_messages::marker::Marker;
use remote_storage::ParcelKind;
use tokio::time::{Instant, sleep};
use types::Uuid;

use super::{Failed, PAUSE, Restore, retried};

impl Restore<'_> {
    /// Fails with `advice` if one of `writers` still runs, or a cluster that has adopted its objects. Returns the clusters that have to be marked.
    #[io::boxed]
    pub(super) async fn claim(
        &self,
        own: Uuid,
        mut writers: Vec<Uuid>,
        advice: &str,
    ) -> Result<Vec<Uuid>, Failed> {
        let (mut seen, mut owners) = (vec![own], Vec::new());
        while let Some(source) = writers.pop() {
            if seen.contains(&source) {
                continue;
            }
            seen.push(source);
            let adoption = retried(|| markers::read(self.store, markers::id(source, ADOPTION))).await?;
            match &adoption {
                Some(adoption) => writers.push(adoption.id),
                None if self.is_answered(source).await? => {
                    return Err(format!(
                        "the cluster with the source id {source} still runs, and owns these objects; {advice}"
                    )
                    .into());
                }
                None => {}
            }
            if !adoption.is_some_and(|it| it.is_complete) {
                owners.push(source);
            }
        }
        Ok(owners)
    }

    /// Tells `owners` that their objects belong to the cluster that `marker` names.
    #[io::boxed]
    pub(super) async fn mark(&self, owners: &[Uuid], marker: Marker) -> Result<(), Failed> {
        for source in owners {
            retried(|| markers::write(self.store, markers::id(*source, ADOPTION), &marker)).await?;
        }
        Ok(())
    }

    /// The clusters that have called themselves the owners of anything in the store.
    #[io::boxed]
    pub(super) async fn marked_owners(&self) -> Result<Vec<Uuid>, Failed> {
        let listed = retried(|| self.store.list_parcels(ParcelKind::Marker, None)).await?;
        Ok(listed.iter().filter(|it| it.id.name == OWNER).map(|it| it.id.source).collect())
    }

    #[io::boxed]
    pub(super) async fn is_answered(&self, source: Uuid) -> Result<bool, Failed> {
        self.tell("checking in object storage whether the source is still running");
        let claim = Marker { id: self.id, ..Default::default() };
        // A source that has just started is busy with a claim of its own.
        let pending = retried(|| markers::read(self.store, markers::id(source, CLAIM))).await?;
        let patience = if pending.is_some() { 2 * ANSWER_WAIT } else { ANSWER_WAIT };
        retried(|| markers::write(self.store, markers::id(source, CLAIM), &claim)).await?;
        let (began, mut is_answered) = (Instant::now(), false);
        while !is_answered && began.elapsed() < patience {
            sleep(PAUSE).await;
            is_answered = retried(|| markers::read(self.store, markers::id(source, ANSWER)))
                .await?
                .is_some_and(|it| it.id == self.id);
        }
        let latest = retried(|| markers::read(self.store, markers::id(source, CLAIM))).await?;
        if latest.is_none_or(|it| it.id != self.id) {
            return Err("another cluster is starting on these objects, or is being restored from them".into());
        }
        for id in [markers::id(source, CLAIM), markers::id(source, ANSWER)] {
            retried(|| self.store.delete_parcel(&id)).await?;
        }
        Ok(is_answered)
    }
}
