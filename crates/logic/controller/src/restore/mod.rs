//! The controller's steps of a restore: topics are created closed, settings are added, and the topics open. Each step can be repeated.
//!
//! A closed topic has the id of its restore in a setting. Brokers let none of its replicas lead or follow. Each change of that setting raises
//! all leader epochs, so that brokers apply it like an election, and an earlier restore can no longer change a replica.

mod settings;

use std::collections::BTreeSet;

use backup::{RestoredSettings, restore_of};
use metadata::{ConfigResourceType, MetadataImage, MetadataRecord, STORAGE_FEATURES, TopicImage};
use protocol::records::config_record::ConfigRecord;
use protocol::records::partition_change_record::PartitionChangeRecord;
use types::{LeaderEpoch, Uuid};

use crate::client_quotas::{QuotaAlteration, QuotaChange};
use crate::configs::ConfigChange;
use crate::topics::create::NewTopic;
use crate::update_features::{FeatureUpdate, UpgradeType};
use crate::{Controller, ControllerError, Decision, Random};

/// A record raises an epoch by one, and the records of a step are one batch.
const RAISES_MAX: usize = 5_000;
const DELETION_CONSENT: &str = "remote.log.delete.on.disable";

/// A step of a restore.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub enum RestoreStep {
    /// Creates a closed topic, or takes it over from an earlier restore.
    Create { topic: NewTopic, id: Uuid, leader_epoch: LeaderEpoch },
    /// Adds features, settings, ACLs, teams, quotas, users and the next producer id. An existing user keeps its password.
    Add(Vec<MetadataRecord>),
    /// Opens a topic whose replicas were ready at these partition epochs.
    Open { id: Uuid, partition_epochs: Vec<i32> },
    /// Raises the leader epochs of a topic towards this one, for a take-over. The step is repeated until all have reached it.
    RaiseEpochs { id: Uuid, leader_epoch: LeaderEpoch },
}

impl Controller {
    /// Decides a step of the restore `job`. The response says which settings, quotas and passwords are refused.
    ///
    /// # Errors
    /// If the topic cannot be created, or has changed; if a feature or an ACL is refused.
    pub fn decide_restore(
        &self,
        job: Uuid,
        step: &RestoreStep,
        random: Random<'_>,
    ) -> Result<Decision<Vec<String>>, ControllerError> {
        let (image, job) = (self.image(), job.to_string());
        let records = match step {
            RestoreStep::Add(records) => return self.add_restored(records, random),
            RestoreStep::Create { topic, id, leader_epoch } => match image.topics.by_id(*id) {
                None => self.create_closed(topic, *id, *leader_epoch, job, random)?,
                Some(known) if *known.name == topic.name && restore_of(image, &known.name).is_some() => {
                    hand_over(known, Some(job))
                }
                Some(known) => return Err(ControllerError::TopicExists { name: known.name.to_string() }),
            },
            RestoreStep::RaiseEpochs { id, leader_epoch } => {
                let topic = image.topics.by_id(*id).ok_or(ControllerError::UnknownTopic)?;
                let steps = topic.partitions.values().map(|it| it.leader_epoch.0..leader_epoch.0);
                let records = next_epochs(topic)
                    .zip(steps)
                    .flat_map(|(record, steps)| std::iter::repeat_n(record, steps.len()));
                records.take(RAISES_MAX).collect()
            }
            RestoreStep::Open { id, partition_epochs } => {
                let topic = image.topics.by_id(*id).ok_or(ControllerError::UnknownTopic)?;
                let is_unchanged =
                    topic.partitions.values().map(|it| &it.partition_epoch).eq(partition_epochs);
                match restore_of(image, &topic.name) {
                    None => Vec::new(),
                    Some(owner) if owner == job && is_unchanged => hand_over(topic, None),
                    Some(_) => return Err(invalid("the topic has changed since its replicas were prepared")),
                }
            }
        };
        Ok(Decision::atomic(records, Vec::new()))
    }

    /// A closed topic takes no change but the consent to its deletion.
    pub(crate) fn is_kept_for_restore(&self, name: &str, changes: &[ConfigChange]) -> bool {
        restore_of(self.image(), name).is_some()
            && changes.iter().any(|change| change.name != DELETION_CONSENT)
    }

    /// Deleting a closed topic to start over would delete the segments that it has adopted.
    pub(crate) fn check_restored_deletion(&self, name: &str) -> Result<(), ControllerError> {
        let overrides = self.image().configs.of(&metadata::ConfigResource::topic(name));
        let has_consent = config::StorageMode::flag(overrides, DELETION_CONSENT) == Some(true);
        if restore_of(self.image(), name).is_none() || has_consent {
            Ok(())
        } else {
            Err(ControllerError::BeingRestored)
        }
    }

