//! The interface of the controller: cheap to clone, one method for each request.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use balance::Move;
use controller::acls::{AclsCreated, AclsDeleted};
use controller::brokers::heartbeat::{Heartbeat, HeartbeatReply};
use controller::brokers::register::NewBroker;
use controller::client_quotas::{QuotaAlteration, QuotaOutcome};
use controller::configs::{AlterOutcome, ResourceChanges, ResourceSettings};
use controller::controllers::NewController;
use controller::partitions::alter_partitions::{AlterPartitionsOutcome, PartitionAlteration};
use controller::partitions::assign_directories::DirectoryAssignment;
use controller::partitions::elect_leaders::{ElectionKind, ElectionOutcome, TopicPartitions};
use controller::partitions::reassign::Reassignment;
use controller::producer_ids::ProducerIdsBlock;
use controller::restore::RestoreStep;
use controller::scram_users::{ScramAlteration, ScramOutcome};
use controller::topics::create::{NewTopic, TopicOutcome};
use controller::topics::create_partitions::{PartitionsOutcome, PartitionsToAdd};
use controller::topics::delete::{DeleteAccess, DeleteOutcome, TopicToDelete};
use controller::update_features::FeatureUpdate;
use controller::{ControllerError, ControllerSettings, Decision};
use metadata::MetadataImage;
use quorum::{FollowerService, KRaftVersion, QuorumActivity, QuorumInfo, UpgradeRefusal};
use quota::Client;
use security::acl::{Acl, AclFilter};
use tokio::sync::{mpsc, oneshot, watch};
use types::{BrokerEpoch, ErrorCode, NodeId, TopicPartition};

use crate::broker_contacts::HeartbeatConnection;
use crate::controller_driver::{ControllerContext, Message};
use crate::decision_batches::UnwritableDecision;
use crate::mutation_quotas::{MutationQuotas, Payer};
use crate::request_quota::RequestQuota;

/// Why a request to the controller failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// It was refused; nothing has changed.
    #[error(transparent)]
    Refused(#[from] ControllerError),
    /// The decision cannot be written; nothing has changed.
    #[error(transparent)]
    Unwritable(#[from] UnwritableDecision),
    /// The controller has resigned or is stopping. The request may or may not take effect; retry it.
    #[error("the controller has resigned or stops")]
    NoController,
}

impl CallError {
    /// The error code of the protocol.
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::Refused(error) => error.code(),
            Self::Unwritable(UnwritableDecision::AtomicTooLarge { .. }) => ErrorCode::PolicyViolation,
            Self::Unwritable(_) => ErrorCode::UnknownServerError,
            Self::NoController => ErrorCode::NotController,
        }
    }
}

/// Sends requests to the controller. A call returns when its decision is committed; dropping it does not undo the
/// decision.
#[derive(Clone, Debug)]
pub struct ControllerHandle {
    messages: mpsc::Sender<Message>,
    heartbeats: mpsc::Sender<HeartbeatConnection>,
    image: watch::Receiver<Arc<MetadataImage>>,
    quorum: watch::Receiver<QuorumInfo>,
    activity: Arc<QuorumActivity>,
    followers: FollowerService,
    settings: Arc<ControllerSettings>,
    mutation_quotas: Arc<MutationQuotas>,
    request_quota: Arc<RequestQuota>,
    /// The client that pays for partitions; `None`: nobody has to.
    payer: Option<Arc<Payer>>,
}

impl ControllerHandle {
    pub(crate) fn new(
        (messages, heartbeats): (mpsc::Sender<Message>, mpsc::Sender<HeartbeatConnection>),
        image: watch::Receiver<Arc<MetadataImage>>,
        (quorum, activity): (watch::Receiver<QuorumInfo>, Arc<QuorumActivity>),
        followers: FollowerService,
        settings: Arc<ControllerSettings>,
        (mutation_quotas, request_quota): (Arc<MutationQuotas>, Arc<RequestQuota>),
    ) -> Self {
        Self {
            messages,
            heartbeats,
            image,
            quorum,
            activity,
            followers,
            settings,
            mutation_quotas,
            request_quota,
            payer: None,
        }
    }

    /// The identity and the defaults of the controller.
    pub fn settings(&self) -> &ControllerSettings {
        &self.settings
    }

