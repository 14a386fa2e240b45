//! `milena backup --erase`: deletes the packs of a topic before the period ends, also those of the clusters that this one has adopted.
//! With `--source`, it deletes those of another cluster that no longer runs.

use backup::{Candidate, is_wanted};
use broker::TopicCreation;
use broker::tiered_storage::markers;
use broker::tiered_storage::parcels::PackName;
use config::StorageMode;
use metadata::ConfigResource;
use remote_storage::{ListedParcel, ParcelKind};
use types::Uuid;

use super::{Failed, Restore, patiently, retried};
use crate::backups::Occasion;

impl Restore<'_> {
    #[io::boxed]
    pub(super) async fn erase(&self, creation: &TopicCreation) -> Result<(), Failed> {
        let named = self.request.topic.as_deref().ok_or("the request names no topic")?;
        let own = self.tier.source_id().ok_or("this cluster has no backup")?;
        self.restores.ownership.check_owner().await?;
        self.restores.deletions.check_may_record_deletions().await?;
        // Afterwards, all leaders know that the topic is deleted or excluded, and have forgotten its chains.
        self.ask_brokers(Default::default()).await?;
        let (led, answered) = self.restores.backups.ask_leaders().await;
        answered?;
        let (sources, mut topics) = (markers::with_predecessors(self.store, own).await?, Vec::new());
        let mut foreign = Vec::new();
        for pack in retried(|| self.store.list_parcels(ParcelKind::Pack, None)).await? {
            let name = PackName::of(&pack).filter(|it| is_wanted(Some(named), it.topic, it.topic_id));
            foreign.extend(name.map(|_| pack.id.source).filter(|source| !sources.contains(source)));
            topics.extend(
                name.filter(|_| sources.contains(&pack.id.source))
                    .map(|it| (it.topic_id, it.topic.to_owned())),
            );
        }
        foreign.dedup();
        for source in foreign {
            self.note(format!("object storage keeps a topic of this name for a cluster that this one has not adopted; erase it there, or if that cluster is gone, add --source={source}"));
        }
        // A deleted topic whose packs are lost is erased, so that nobody misses them.
        let deleted = self.restores.catalogs.newest_catalog(own).await?.deleted.into_iter();
        topics.extend(
            deleted
                .filter(|it| is_wanted(Some(named), &it.name, it.topic_id))
                .map(|it| (it.topic_id, it.name)),
        );
        topics.sort();
        topics.dedup();
        let (image, selection) = (self.image(), self.tier.selection());
        let mode = |name: &str| StorageMode::of(image.configs.of(&ConfigResource::topic(name)));
        let is_saved = |(id, name): &mut (Uuid, String)| {
            image.topics.by_id(*id).is_some() && selection.has(name)
                || led.iter().any(|it| it.topic_id == *id && it.is_archived)
        };
        match (topics.extract_if(.., is_saved).last(), topics.is_empty()) {
            (None, true) => {
                // A job that fails gives no report.
                let mut reasons = vec![format!("the backup has no packs of {named}")];
                reasons.append(&mut self.report.lock().notes);
                return Err(reasons.join("; ").into());
            }
            (Some((_, name)), true) => {
                return Err(format!("{name} would be saved again immediately; delete the topic, or add !{name} to milena.backup.topics").into());
            }
            (Some((_, name)), false) => self.note(format!(
                "only the deleted topics named {name} are erased; the present one stays in the backup"
            )),
            (None, false) => {}
        }
        for (id, name) in topics {
            if image.topics.by_id(id).is_some() && mode(&name) != StorageMode::Local {
                self.note(format!("{name} keeps its segments in object storage until the topic is deleted"));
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
        if !self.request.is_dry_run {
            self.tell(format!("erasing {name}"));
            patiently(&|| {
                Box::pin(async move {
                    self.restores.backups.write_catalog(creation, Occasion::Erasure(id)).await.map(drop)
                })
            })
            .await?;
        }
        for source in sources {
            self.erase_packs(&self.tier.list_packs(*source, name, id).await?).await?;
        }
        Ok(())
    }

    /// Erases the packs of the source that the request names. A dry run does not ask whether it runs, because a claim is a write.
    #[io::boxed]
    pub(super) async fn erase_foreign(&self, creation: &TopicCreation) -> Result<(), Failed> {
        let named = self.request.topic.as_deref().ok_or("the request names no topic")?;
        let source = self.request.source_id;
        if let Some(own) = self.tier.source_id()
            && markers::with_predecessors(self.store, own).await?.contains(&source)
        {
            return Err(format!("the packs of {source} belong to this cluster; leave out --source").into());
        }
        let mut packs = retried(|| self.store.list_parcels(ParcelKind::Pack, Some(source))).await?;
        packs.retain(|pack| {
            PackName::of(pack).is_some_and(|it| is_wanted(Some(named), it.topic, it.topic_id))
        });
        if packs.is_empty() {
            let folder = format!("{}{source}/{named}/", ParcelKind::Pack);
            return Err(format!("this cluster's store has no packs of {named} from that source; if it used another store, delete {folder} there").into());
        }
        self.note(format!("a cluster that is only stopped loses its backup of {named} too, and a restore of all its topics then needs --at-gap; segments of a tiered or diskless topic stay"));
        if !self.request.is_dry_run {
            let own = self.tier.become_source(creation).await?;
            self.restores.ownership.check_owner().await?;
            self.claim(own, vec![source], "erase the topic there").await?;
        }
        self.erase_packs(&packs).await
    }

    /// A dry run only counts them.
    async fn erase_packs(&self, packs: &[ListedParcel]) -> Result<(), Failed> {
        let image = &self.image();
        let selection = &self.tier.selection();
        let mut ground = None;
        for pack in packs {
            let topic_id = PackName::of(pack).map(|it| it.topic_id).unwrap_or_default();
            let candidate = Candidate::ErasedPacks { source: pack.id.source, topic_id, image, selection };
            ground = Some(candidate.ground().ok_or("the topic is in milena.backup.topics again")?);
        }
        if let Some(ground) = ground.filter(|_| !self.request.is_dry_run) {
            self.restores
                .deletions
                .delete_parcels(&packs.iter().map(|it| it.id.clone()).collect::<Vec<_>>(), ground)
                .await?;
        }
        let mut report = self.report.lock();
        report.objects += packs.len() as i64;
        report.bytes += packs.iter().map(|it| it.bytes.cast_signed()).sum::<i64>();
        Ok(())
    }
}