    fn create_closed(
        &self,
        topic: &NewTopic,
        id: Uuid,
        epoch: LeaderEpoch,
        job: String,
        random: Random<'_>,
    ) -> Result<Vec<MetadataRecord>, ControllerError> {
        if id <= Uuid::METADATA_TOPIC || !(0..i32::MAX / 2).contains(&epoch.0) {
            return Err(invalid("the topic id is reserved, or the leader epoch is out of range"));
        }
        let mut budget = self.partition_budget();
        budget.teams.iter_mut().for_each(|teams| teams.is_restore = true);
        let Decision { mut records, response, .. } =
            self.create_within(budget, &[self.restored_topic(topic, id)], &mut |_| Ok(()), random)?;
        response.into_iter().try_for_each(|outcome| outcome.result.map(drop))?;
        for record in &mut records {
            match record {
                MetadataRecord::Topic(record) => record.topic_id = id,
                MetadataRecord::Partition(record) => (record.topic_id, record.leader_epoch) = (id, epoch.0),
                _ => {}
            }
        }
        records.insert(1, closed_by(&topic.name, Some(job)));
        Ok(records)
    }

    /// Everything but users passes the checks of Kafka's requests.
    fn add_restored(
        &self,
        wanted: &[MetadataRecord],
        random: Random<'_>,
    ) -> Result<Decision<Vec<String>>, ControllerError> {
        let (mut source, mut features, mut records, mut refusals) =
            (MetadataImage::default(), Vec::new(), Vec::new(), Vec::new());
        let mut of_teams = Vec::new();
        let users: BTreeSet<&str> = self.image().scram.users().map(|(_, name)| name).collect();
        for record in wanted {
            match record {
                MetadataRecord::FeatureLevel(it) if STORAGE_FEATURES.contains(&&*it.name) => {
                    features.push(FeatureUpdate {
                        name: it.name.clone(),
                        level: it.feature_level,
                        upgrade_type: Some(UpgradeType::Upgrade),
                    });
                }
                MetadataRecord::ProducerIds(it) => {
                    records.push(self.jump_producer_ids(it.next_producer_id, random));
                }
                MetadataRecord::UserScramCredential(it) => {
                    // A restored password would lock out the administrator who runs the restore.
                    if !users.contains(it.name.as_str()) && !self.has_initial_password(&it.name) {
                        records.push(record.clone());
                    } else if self.image().scram.get(it.mechanism, &it.name) != Some(it) {
                        refusals.push(format!("the password of the user {}, who has one already", it.name));
                    }
                }
                MetadataRecord::Config(it) if metadata::team_of_record(it).is_some() => of_teams.push(it),
                MetadataRecord::Config(_)
                | MetadataRecord::ClientQuota(_)
                | MetadataRecord::AccessControlEntry(_) => {
                    source.replay(record).map_err(|error| invalid(&error.to_string()))?;
                }
                _ => return Err(invalid(&format!("a restore adds no {}", record.name()))),
            }
        }
        records.extend(self.decide_update_features(&features, 0, false)?.records);

        // A topic must not open without an ACL that denies something.
        let acls =
            self.decide_create_acls(&source.acls.iter().map(|(_, acl)| acl).collect::<Vec<_>>(), random)?;
        acls.response.into_iter().collect::<Result<(), _>>()?;
        let teams = self.after(&acls.records).restore_teams(&of_teams, &mut refusals, random);
        records.extend(acls.records.into_iter().chain(teams));

        for (resource, settings) in source.configs.iter() {
            records.extend(self.restore_settings(resource, settings, &mut refusals)?);
        }
        for (entity, quotas) in source.client_quotas.iter() {
            for (key, value) in quotas {
                let changes = vec![QuotaChange { key: key.clone(), value: Some(*value) }];
                let alteration = QuotaAlteration { entity: entity.clone(), changes };
                let altered = self.decide_alter_client_quotas(&[alteration], &BTreeSet::new(), false)?;
                let errors = altered.response.into_iter().filter_map(|(_, outcome)| outcome.err());
                refusals.extend(errors.map(|error| format!("the quota {key} of {entity:?}: {error}")));
                records.extend(altered.records);
            }
        }
        Ok(Decision::atomic(records, refusals))
    }
}

/// Gives a closed topic to another restore, or with `None` to the clients.
fn hand_over(topic: &TopicImage, job: Option<String>) -> Vec<MetadataRecord> {
    std::iter::once(closed_by(&topic.name, job)).chain(next_epochs(topic)).collect()
}

/// For each partition, the record that begins a new epoch of its leader.
fn next_epochs(topic: &TopicImage) -> impl Iterator<Item = MetadataRecord> {
    topic.partitions.iter().map(|(index, partition)| {
        let leader = partition.leader.map_or(-1, |id| id.0);
        PartitionChangeRecord { topic_id: topic.id, partition_id: index.0, leader, ..Default::default() }
            .into()
    })
}

fn closed_by(topic: &str, job: Option<String>) -> MetadataRecord {
    let (resource_type, name) = (ConfigResourceType::Topic.id(), RestoredSettings::CLOSED_KEY.to_owned());
    ConfigRecord { resource_type, resource_name: topic.to_owned(), name, value: job, ..Default::default() }
        .into()
}

fn invalid(reason: &str) -> ControllerError {
    ControllerError::InvalidRequest { reason: reason.to_owned() }
}