    /// Whether this controller is the leader of the quorum: only then it makes decisions.
    pub fn is_active(&self) -> bool {
        self.quorum.borrow().leader_id == Some(self.settings.node_id)
    }

    /// The committed metadata; always the newest, some may be skipped.
    pub fn images(&self) -> watch::Receiver<Arc<MetadataImage>> {
        self.image.clone()
    }

    /// The current committed metadata.
    pub fn image(&self) -> Arc<MetadataImage> {
        Arc::clone(&self.image.borrow())
    }

    /// The quorum as this node sees it, whenever that changes; ends with the controller.
    pub fn quorum_changes(&self) -> watch::Receiver<QuorumInfo> {
        self.quorum.clone()
    }

    /// The quorum as this node sees it (DescribeQuorum).
    pub fn quorum(&self) -> QuorumInfo {
        self.quorum.borrow().clone()
    }

    /// Elections, commits and requests of this node's replica of the metadata log, in numbers.
    pub fn quorum_activity(&self) -> &Arc<QuorumActivity> {
        &self.activity
    }

    /// Serves the metadata log to other nodes.
    pub fn followers(&self) -> &FollowerService {
        &self.followers
    }

    /// The same controller for one request of a client, which pays for the partitions that it creates and deletes: its quota is
    /// `controller_mutation_rate` (KIP-599). If it is used up, a strict quota refuses them; otherwise the client only has to
    /// wait afterwards.
    pub fn paid_by(&self, user: &str, client_id: &str, is_strict: bool) -> Self {
        let quotas = &self.image.borrow().client_quotas;
        let payer = self.mutation_quotas.payer(quotas, Client { user, client_id }, is_strict);
        Self { payer: Some(Arc::new(payer)), ..self.clone() }
    }

    /// Records the time that a request of a client has occupied a thread. Returns how long the client has to wait: its quota is
    /// `request_percentage` (KIP-124).
    pub fn record_request(&self, client: Client<'_>, time: Duration) -> Duration {
        let image = self.image();
        self.request_quota.record(&image.client_quotas, client, time)
    }

    /// How long the client of [`Self::paid_by`] has to wait.
    pub fn throttle_time(&self) -> Duration {
        self.payer.as_ref().map_or(Duration::ZERO, |payer| payer.throttle_time())
    }

