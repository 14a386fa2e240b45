//! Continuous balancing on the active controller: asks the brokers for their load, and carries out the steps of [`Balancer`].
//!
//! It does nothing while `milena.balance.enable` is false, or another controller is active: Milena's has its own, Apache Kafka's none.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use broker::Peers;
use config::{BalanceConfig, BrokerLayers, NodeConfig};
use controller_node::{Balancer, CallError, ControllerHandle, Reassignment, Step};
use io::TaskSet;
use metadata::{ConfigResource, MetadataImage};
use tokio::time::{Instant, sleep};
use types::load::BrokerLoad;
use types::{NodeId, TopicPartition};

use crate::Environment;
use crate::broker_options::peers;
use crate::security::Security;

/// The time between two steps.
const TICK: Duration = Duration::from_secs(1);

/// The task.
pub(crate) struct BalanceDriver {
    controller: ControllerHandle,
    config: NodeConfig,
    environment: Environment,
    security: Security,
    started_at: Instant,
}

impl BalanceDriver {
    pub(crate) fn new(
        controller: &ControllerHandle,
        config: &NodeConfig,
        environment: &Environment,
        security: &Security,
    ) -> Self {
        let (controller, config, environment) = (controller.clone(), config.clone(), environment.clone());
        Self { controller, config, environment, security: security.clone(), started_at: Instant::now() }
    }

    /// Runs until the controller ends.
    pub(crate) async fn run(self) {
        let (mut images, mut balancer) = (self.controller.images(), Balancer::default());
        loop {
            let image = images.borrow_and_update().clone();
            let settings = self.settings(&image);
            if balancer.is_off(&settings) {
                balancer = Balancer::default();
                if images.changed().await.is_err() {
                    return;
                }
                continue;
            }
            balancer = match self.controller.is_active() {
                true => self.step(balancer, image, settings).await.unwrap_or_default(),
                false => Balancer::default(),
            };
            sleep(TICK).await;
        }
    }

    /// # Errors
    /// If this controller is no longer the active one.
    async fn step(
        &self,
        mut balancer: Balancer,
        image: Arc<MetadataImage>,
        settings: BalanceConfig,
    ) -> Result<Balancer, CallError> {
        match balancer.next(&image, &settings, self.started_at.elapsed()) {
            Step::Wait => {}
            Step::Measure => return Ok(self.plan(balancer, image, settings).await),
            Step::Begin(moves) => {
                let partitions = self.controller.begin_moves(moves, settings.throttled_rate).await?;
                tracing::debug!(partitions, "balancing: moves have begun");
            }
            Step::Cancel(partitions) => {
                tracing::warn!(
                    partitions = partitions.len(),
                    "balancing: moves to a broker that is down are cancelled"
                );
                let undo = |it: TopicPartition| Reassignment {
                    topic: it.topic.to_string(),
                    partition: it.partition,
                    replicas: None,
                };
                self.controller.reassign(partitions.into_iter().map(undo).collect(), true).await?;
            }
            Step::End(moved) => self.controller.end_moves(moved, settings.throttled_rate).await?,
        }
        Ok(balancer)
    }

    async fn plan(
        &self,
        mut balancer: Balancer,
        image: Arc<MetadataImage>,
        settings: BalanceConfig,
    ) -> Balancer {
        let (reports, now) = (self.reports(&image).await, self.started_at.elapsed());
        let plan = move || {
            if let Some(plan) = balancer.plan(&image, &reports, &settings, now) {
                let bytes: u64 = plan.moves.iter().map(|it| it.bytes * it.adding().count() as u64).sum();
                let without_rates = reports.iter().filter(|(_, load)| load.cpu.is_none()).map(|(id, _)| id.0);
                let by_size_and_leaders = format!("{:?}", without_rates.collect::<Vec<_>>());
                tracing::info!(
                    partitions = plan.moves.len(),
                    bytes,
                    by_size_and_leaders,
                    "balancing the brokers"
                );
            }
            balancer
        };
        self.environment.blocking.run(plan).await
    }

    /// What the active brokers answer on `inter.broker.listener.name`.
    async fn reports(&self, image: &Arc<MetadataImage>) -> BTreeMap<NodeId, BrokerLoad> {
        let unknown = |reason: &dyn std::fmt::Display| {
            tracing::warn!(%reason, "balancing: the load of a broker is not known; its partitions may count by their number alone");
        };
        let link = self.security.link_to_brokers(&self.config, &self.environment);
        let advice = "a controller asks brokers at its own inter.broker.listener.name";
        let Ok(link) = link.inspect_err(|error| unknown(&format!("{error}; {advice}"))) else {
            return BTreeMap::new();
        };
        let peers: Arc<Peers> = Arc::new(peers(&self.config, &self.environment, &link));
        let mut calls = TaskSet::new();
        for id in image.cluster.brokers().filter(|broker| broker.is_active()).map(|broker| broker.id) {
            let (peers, image) = (peers.clone(), image.clone());
            calls.spawn(async move { (id, peers.load(&image, id).await) });
        }
        let mut reports = BTreeMap::new();
        for (id, answer) in calls.join_all().await {
            match answer {
                Ok(Some(load)) => _ = reports.insert(id, load),
                Ok(None) => unknown(&format!("this controller may not DESCRIBE the cluster at broker {id}")),
                Err(error) => unknown(&error),
            }
        }
        reports
    }

    fn settings(&self, image: &MetadataImage) -> BalanceConfig {
        let layers = BrokerLayers {
            properties: &self.config.properties,
            dynamic_default: image.configs.of(&ConfigResource::broker_defaults()),
            dynamic_broker: image.configs.of(&ConfigResource::broker(self.config.node_id)),
        };
        layers.balance()
    }
}