#[cfg(test)]
mod tests {
    use metadata::ConfigResource;
    use protocol::records::client_quota_record::{ClientQuotaRecord, EntityData};
    use protocol::records::producer_ids_record::ProducerIdsRecord;
    use protocol::records::remove_topic_record::RemoveTopicRecord;
    use protocol::records::user_scram_credential_record::UserScramCredentialRecord;

    use super::*;
    use crate::configs::{ConfigOperation, ResourceChanges};
    use crate::fixture::{Cluster, new_topic};

    const ID: Uuid = Uuid::from_halves(7, 7);

    fn takes(cluster: &mut Cluster, job: u64, step: RestoreStep) -> bool {
        let decided =
            cluster.controller.decide_restore(Uuid::from_halves(1, job), &step, &mut cluster.random());
        decided.map(|decision| cluster.append(&decision.records)).is_ok()
    }

    fn create() -> RestoreStep {
        RestoreStep::Create {
            topic: NewTopic { partitions: 1, ..new_topic("t") },
            id: ID,
            leader_epoch: LeaderEpoch(50),
        }
    }

    #[test]
    fn only_the_latest_restore_opens_a_topic_and_none_closes_it_again() {
        let cluster = &mut Cluster::of(1);
        let open = |epoch| RestoreStep::Open { id: ID, partition_epochs: vec![epoch] };
        assert!(takes(cluster, 1, create()) && takes(cluster, 2, create()));
        assert!(!takes(cluster, 1, open(1)) && !takes(cluster, 2, open(0)));
        assert!(takes(cluster, 2, open(1)) && takes(cluster, 2, open(1)));
        assert_eq!(restore_of(cluster.controller.image(), "t"), None);
        assert_eq!(cluster.partition("t", 0).leader_epoch, LeaderEpoch(52));
        assert!(!takes(cluster, 3, create()));
    }

    #[test]
    fn a_password_that_is_not_restored_is_named() {
        let cluster = &mut Cluster::of(1);
        let add = |iterations| {
            let user = UserScramCredentialRecord {
                name: "ann".into(),
                mechanism: 1,
                iterations,
                ..Default::default()
            };
            RestoreStep::Add(vec![user.into()])
        };
        assert!(takes(cluster, 1, add(4096)));
        for (iterations, refusals) in [(4096, 0), (8192, 1)] {
            let decided =
                cluster.controller.decide_restore(ID, &add(iterations), &mut cluster.random()).unwrap();
            assert_eq!((decided.records.len(), decided.response.len()), (0, refusals));
        }
    }

    #[test]
    fn two_restores_of_one_catalog_allocate_different_producer_ids() {
        let cluster = &mut Cluster::of(1);
        let saved = ProducerIdsRecord { next_producer_id: 1 << 50, ..Default::default() };
        let step = RestoreStep::Add(vec![saved.into()]);
        let [first, second] = [7, 7_000_000_000].map(|number| {
            let decided = cluster.controller.decide_restore(ID, &step, &mut || number).unwrap();
            let [MetadataRecord::ProducerIds(it)] = &decided.records[..] else { panic!("one record") };
            it.next_producer_id
        });
        assert!(first > (1 << 50) + 1_000_000_000 && second > first + 1_000_000_000);
    }

    #[test]
    fn a_refused_quota_drops_no_other() {
        let cluster = &mut Cluster::of(1);
        let user =
            EntityData { entity_type: "user".into(), entity_name: Some("ann".into()), ..Default::default() };
        let [known, unknown] = ["producer_byte_rate", "unheard_rate"].map(|key| {
            MetadataRecord::from(ClientQuotaRecord {
                entity: vec![user.clone()],
                key: key.into(),
                value: 9.0,
                ..Default::default()
            })
        });
        let step = RestoreStep::Add(vec![known.clone(), unknown]);
        let decided = cluster.controller.decide_restore(ID, &step, &mut cluster.random()).unwrap();
        assert_eq!((decided.records, decided.response.len()), (vec![known], 1));
    }

    #[test]
    fn a_closed_topic_is_deleted_only_with_consent() {
        let cluster = &mut Cluster::of(1);
        assert!(takes(cluster, 1, create()));
        assert_eq!(cluster.controller.check_restored_deletion("t"), Err(ControllerError::BeingRestored));
        cluster.set_topic_config("t", "remote.log.delete.on.disable", "true");
        assert_eq!(cluster.controller.check_restored_deletion("t"), Ok(()));
    }

    #[test]
    fn no_client_opens_a_topic_and_no_catalog_deletes_one() {
        let cluster = &mut Cluster::of(1);
        assert!(takes(cluster, 1, create()));
        let change = ConfigChange {
            name: RestoredSettings::CLOSED_KEY.into(),
            operation: ConfigOperation::Delete,
            value: None,
        };
        let changes = ResourceChanges { resource: ConfigResource::topic("t"), changes: vec![change] };
        assert!(
            cluster.controller.decide_incremental_alter_configs(&[changes], false).unwrap().response[0]
                .1
                .is_err()
        );
        assert!(!takes(
            cluster,
            1,
            RestoreStep::Add(vec![RemoveTopicRecord { topic_id: ID, ..Default::default() }.into()])
        ));
    }
}
