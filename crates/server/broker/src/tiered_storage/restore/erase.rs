//! `milena backup --erase`: deletes the packs of a topic before the period ends, also those of the clusters that this one has adopted.

use backup::{Candidate, is_wanted};
use remote_storage::ParcelKind;
use types::{ColdSort, Uuid};

use super::{Failed, Restore, patiently, retried};
use crate::TopicCreation;
use crate::tiered_storage::backups::Occasion;
use crate::tiered_storage::backups::packs::PackName;
use crate::tiered_storage::owner::markers;

impl Restore<'_> {
    #[io::boxed]
    pub(super) async fn erase(&self, creation: &TopicCreation) -> Result<(), Failed> {
        let named = self.request.topic.as_deref().ok_or("the request names no topic")?;
        let own = self.tier.source_id().ok_or("this cluster has no backup")?;
        self.tier.check_owner().await?;
        self.tier.check_may_record_deletions().await?;
        // Afterwards, all leaders know that the topic is deleted or excluded, and have forgotten its chains.
        self.ask_brokers(Default::default()).await?;
        let (led, answered) = self.tier.ask_leaders().await;
        answered?;
        let (sources, mut topics) = (markers::with_predecessors(self.store, own).await?, Vec::new());
        let mut foreign = Vec::new();
        for pack in retried(|| self.store.list_parcels(ParcelKind::Pack, None)).await? {
            let name = PackName::of(&pack).filter(|it| is_wanted(Some(named), it.topic, it.topic_id));
            foreign.extend(
                name.map(|it| format!("{}{}/{}/", ParcelKind::Pack, pack.id.source, it.topic))
                    .filter(|_| !sources.contains(&pack.id.source)),
            );
            topics.extend(
                name.filter(|_| sources.contains(&pack.id.source))
                    .map(|it| (it.topic_id, it.topic.to_owned())),
            );
        }
        foreign.dedup();
        for folder in foreign {
            self.note(format!("the store keeps a topic of this name for a cluster that this one has not adopted; erase it there, or delete {folder}"));
        }
        // A deleted topic whose packs are lost is erased, so that nobody misses them.
        let deleted = self.tier.newest_catalog(own).await?.deleted.into_iter();
        topics.extend(
            deleted
                .filter(|it| is_wanted(Some(named), &it.name, it.topic_id))
                .map(|it| (it.topic_id, it.name)),
        );
        topics.cold_sort();
        topics.dedup();
        let (image, selection) = (self.image(), self.tier.selection());
        let is_saved = |(id, name): &mut (Uuid, String)| {
            image.topics.by_id(*id).is_some() && selection.has(name)
                || led.iter().any(|it| it.topic_id == *id && it.is_archived)
        };
        match (topics.extract_if(.., is_saved).last(), topics.is_empty()) {
            (None, true) => return Err(format!("the backup has no packs of {named}").into()),
            (Some((_, name)), true) => {
                return Err(format!("{name} would be saved again at once; delete the topic, or add !{name} to milena.backup.topics").into());
            }
            (Some((_, name)), false) => self.note(format!(
                "only the deleted topics named {name} are erased; the present one stays in the backup"
            )),
            (None, false) => {}
        }
        for (id, name) in topics {
            if led.iter().any(|it| it.topic_id == id && it.is_tiered) {
                self.note(format!("{name} keeps its segments in the store until the topic is deleted"));
            }
            self.erase_topic(creation, &sources, &name, id).await?;
        }
        Ok(())
    }

    /// A catalog records the erasure before any pack goes.
    async fn erase_topic(
        &self,
        creation: &TopicCreation,
        sources: &[Uuid],
        name: &str,
        id: Uuid,
    ) -> Result<(), Failed> {
        let ground = Candidate::ErasedPacks.ground().filter(|_| !self.request.is_dry_run);
        if ground.is_some() {
            self.tell(format!("erasing {name}"));
            patiently(&|| {
                Box::pin(
                    async move { self.tier.write_catalog(creation, Occasion::Erasure(id)).await.map(drop) },
                )
            })
            .await?;
        }
        for source in sources {
            let packs = self.tier.list_packs(*source, name, id).await?;
            if let Some(ground) = ground {
                self.tier
                    .delete_parcels(&packs.iter().map(|it| it.id.clone()).collect::<Vec<_>>(), ground)
                    .await?;
            }
            let mut report = self.report.lock();
            report.objects += packs.len() as i64;
            report.bytes += packs.iter().map(|it| it.bytes.cast_signed()).sum::<i64>();
        }
        Ok(())
    }
}