    /// Charges the client of [`Self::paid_by`] for partitions.
    fn charge(&self) -> impl FnMut(usize) -> Result<(), ControllerError> + Send + 'static {
        let payer = self.payer.clone();
        move |partitions| payer.as_ref().map_or(Ok(()), |payer| payer.charge(partitions))
    }

    /// Creates topics, or only validates the request; returns the outcome of each.
    ///
    /// # Errors
    /// If the request is refused as a whole: too much for one batch of the metadata log.
    pub async fn create_topics(
        &self,
        topics: Vec<NewTopic>,
        validate_only: bool,
    ) -> Result<Vec<TopicOutcome>, CallError> {
        let mut charge = self.charge();
        self.decide(move |context| {
            let entropy = context.entropy().clone();
            let mut random = || entropy.next_u64();
            context.controller().decide_create_topics(&topics, validate_only, &mut charge, &mut random)
        })
        .await
    }

    /// Deletes topics; `access` returns the client's rights to a topic with this name.
    ///
    /// # Errors
    /// If the deletion of topics is disabled.
    pub async fn delete_topics(
        &self,
        topics: Vec<TopicToDelete>,
        access: impl Fn(&str) -> DeleteAccess + Send + 'static,
    ) -> Result<Vec<DeleteOutcome>, CallError> {
        let mut charge = self.charge();
        self.decide(move |context| context.controller().decide_delete_topics(&topics, &access, &mut charge))
            .await
    }

    /// Gives topics more partitions, or only validates the request.
    ///
    /// # Errors
    /// Only if there is no controller.
    pub async fn create_partitions(
        &self,
        topics: Vec<PartitionsToAdd>,
        validate_only: bool,
    ) -> Result<PartitionsOutcome, CallError> {
        let mut charge = self.charge();
        self.decide(move |context| {
            let entropy = context.entropy().clone();
            let mut random = || entropy.next_u64();
            let controller = context.controller();
            Ok(controller.decide_create_partitions(&topics, validate_only, &mut charge, &mut random))
        })
        .await
    }

    /// Elects leaders, of all partitions if `topics` is `None`; returns the outcome of each.
    ///
    /// # Errors
    /// Only if there is no controller.
    pub async fn elect_leaders(
        &self,
        kind: ElectionKind,
        topics: Option<Vec<TopicPartitions>>,
    ) -> Result<ElectionOutcome, CallError> {
        self.decide(move |context| Ok(context.controller().decide_elect_leaders(kind, topics.as_deref())))
            .await
    }

    /// Gives partitions other replicas; the results are in the order of the request.
    ///
    /// # Errors
    /// Only if there is no controller.
    pub async fn reassign(
        &self,
        reassignments: Vec<Reassignment>,
        may_change_factor: bool,
    ) -> Result<Vec<Result<(), ControllerError>>, CallError> {
        self.decide(move |context| {
            Ok(context.controller().decide_reassign(&reassignments, may_change_factor))
        })
        .await
    }

    /// Decides on the ISRs that a leader proposes; the results are in the order of the request.
    ///
    /// # Errors
    /// For a broker that is not registered at this epoch.
    pub async fn alter_partitions(
        &self,
        broker: NodeId,
        epoch: BrokerEpoch,
        alterations: Vec<PartitionAlteration>,
    ) -> Result<AlterPartitionsOutcome, CallError> {
        self.decide(move |context| context.controller().decide_alter_partitions(broker, epoch, &alterations))
            .await
    }

    /// Records the directories of a broker's replicas; the results are in the order of the request.
    ///
    /// # Errors
    /// For a broker that is not registered at this epoch; if the metadata version does not support directories.
    pub async fn assign_directories(
        &self,
        broker: NodeId,
        epoch: BrokerEpoch,
        assignments: Vec<DirectoryAssignment>,
    ) -> Result<Vec<Result<(), ControllerError>>, CallError> {
        self.decide(move |context| {
            context.controller().decide_assign_directories(broker, epoch, &assignments)
        })
        .await
    }

    /// Finalizes levels of features, or only validates the updates.
    ///
    /// # Errors
    /// For the first invalid update; then nothing changes.
    pub async fn update_features(
        &self,
        updates: Vec<FeatureUpdate>,
        validate_only: bool,
    ) -> Result<(), CallError> {
        self.decide(move |context| {
            let kraft_version = context.kraft_version();
            let decision =
                context.controller().decide_update_features(&updates, kraft_version, validate_only)?;
            let now_ms = context.now_ms();
            context.controller().check_copied_producers(&updates, now_ms)?;
            // The voters tell the leader themselves which versions of the quorum they support.
            let of_metadata = updates.iter().find(|update| update.name != KRaftVersion::FEATURE);
            if let (Some(id), Some(FeatureUpdate { name, level, .. })) =
                (context.unregistered_voter(), of_metadata)
            {
                let reason = format!("controller {id} has not registered, and may not support it");
                return Err(ControllerError::InvalidFeatureUpdate {
                    feature: name.clone(),
                    level: *level,
                    reason,
                });
            }
            let quorum = updates.iter().rev().find(|update| update.name == KRaftVersion::FEATURE);
            if let Some(FeatureUpdate { name, level, .. }) = quorum.filter(|it| it.level > kraft_version) {
                let refused = |reason: UpgradeRefusal| ControllerError::InvalidFeatureUpdate {
                    feature: name.clone(),
                    level: *level,
                    reason: reason.to_string(),
                };
                context.upgrade_kraft_version(validate_only).map_err(refused)?;
            }
            Ok(decision)
        })
        .await
    }

    /// Changes dynamic settings, or only validates the changes; returns the outcome of each resource.
    ///
    /// # Errors
    /// If the request is refused as a whole: too much for one batch of the metadata log.
    pub async fn incremental_alter_configs(
        &self,
        resources: Vec<ResourceChanges>,
        validate_only: bool,
    ) -> Result<AlterOutcome, CallError> {
        self.decide(move |context| {
            context.controller().decide_incremental_alter_configs(&resources, validate_only)
        })
        .await
    }

    /// Replaces all dynamic settings of resources, or only validates the request; returns the outcome of each resource.
    ///
    /// # Errors
    /// As [`ControllerHandle::incremental_alter_configs`].
    pub async fn alter_configs(
        &self,
        resources: Vec<ResourceSettings>,
        validate_only: bool,
    ) -> Result<AlterOutcome, CallError> {
        self.decide(move |context| context.controller().decide_alter_configs(&resources, validate_only)).await
    }

    /// Changes client quotas, or only validates the changes; returns the outcome of each entity. `unresolvable`: names
    /// of hosts that cannot be found.
    ///
    /// # Errors
    /// As [`ControllerHandle::incremental_alter_configs`].
    pub async fn alter_client_quotas(
        &self,
        alterations: Vec<QuotaAlteration>,
        unresolvable: BTreeSet<String>,
        validate_only: bool,
    ) -> Result<QuotaOutcome, CallError> {
        self.decide(move |context| {
            context.controller().decide_alter_client_quotas(&alterations, &unresolvable, validate_only)
        })
        .await
    }

    /// Creates ACLs; the outcomes are in the order asked.
    ///
    /// # Errors
    /// As [`ControllerHandle::incremental_alter_configs`].
    pub async fn create_acls(&self, acls: Vec<Acl>) -> Result<AclsCreated, CallError> {
        self.decide(move |desk| {
            let entropy = desk.entropy().clone();
            desk.controller().decide_create_acls(&acls, &mut || entropy.next_u64())
        })
        .await
    }

    /// Removes the ACLs that filters take; the outcomes are in the order of the filters.
    ///
    /// # Errors
    /// As [`ControllerHandle::incremental_alter_configs`].
    pub async fn delete_acls(&self, filters: Vec<AclFilter>) -> Result<AclsDeleted, CallError> {
        self.decide(move |desk| desk.controller().decide_delete_acls(&filters)).await
    }

    /// Sets and removes SCRAM credentials; the outcomes say what became of each user.
    ///
    /// # Errors
    /// As [`ControllerHandle::incremental_alter_configs`], and if the metadata version has no credentials.
    pub async fn alter_scram(&self, alterations: Vec<ScramAlteration>) -> Result<ScramOutcome, CallError> {
        self.decide(move |desk| desk.controller().decide_alter_scram(&alterations)).await
    }

    /// Registers a broker that starts, or amends its registration; answers with its epoch.
    ///
    /// # Errors
    /// For a wrong cluster, an id whose owner is alive, unusable directories, features that do not cover a finalized
    /// level.
    pub async fn register_broker(&self, broker: NewBroker) -> Result<BrokerEpoch, CallError> {
        self.decide(move |context| {
            let (next_offset, now) = (context.next_offset(), context.now());
            context.controller().decide_register_broker(&broker, next_offset, now)
        })
        .await
    }

    /// Registers a controller that starts, or changes its registration.
    ///
    /// # Errors
    /// If the metadata version does not support controller registrations.
    pub async fn register_controller(&self, controller: NewController) -> Result<(), CallError> {
        self.decide(move |context| context.controller().decide_register_controller(&controller)).await
    }

    /// Removes the registration of a controller.
    ///
    /// # Errors
    /// If the controller refuses it, or is not the active one.
    pub async fn unregister_controller(&self, controller: NodeId) -> Result<(), CallError> {
        self.decide(move |context| context.controller().decide_unregister_controller(controller)).await
    }

    /// Handles a broker's heartbeat, with which it may ask to be unfenced or to stop; returns its state.
    ///
    /// # Errors
    /// For a broker that is not registered at this epoch.
    pub async fn broker_heartbeat(&self, heartbeat: Heartbeat) -> Result<HeartbeatReply, CallError> {
        self.decide(move |context| {
            context.note_heartbeat(heartbeat.clone());
            context.controller().decide_heartbeat(&heartbeat)
        })
        .await
    }

    /// Notes the connection of a heartbeat that was accepted: when it ends, the controller checks whether the broker is dead.
    pub fn note_connection(&self, heartbeat: HeartbeatConnection) {
        // Without a place in the queue, the next heartbeat is noted.
        let _ = self.heartbeats.try_send(heartbeat);
    }

    /// Removes the registration of a broker.
    ///
    /// # Errors
    /// For a broker that is not registered.
    pub async fn unregister_broker(&self, broker: NodeId) -> Result<(), CallError> {
        self.decide(move |context| context.controller().decide_unregister_broker(broker)).await
    }

    /// Gives a broker its next block of producer ids.
    ///
    /// # Errors
    /// For a broker that is not registered at this epoch; when the ids are exhausted.
    pub async fn allocate_producer_ids(
        &self,
        broker: NodeId,
        epoch: BrokerEpoch,
    ) -> Result<ProducerIdsBlock, CallError> {
        self.decide(move |context| context.controller().decide_allocate_producer_ids(broker, epoch)).await
    }

    /// Ends the switch of a topic to another storage mode.
    ///
    /// # Errors
    /// If the topic is not switching, or its partitions no longer have these epochs.
    pub async fn finish_switch(
        &self,
        topic_id: types::Uuid,
        partition_epochs: Vec<i32>,
    ) -> Result<(), CallError> {
        self.decide(move |context| context.controller().decide_finish_switch(topic_id, &partition_epochs))
            .await
    }

    /// Takes a step of the restore `job`. Returns the settings and quotas that are refused.
    ///
    /// # Errors
    /// If the step is refused as a whole.
    #[io::boxed]
    pub async fn restore(&self, job: types::Uuid, step: RestoreStep) -> Result<Vec<String>, CallError> {
        self.decide(move |context| {
            let entropy = context.entropy().clone();
            context.controller().decide_restore(job, &step, &mut || entropy.next_u64())
        })
        .await
    }

    /// Takes a step for a link to another cluster.
    ///
    /// # Errors
    /// If the step is refused.
    #[io::boxed]
    pub async fn link(
        &self,
        change: protocol::private_messages::link_change::LinkChange,
    ) -> Result<(), CallError> {
        self.decide(move |context| {
            let entropy = context.entropy().clone();
            context.controller().decide_link(&change, &mut || entropy.next_u64())
        })
        .await
    }

    /// Elections of a leader that may lack records, since this controller was loaded.
    ///
    /// # Errors
    /// If this node is not the active controller.
    pub async fn unclean_elections(&self) -> Result<u64, CallError> {
        self.decide(|context| Ok(Decision::unchanged(context.controller().unclean_elections()))).await
    }

    /// If this controller is the active one and there are others, one of them takes over. It continues to follow that one, and may
    /// become active again. Returns when others know it, or after a second.
    pub async fn hand_over(&self) {
        let (done, is_done) = oneshot::channel();
        // If the channel is closed, the controller has already stopped.
        if self.messages.send(Message::HandOver(done)).await.is_ok() {
            let _ = is_done.await;
        }
    }

    /// Lets the controller commit its decisions, close its log and end. Returns when it accepts no more requests.
    pub async fn stop(&self) {
        // If the channel is closed, the controller has already stopped.
        let _ = self.messages.send(Message::Stop).await;
        self.messages.closed().await;
    }

    /// Begins those moves of continuous balancing that are still safe, at `rate` bytes a second; returns their number.
    ///
    /// # Errors
    /// If this controller is not the active one.
    pub async fn begin_moves(&self, moves: Vec<Move>, rate: u64) -> Result<usize, CallError> {
        self.decide(move |context| Ok(context.controller().decide_begin_moves(&moves, rate))).await
    }

    /// Elects the preferred leaders after such moves, and removes their throttles.
    ///
    /// # Errors
    /// If this controller is not the active one.
    pub async fn end_moves(&self, moved: Vec<TopicPartition>, rate: u64) -> Result<(), CallError> {
        self.decide(move |context| Ok(context.controller().decide_end_moves(&moved, rate))).await
    }

    /// Makes a decision on the controller's task and waits until it is committed.
    pub(crate) async fn decide<R: Send + 'static>(
        &self,
        decide: impl FnOnce(&mut ControllerContext) -> Result<Decision<R>, ControllerError> + Send + 'static,
    ) -> Result<R, CallError> {
        let (sender, receiver) = oneshot::channel();
        let message = Message::Decide(Box::new(move |context| match decide(context) {
            // The caller may have gone; the decision is still valid.
            Err(refusal) => drop(sender.send(Err(refusal.into()))),
            Ok(Decision { records, response, atomic }) => {
                let reply = move |committed: Result<(), CallError>| {
                    drop(sender.send(committed.map(|()| response)));
                };
                context.commit(&records, atomic, Box::new(reply));
            }
        }));
        self.messages.send(message).await.map_err(|_| CallError::NoController)?;
        receiver.await.unwrap_or(Err(CallError::NoController))
    }
}
