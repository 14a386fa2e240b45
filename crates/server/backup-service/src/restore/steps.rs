//! The steps of a restore in their order. The restore keeps no record of its progress: a repeated one skips the topics that are open, and
//! does all else again.

use backup::{Source, restored_records};
use broker::TopicCreation;
use metadata::{MetadataImage, MetadataRecord, STORAGE_FEATURES, TIERING_FEATURE, acl_of_record};
use protocol::private_messages::catalog::Catalog;
use protocol::private_messages::marker::Marker;
use protocol::private_messages::restore_replicas_request::RestoreReplicasRequest;
use protocol::records::feature_level_record::FeatureLevelRecord;
use protocol::records::producer_ids_record::ProducerIdsRecord;

use super::plan::PlannedTopic;
use super::{AT_ONCE, Failed, Restore, all, omit, patiently};
use crate::backups::Occasion;

impl Restore<'_> {
    #[io::boxed]
    pub(super) async fn run(&self, creation: &TopicCreation) -> Result<(), Failed> {
        let (request, mut image) = (self.request, self.tier.current_image().await?);
        self.check(&image)?;
        self.tell("listing the store");
        let mut source = self.find_source().await?;
        let found = self.find_objects(source.as_ref()).await?;
        let is_own = |source: &Source| self.is_in_place() && Some(source.id) == self.tier.source_id();
        // The catalog of a new cluster must not hide the segments of a source without a catalog.
        let is_resumed = found
            .keys()
            .filter_map(|id| image.topics.by_id(*id))
            .any(|it| backup::restore_of(&image, &it.name).is_some());
        source.take_if(|it| is_own(it) && !found.is_empty() && (is_resumed || !it.has_records(None)));
        self.describe_source(source.as_ref())?;
        let is_live = source.as_ref().is_some_and(|it| self.is_live(it, &image));
        let is_rehearsal = source.as_ref().is_some_and(is_own);
        if is_rehearsal {
            if !request.is_dry_run {
                let reason = "the catalog is this cluster's own; --topic T restores a deleted topic, and --topic T --as U copies one";
                return self.recall_shortfall(reason).await;
            }
            self.note("the catalog is this cluster's own, so the report shows what a new cluster would get");
            image = Default::default();
        }
        let selected = self.select(&image, source.as_ref(), found).await?;
        let pieces =
            selected.iter().flat_map(|(_, found)| found.partitions.values()).flat_map(|it| &it.pieces);
        let mut writers: Vec<_> =
            pieces.map(|piece| piece.writer.source).chain(source.as_ref().map(|it| it.id)).collect();
        writers.dedup();
        // Without a catalog, the segments of every cluster in the store are adopted.
        if source.is_none() && self.is_in_place() {
            writers.extend(self.marked_owners().await?);
        }
        let was_restored = selected.iter().any(|(topic, _)| {
            image
                .topics
                .id_of(request.new_name.as_ref().unwrap_or(&topic.name))
                .is_some_and(|id| backup::is_same_or_copy(topic.topic_id, id))
        });
        let open = self.find_finished(&image, &selected).await?;
        self.check_names_are_free(&image, &selected)?;
        let plans = selected.into_iter().map(|(topic, found)| self.plan(&image, topic, found)).collect();
        let topics: Vec<_> = all(plans, AT_ONCE).await?.into_iter().flatten().collect();
        let features = self.missing_features(&topics)?;
        // In place, a restore is unfinished as long as it finds the catalog of its source.
        self.report_finished(&open, !topics.is_empty() || self.is_in_place() && source.is_some()).await;
        // What an operator has changed since a restore stays.
        let catalog =
            (!topics.is_empty() || !was_restored).then(|| source.map(|it| it.catalog).unwrap_or_default());
        if catalog.is_none() {
            self.recall_shortfall("the topics exist, and a restore changes no existing topic").await?;
        }
        if let Some(catalog) = catalog.as_ref().filter(|_| !is_live && !is_rehearsal) {
            let records = restored_records(catalog, self.names_of(&topics))?;
            backup::check_records(&image, &records, self.has_authorizer)?;
        }
        if request.is_dry_run {
            return self.fill(&topics, catalog, is_live).await;
        }

        let own = self.tier.become_source(creation).await?;
        self.restores.ownership.check_owner().await?;
        if topics.iter().any(|it| it.fills_replicas) {
            self.check_brokers_take_batches().await?;
        }
        let advice = "stop it, or copy a topic with --topic";
        let owners = if self.is_in_place() { self.claim(own, writers, advice).await? } else { Vec::new() };
        patiently(&|| self.check_ledger(&topics)).await?;
        self.add_records(&features).await?;
        self.mark(&owners, Marker { id: own, ..Default::default() }).await?;
        let rest = async {
            all(topics.iter().map(|topic| self.create(topic)).collect(), AT_ONCE).await?;
            self.tier.current_image().await?;
            self.fill(&topics, catalog, is_live).await?;
            if self.is_in_place() {
                self.tell("writing the catalog of this cluster");
                patiently(&|| {
                    Box::pin(async move {
                        self.restores.backups.write_catalog(creation, Occasion::Regular).await.map(drop)
                    })
                })
                .await?;
            }
            self.mark(&owners, Marker { id: own, is_complete: true, ..Default::default() }).await
        };
        rest.await.map_err(|Failed(reason)| {
            format!("{reason}; the restore is not complete, and resumes when you run it again").into()
        })
    }

    /// Gives closed topics their records, offsets and ACLs, and opens them. `catalog` is `None` if an earlier restore has done all that.
    /// For `is_live`, see [`Self::is_live`].
    #[io::boxed]
    pub(super) async fn fill(
        &self,
        topics: &[PlannedTopic],
        catalog: Option<Catalog>,
        is_live: bool,
    ) -> Result<(), Failed> {
        let Some(catalog) = catalog else { return Ok(()) };
        let builds = topics
            .iter()
            .flat_map(|topic| (0..topic.surveys.len()).map(move |index| self.build(topic, index)))
            .collect();
        let mut partitions = all(builds, AT_ONCE).await?.into_iter();
        let mut built: Vec<Vec<_>> =
            topics.iter().map(|topic| partitions.by_ref().take(topic.surveys.len()).collect()).collect();
        self.restore_groups(&catalog.groups, topics, &mut built).await?;
        let records = self.records_of(&catalog, topics, is_live)?;
        self.report.lock().partitions.extend(built.iter().flatten().map(|it| it.report.clone()));
        if !self.request.is_dry_run {
            self.add_records(&records).await?;
            self.remember_shortfall(topics).await?;
            // Every broker has the ACLs and the new producer ids before a topic opens.
            patiently(&|| self.ask_brokers(RestoreReplicasRequest::default())).await?;
            all(topics.iter().zip(&built).map(|(topic, built)| self.open(topic, built)).collect(), AT_ONCE)
                .await?;
            // Clients find the topics open at once. A broker that does not answer learns it later.
            _ = self.ask_brokers(RestoreReplicasRequest::default()).await;
        }
        Ok(())
    }

    fn check(&self, image: &MetadataImage) -> Result<(), Failed> {
        let request = self.request;
        let is_name = |name: &String| {
            (1..250).contains(&name.len())
                && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"._-".contains(&it))
                && !config::INTERNAL_TOPICS.contains(&&**name)
        };
        if !request.topic.iter().chain(&request.new_name).all(is_name) {
            return Err("the name of a topic has 1 to 249 letters, digits, dots, hyphens and underscores, and internal topics are not restored".into());
        }
        if request.topic.is_none() && request.new_name.is_some() || !(0..=2).contains(&request.at_gap) {
            return Err("the request has a new name without a topic, or an unknown rule for gaps".into());
        }
        // Any other broker would serve a closed topic.
        match image.cluster.brokers().find(|it| !it.supported_features.contains_key(TIERING_FEATURE)) {
            Some(other) => Err(format!(
                "node {} is Apache Kafka or an older Milena, and cannot take part in a restore",
                other.id
            )
            .into()),
            None => Ok(()),
        }
    }

    pub(super) fn describe_source(&self, source: Option<&Source>) -> Result<(), Failed> {
        self.report.lock().is_in_place = self.is_in_place();
        match source {
            Some(source) if source.is_succeeded && self.is_in_place() => {
                return Err(format!(
                    "a restore has given the objects of the source {} to another cluster; restore that one",
                    source.id
                )
                .into());
            }
            Some(Source { catalog, .. }) => {
                let mut report = self.report.lock();
                (report.cluster_id, report.catalog_ms) =
                    (Some(catalog.cluster_id.clone()), catalog.written_ms);
            }
            None if self.is_in_place() => {
                self.note("without a catalog, nothing tells whether Apache Kafka or an earlier release still uses these segments; such a source must never run with this store again, or each cluster deletes the other's segments");
            }
            None => {}
        }
        Ok(())
    }

    /// A whole cluster gets the features of its source back. A single topic does not change a cluster that much.
    fn missing_features(&self, topics: &[PlannedTopic]) -> Result<Vec<MetadataRecord>, Failed> {
        let mut records = Vec::new();
        for name in STORAGE_FEATURES.into_iter().filter(|name| self.image().features.level(name) == 0) {
            let Some(topic) = topics.iter().find(|topic| topic.settings.features.contains(&name)) else {
                continue;
            };
            if self.request.topic.is_some() {
                let levels: Vec<_> = topic.settings.features.iter().map(|name| format!("{name}=1")).collect();
                return Err(format!(
                    "{} needs a feature; run: milena feature set {}",
                    topic.name,
                    levels.join(" ")
                )
                .into());
            }
            self.note(format!("the restore enables the feature {name}, which {} needs", topic.name));
            records.push(
                FeatureLevelRecord { name: name.to_owned(), feature_level: 1, ..Default::default() }.into(),
            );
        }
        Ok(records)
    }

    /// Reads the ledger. A deleted topic must not come back with its id while its segments are being deleted.
    #[io::boxed]
    async fn check_ledger(&self, topics: &[PlannedTopic]) -> Result<(), Failed> {
        let image = self.image();
        for shard in self.tier.ledger.all_current().await? {
            for (id, tier) in
                shard?.state().ledger.tiers().filter(|(id, _)| image.topics.by_id(id.topic_id).is_none())
            {
                if let Some(topic) =
                    topics.iter().find(|topic| topic.id == id.topic_id && tier.entries().next().is_some())
                {
                    return Err(format!(
                        "{} was deleted in this cluster, and its segments are being deleted",
                        topic.name
                    )
                    .into());
                }
            }
        }
        Ok(())
    }

    /// Whether this cluster has continued from the source's catalog, so that its own ACLs and settings are the newer ones.
    fn is_live(&self, source: &Source, image: &MetadataImage) -> bool {
        let is_own = Some(source.id) == self.tier.source_id();
        let is_successor = || backup::has_topics_of(image, &source.catalog, self.request.topic.is_none());
        !self.is_in_place() && (is_own || self.until_ms().is_some() && is_successor())
    }

    /// The old and the new name, if a single topic is restored.
    fn names_of<'a>(&'a self, topics: &'a [PlannedTopic]) -> Option<(&'a str, &'a str)> {
        let named = self.request.topic.as_deref()?;
        Some(topics.first().map_or((named, named), |it| (&*it.source.name, &*it.name)))
    }

    /// What the controller adds, which is counted in the report.
    fn records_of(
        &self,
        catalog: &Catalog,
        topics: &[PlannedTopic],
        is_live: bool,
    ) -> Result<Vec<MetadataRecord>, Failed> {
        let names = self.names_of(topics);
        let mut records = if is_live {
            let renamed = topics.iter().map(|it| (&*it.source.name, &*it.name)).collect();
            backup::live_acls(catalog, &self.image(), &renamed)?
        } else {
            restored_records(catalog, names)?
        };
        let mut report = self.report.lock();
        for record in &records {
            match record {
                MetadataRecord::AccessControlEntry(_) => report.acls += 1,
                MetadataRecord::ClientQuota(_) => report.quotas += 1,
                MetadataRecord::UserScramCredential(_) => report.users += 1,
                _ => report.settings += 1,
            }
        }
        let is_for_group = |record: &MetadataRecord| match record {
            MetadataRecord::AccessControlEntry(entry) => acl_of_record(entry).is_for_group(),
            _ => false,
        };
        if records.iter().any(is_for_group) && !self.image().cluster.uses_groups() {
            let note = "ACLs for groups of users have no effect here: no node has milena.user.groups.*";
            report.notes.push(note.to_owned());
        }
        if names.is_none() && is_live {
            let note = "this cluster keeps its current ACLs, users, quotas and settings; only missing topics are restored";
            report.notes.push(note.to_owned());
        } else if names.is_none() && catalog.omitted_secrets > 0 {
            omit(
                &mut report,
                format!(
                    "passwords and secret settings that the catalog lacks, because it is not encrypted: {}",
                    catalog.omitted_secrets
                ),
            );
        }
        for omission in &catalog.omissions {
            omit(&mut report, format!("when the catalog was written, {omission}"));
        }
        if !is_live {
            records.push(producer_ids_after(catalog));
        }
        Ok(records)
    }
}

/// Asks the controller to jump past the producer ids of the catalog's cluster.
pub(super) fn producer_ids_after(catalog: &Catalog) -> MetadataRecord {
    ProducerIdsRecord { next_producer_id: catalog.next_producer_id, ..Default::default() }.into()
}
