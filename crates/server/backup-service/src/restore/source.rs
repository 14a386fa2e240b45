//! Whose catalog is restored, and that of which time.

use backup::{Source, choose_source, is_wanted};
use broker::tiered_storage::{markers, written_ms};
use remote_storage::{ListedParcel, ParcelKind};
use types::calendar::DateTime;

use super::{Failed, Restore, is_lost, retried};

impl Restore<'_> {
    /// The cluster that is restored; `None` if no catalog fits.
    #[io::boxed]
    pub(super) async fn find_source(&self) -> Result<Option<Source>, Failed> {
        let (named, mut sources) = (self.named_source(), Vec::new());
        let mut listed = retried(|| self.store.list_parcels(ParcelKind::Catalog, named)).await?;
        listed.retain(|it| written_ms(it).is_some());
        let by_source: Vec<_> = listed.chunk_by(|a, b| a.id.source == b.id.source).collect();
        for catalogs in by_source {
            let adoption =
                retried(|| markers::read(self.store, markers::id(catalogs[0].id.source, markers::ADOPTION)))
                    .await?;
            let is_succeeded = adoption.is_some_and(|it| it.is_complete);
            match self.catalog_among(catalogs).await {
                // Its key for encryption may be gone.
                Err(_) if is_succeeded && named.is_none() => {}
                source => sources.extend(source?.map(|source| Source { is_succeeded, ..source })),
            }
        }
        if self.until_ms().is_some() && sources.is_empty() {
            let oldest = listed.iter().filter_map(written_ms).min();
            let oldest =
                oldest.map(|ms| format!("; the earliest time is {}Z", DateTime::of_seconds(ms / 1000 + 1)));
            return Err(
                format!("the backup does not reach back to that time{}", oldest.unwrap_or_default()).into()
            );
        }
        if self.until_ms() > Some(self.tier.ports.clock.now_ms()) {
            self.note("the time of --until is in the future, so the newest records are restored");
        }
        if let Some(id) = named.filter(|_| sources.is_empty()) {
            return Err(format!("object storage has no catalog of the source {id}").into());
        }
        choose_source(sources, self.tier.source_id(), self.request.topic.as_deref()).map_err(|sources| {
            let choices = sources.iter().map(|Source { id, catalog, .. }| {
                let age_s = self.tier.ports.clock.now_ms().saturating_sub(catalog.written_ms) / 1000;
                format!(
                    "--source {id} (cluster {}, topics: {}, written {age_s} s ago)",
                    catalog.cluster_id,
                    catalog.topics.len()
                )
            });
            format!(
                "object storage has the catalogs of several clusters; choose {}",
                choices.take(20).collect::<Vec<_>>().join(" or ")
            )
            .into()
        })
    }

    /// Of one source's catalogs the newest, the last before the requested time, or the last with the requested topic.
    async fn catalog_among(&self, catalogs: &[ListedParcel]) -> Result<Option<Source>, Failed> {
        let split_at = |ms| catalogs.split_at(catalogs.partition_point(|it| written_ms(it) <= Some(ms)));
        let (earlier, later) = split_at(self.until_ms().unwrap_or(i64::MAX));
        let Some(mut source) = self.newest_catalog(earlier).await? else { return Ok(None) };
        if let Some(topic) = self.request.topic.as_deref().filter(|topic| !source.has_topic(topic))
            && let Some(deleted) =
                source.catalog.deleted.iter().rfind(|it| is_wanted(Some(topic), &it.name, it.topic_id))
            && let Some(last) = self.newest_catalog(split_at(deleted.last_catalog_ms).0).await?
        {
            return Ok(Some(Source { is_of_past: true, ..last }));
        }
        if let Some(next) = later.first()
            && let Some((next, _)) =
                super::unless_lost(retried(|| self.store.open_parcel(&next.id, None)).await)?
        {
            backup::limit_by_next(&mut source.catalog, &backup::decode(next)?);
        }
        Ok(Some(Source { is_of_past: self.until_ms().is_some(), ..source }))
    }

    #[io::boxed]
    async fn newest_catalog(&self, catalogs: &[ListedParcel]) -> Result<Option<Source>, Failed> {
        for ListedParcel { id, modified_ms, .. } in catalogs.iter().rev() {
            match retried(|| self.store.open_parcel(id, None)).await {
                Err(error) if is_lost(&error) => {
                    self.note_loss(format!("an older catalog is used, because {error}"))
                }
                opened => {
                    let catalog = backup::decode(opened?.0)?;
                    return Ok(Some(Source {
                        id: id.source,
                        catalog,
                        modified_ms: *modified_ms,
                        ..Source::default()
                    }));
                }
            }
        }
        let Some(any) = catalogs.first() else { return Ok(None) };
        Err(format!(
            "all catalogs in {}{}/ are corrupt; move them away to restore the records alone",
            ParcelKind::Catalog,
            any.id.source
        )
        .into())
    }
}
