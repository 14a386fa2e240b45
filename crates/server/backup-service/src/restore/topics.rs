//! The requests of a restore to the controller and to the replicas.

use backup::{EPOCH_LEAP, restore_of};
use broker::leaders::checked;
use metadata::{MetadataRecord, encode_record};
use protocol::private_messages::restore_metadata_request::{RestoreMetadataRequest, TopicSetting};
use protocol::private_messages::restore_replicas_request::RestoreReplicasRequest;
use protocol::restore_codes::Step;
use types::NodeId;

use super::plan::PlannedTopic;
use super::replicas::may_lead;
use super::segments::Built;
use super::{Failed, PATIENCE, Restore, all, omit, patiently};

/// Each replica takes several syncs of the disk.
const REPLICAS_OF_REQUEST: usize = 16;
const RECORDS_OF_REQUEST: usize = 5_000;

impl Restore<'_> {
    #[io::boxed]
    pub(super) async fn create(&self, topic: &PlannedTopic) -> Result<(), Failed> {
        self.tell(format!("creating {}", topic.name));
        let request = RestoreMetadataRequest {
            step: Step::Create as i8,
            topic: topic.name.clone(),
            topic_id: topic.id,
            partitions: topic.surveys.len() as i32,
            replication_factor: topic.replication_factor,
            leader_epoch: topic
                .surveys
                .iter()
                .map(|it| it.log.leader_epoch)
                .fold(0, i32::max)
                .saturating_add(EPOCH_LEAP),
            settings: topic
                .settings
                .overrides
                .clone()
                .into_iter()
                .map(|(name, value)| TopicSetting { name, value, ..Default::default() })
                .collect(),
            ..Default::default()
        };
        self.ask_controller(request)
            .await
            .map(drop)
            .map_err(|Failed(reason)| format!("{} cannot be created: {reason}", topic.name).into())
    }

    /// A rejected setting or quota is missing afterwards. A password is rejected only for a user who has one here.
    #[io::boxed]
    pub(super) async fn add_records(&self, records: &[MetadataRecord]) -> Result<(), Failed> {
        let (passwords, others): (Vec<_>, Vec<_>) =
            records.iter().cloned().partition(|it| matches!(it, MetadataRecord::UserScramCredential(_)));
        self.send_records(&others, &|refusal| omit(&mut self.report.lock(), refusal)).await?;
        self.send_records(&passwords, &|refusal| self.note(refusal)).await
    }

    #[io::boxed]
    async fn send_records(
        &self,
        records: &[MetadataRecord],
        report: &(dyn Fn(String) + Sync),
    ) -> Result<(), Failed> {
        let version = self.image().metadata_version();
        for some in backup::in_requests(records, RECORDS_OF_REQUEST) {
            let records =
                some.into_iter().map(|record| encode_record(record, version)).collect::<Result<_, _>>()?;
            let request = RestoreMetadataRequest { step: Step::Add as i8, records, ..Default::default() };
            self.ask_controller(request).await?.into_iter().for_each(report);
        }
        Ok(())
    }

    #[io::boxed]
    pub(super) async fn open(&self, topic: &PlannedTopic, built: &[Built]) -> Result<(), Failed> {
        self.tell(format!("opening {}", topic.name));
        let opened = patiently(&|| self.try_open(topic, built)).await;
        opened.map_err(|Failed(reason)| format!("{} cannot be opened: {reason}", topic.name).into())
    }

    /// Prepares all replicas that may lead. The others will follow their leader like any new replica.
    #[io::boxed]
    async fn try_open(&self, topic: &PlannedTopic, built: &[Built]) -> Result<(), Failed> {
        let image = self.tier.current_image().await?;
        let partitions = &image.topics.by_id(topic.id).ok_or("it was deleted")?.partitions;
        if restore_of(&image, &topic.name).is_none() {
            return Ok(());
        }
        let states: Vec<_> = partitions.values().zip(built).collect();
        for some in states.chunks(REPLICAS_OF_REQUEST) {
            let calls = image
                .cluster
                .brokers()
                .filter_map(|broker| {
                    let of_broker = some.iter().filter(|(it, _)| may_lead(it, broker.id));
                    let partitions: Vec<_> = of_broker.map(|(_, built)| built.start.clone()).collect();
                    (!partitions.is_empty()).then(|| {
                        self.ask_broker(
                            broker.id,
                            RestoreReplicasRequest { topic_id: topic.id, partitions, ..Default::default() },
                        )
                    })
                })
                .collect();
            all(calls, usize::MAX).await?;
        }
        let partition_epochs = partitions.values().map(|it| it.partition_epoch).collect();
        self.ask_controller(RestoreMetadataRequest {
            step: Step::Open as i8,
            topic_id: topic.id,
            partition_epochs,
            ..Default::default()
        })
        .await
        .map(drop)
    }

    /// Sends a request without partitions to the brokers in service. Afterwards, they have all committed metadata.
    #[io::boxed]
    pub(super) async fn ask_brokers(&self, request: RestoreReplicasRequest) -> Result<(), Failed> {
        let image = self.tier.current_image().await?;
        let calls = image
            .cluster
            .unfenced_brokers()
            .map(|broker| self.ask_broker(broker.id, request.clone()))
            .collect();
        all(calls, usize::MAX).await.map(drop)
    }

    #[io::boxed]
    pub(super) async fn ask_broker(
        &self,
        node: NodeId,
        request: RestoreReplicasRequest,
    ) -> Result<(), Failed> {
        let request = RestoreReplicasRequest {
            job_id: self.id,
            metadata_offset: self.image().provenance.offset.0,
            ..request
        };
        let response = self.tier.ask(node, &request).await?;
        Ok(checked(response.error_code)
            .map_err(|error| format!("node {node}: {}", response.error_message.unwrap_or(error)))?)
    }

    /// Returns the settings, quotas and passwords that the controller has rejected.
    #[io::boxed]
    async fn ask_controller(&self, request: RestoreMetadataRequest) -> Result<Vec<String>, Failed> {
        let response = self
            .tier
            .controller
            .call(&RestoreMetadataRequest { job_id: self.id, ..request }, PATIENCE)
            .await?;
        checked(response.error_code).map_err(|error| response.error_message.unwrap_or(error))?;
        Ok(response.refusals.iter().map(|refusal| format!("this cluster refuses {refusal}")).collect())
    }
}
