//! A node with its sockets: used by the binary, and by tests in their own process.

use std::sync::Arc;
use std::time::Duration;

use audit::Destination;
use audit_trail::{Trail, TrailDriver};
use broker::loggers::Loggers;
use config::{HttpListener, NodeConfig};
use handlers::{ControllerHandlers, Handlers};
use metadata::MetadataImage;
use net::Service;
use net::server::Server;
use tokio::sync::watch;

use crate::assembly::Progress;
use crate::listeners::{Bound, Side};
use crate::lone_controller::{LoneController, NodeSettings};
use crate::monitoring::{CollectorDriver, Monitoring, Shown, Stage};
use crate::security::{Security, StartingTrail};
use crate::starting_node::StartingNode;
use crate::{
    BoundListener, Descriptors, Environment, Node, NodeError, address_rates, directories, listeners,
};

/// How long a node that stops tries to write the end of its audit trail.
const TRAIL_STOP: Duration = Duration::from_secs(3);
/// The same after a failure.
const TRAIL_HANG_UP: Duration = Duration::from_secs(1);

/// A node with its listeners.
pub struct ServedNode {
    part: Part,
    /// The listeners for clients; none if the node is only a controller.
    clients: Server,
    /// The controllers' listeners: the other brokers need them until this node has stopped.
    controllers: Server,
    listeners: Vec<BoundListener>,
    descriptors: Descriptors,
    settings: NodeSettings,
    security: Security,
    monitoring: Monitoring,
    trail: TrailDriver,
    /// Sends the metrics to a collector, if the settings name one.
    collector: Option<CollectorDriver>,
    is_cluster_new: bool,
}

/// What a start has made before the node itself.
struct Parts {
    config: NodeConfig,
    environment: Environment,
    security: Security,
    bound: Bound,
    loggers: Option<Arc<dyn Loggers>>,
    monitoring: Monitoring,
    trail: StartingTrail,
}

/// The node behind the sockets.
enum Part {
    /// A broker, with or without a controller.
    Broker(Box<Node>),
    /// Only a controller.
    Controller(Box<LoneController>),
}

/// Returns the service for the clients of a broker.
type NewService = Box<dyn FnOnce(Handlers) -> Arc<dyn Service> + Send>;

impl ServedNode {
    /// Binds the listeners, starts the parts for the node's roles and opens its logs. When the future completes, the
    /// node accepts requests. Clients may change the levels of `loggers`.
    ///
    /// # Errors
    /// See [`NodeError`].
    #[io::boxed]
    pub async fn start(
        config: NodeConfig,
        environment: Environment,
        progress: Box<dyn Progress>,
        loggers: Arc<dyn Loggers>,
    ) -> Result<Self, NodeError> {
        Self::start_part(
            config,
            environment,
            progress,
            Some(loggers),
            Box::new(|handlers| Arc::new(handlers)),
        )
        .await
    }

    /// As [`ServedNode::start`], but clients' requests are handled by the result of `service` for the broker's
    /// handlers. There is no log output whose levels they could change, and there are no pages of metrics and health unless a
    /// setting names their address.
    ///
    /// # Errors
    /// See [`NodeError`].
    pub async fn start_with<S: Service>(
        config: NodeConfig,
        environment: Environment,
        progress: Box<dyn Progress>,
        service: impl FnOnce(Handlers) -> S + Send + 'static,
    ) -> Result<Self, NodeError> {
        let mut config = config;
        if config.monitoring.http_listener == HttpListener::Chosen {
            config.monitoring.http_listener = HttpListener::Off;
        }
        Self::start_part(
            config,
            environment,
            progress,
            None,
            Box::new(|handlers| Arc::new(service(handlers))),
        )
        .await
    }

    #[io::boxed]
    async fn start_part(
        mut config: NodeConfig,
        environment: Environment,
        progress: Box<dyn Progress>,
        loggers: Option<Arc<dyn Loggers>>,
        service: NewService,
    ) -> Result<Self, NodeError> {
        let mut security = Security::new(&config, &environment)?;
        // Where there are others, they know each other by their settings.
        let known_port = match config.roles.controller && !config.has_other_controllers() {
            true => directories::known_controller_port(&config, &environment.disk),
            false => None,
        };
        let bound = listeners::bind(&config, &security, known_port).await?;
        listeners::advertise_controllers(&mut config, &bound.controllers);
        let first = bound.clients.first().or(bound.controllers.first());
        let monitoring = Monitoring::start(&config, first).await?;
        let collector = CollectorDriver::new(&config, monitoring.sources.clone(), environment.clock.clone());
        let is_cluster_new = directories::begins_cluster(&config, &environment.disk);
        let trail = StartingTrail::new(&config, &environment, &mut security)?;
        let _ = monitoring.sources.trail.set(trail.driver.trail().clone());
        let _ = monitoring.sources.tls.set(security.tls.clone());
        let parts = Parts { config, environment, security, bound, loggers, monitoring, trail };
        let mut served = match parts.config.roles.broker {
            true => Self::start_broker(parts, progress, service).await?,
            false => Self::start_controller(parts).await?,
        };
        served.is_cluster_new = is_cluster_new;
        served.collector = collector.map(|collector| collector.in_cluster(served.cluster_id()));
        Ok(served)
    }

    async fn start_broker(
        parts: Parts,
        progress: Box<dyn Progress>,
        service: NewService,
    ) -> Result<Self, NodeError> {
        let Parts { config, environment, security, bound, loggers, monitoring, trail } = parts;
        let told = listeners::advertised(&config, &bound.clients);
        let (blocking, descriptors) = (environment.blocking, environment.descriptors);
        let mut starting = StartingNode::secured(config.clone(), environment, security.clone()).await?;
        let vote = starting.grow_quorum();
        let [clients, controllers] = [Side::Clients, Side::Controllers]
            .map(|side| listeners::server(&config, side, descriptors, blocking));
        security.guard([&clients, &controllers]);
        // Each is set once: here, or in a node that is only a controller.
        let _ = monitoring.sources.servers.set([clients.clone(), controllers.clone()]);
        let _ = monitoring.sources.quorum.set(starting.quorum_activity().clone());
        if let Some(controller) = starting.controller().cloned() {
            let _ = monitoring.sources.controller.set(controller.clone());
            // Other controllers need it to elect a leader, and other brokers while the logs of this one are opened.
            let service = ControllerHandlers {
                controller,
                authorizer: security.controller_authorizer.clone(),
                sasl: security.sasl.clone(),
                loggers: loggers.clone(),
            };
            listeners::serve(&controllers, bound.controllers, Arc::new(service));
        }
        let opened = async {
            let mut node = starting.register(&told).await?;
            if let Some(loggers) = loggers {
                node.broker().config().connect_loggers(loggers);
            }
            let settings = node.broker().config().node();
            let peers = Arc::new(node.broker().peers().apart());
            if let Some(backup) = &node.handlers().backup {
                let _ = monitoring.sources.backups.set(backup.backups.clone());
            }
            let _ = monitoring.sources.broker.set((node.broker().clone(), peers));
            let report = node.open(Shown { health: monitoring.health.clone(), progress }).await?;
            Ok::<_, NodeError>((node, settings, report))
        };
        let opened = opened.await;
        if opened.is_err() {
            controllers.shutdown(Duration::ZERO).await;
        }
        let (node, settings, report) = opened?;
        if report.failed > 0 || report.stray > 0 || report.offline > 0 {
            tracing::warn!(
                opened = report.opened,
                failed = report.failed,
                stray = report.stray,
                offline = report.offline,
                "not all logs are served"
            );
        }
        security.use_stored_settings(&settings).await;
        // Clients that connected in the meantime wait in the backlog. If a client learned now that the cluster has no
        // broker, it would forget the known one, and some never reconnect.
        let handlers = Handlers { connections: clients.open_connections(), ..node.handlers().clone() };
        let _ = monitoring.sources.services.set(handlers.services.clone());
        let _ = monitoring.sources.links.set(handlers.links.clone());
        listeners::serve(&clients, bound.clients, service(handlers));
        monitoring.health.enter(Stage::Serving);
        let trail = trail.connect_broker(node.broker());
        if let Some(vote) = vote {
            vote.settled().await;
        }
        let part = Part::Broker(Box::new(node));
        Ok(Self {
            part,
            clients,
            controllers,
            listeners: told,
            descriptors,
            settings,
            security,
            monitoring,
            trail,
            collector: None,
            is_cluster_new: false,
        })
    }

    async fn start_controller(parts: Parts) -> Result<Self, NodeError> {
        let Parts { config, environment, security, bound, loggers, monitoring, trail } = parts;
        let told = listeners::advertised(&config, &bound.controllers);
        let (blocking, descriptors) = (environment.blocking, environment.descriptors);
        let node = LoneController::secured(&config, &environment, security.clone()).await?;
        let [clients, controllers] = [Side::Clients, Side::Controllers]
            .map(|side| listeners::server(&config, side, descriptors, blocking));
        security.guard([&clients, &controllers]);
        security.use_stored_settings(&node.settings()).await;
        let service = ControllerHandlers {
            controller: node.controller().clone(),
            authorizer: security.controller_authorizer.clone(),
            sasl: security.sasl.clone(),
            loggers,
        };
        listeners::serve(&controllers, bound.controllers, Arc::new(service));
        let _ = monitoring.sources.servers.set([clients.clone(), controllers.clone()]);
        let _ = monitoring.sources.quorum.set(node.controller().quorum_activity().clone());
        let _ = monitoring.sources.controller.set(node.controller().clone());
        monitoring.health.enter(Stage::Serving);
        let trail = trail.connect_controller(node.controller().images());
        let (settings, part) = (node.settings(), Part::Controller(Box::new(node)));
        Ok(Self {
            part,
            clients,
            controllers,
            listeners: told,
            descriptors,
            settings,
            security,
            monitoring,
            trail,
            collector: None,
            is_cluster_new: false,
        })
    }

    /// The broker behind the sockets, and its controller if it has one; `None` if the node is only a controller.
    pub fn node(&self) -> Option<&Node> {
        match &self.part {
            Part::Broker(node) => Some(node),
            Part::Controller(_) => None,
        }
    }

    /// The audit trail, for the services in this process.
    pub fn audit(&self) -> &Trail {
        self.trail.trail()
    }

    /// The id of the cluster, as in `meta.properties`.
    pub fn cluster_id(&self) -> &str {
        match &self.part {
            Part::Broker(node) => node.broker().metadata().cluster_id(),
            Part::Controller(node) => &node.controller().settings().cluster_id,
        }
    }

    /// Whether this start has begun the cluster: its data directories were empty.
    pub fn is_cluster_new(&self) -> bool {
        self.is_cluster_new
    }

    /// The advertised listeners; those for controllers if the node is only a controller.
    pub fn listeners(&self) -> &[BoundListener] {
        &self.listeners
    }

    /// host:port of the first of [`ServedNode::listeners`].
    pub fn bootstrap(&self) -> String {
        self.listeners.first().map_or_else(String::new, BoundListener::address)
    }

    /// host:port of the pages of metrics and health; `None` if they are not served.
    pub fn monitoring_address(&self) -> Option<&str> {
        self.monitoring.address()
    }

    /// A function that returns the metrics of the process and its listeners, in Prometheus' text format with the names of the JMX
    /// exporter. It may block.
    pub fn own_metrics(&self) -> impl Fn() -> String + Send + Sync + use<> {
        // Who keeps the function must not keep the node.
        let sources = Arc::downgrade(&self.monitoring.sources);
        move || sources.upgrade().map(|sources| sources.own()).unwrap_or_default()
    }

    /// Runs until the node fails, and returns the reason. May be dropped and called again.
    pub async fn failed(&mut self) -> NodeError {
        let follow = |server, side| listeners::follow(server, side, self.descriptors, self.settings.clone());
        let clients = follow(&self.clients, Side::Clients);
        let controllers = follow(&self.controllers, Side::Controllers);
        let images = self.part.images();
        let client_rates = address_rates::follow(&self.clients, images.clone());
        let controller_rates = address_rates::follow(&self.controllers, images);
        let certificates = self.security.renew_certificates(self.settings.clone());
        let collector = async {
            match &self.collector {
                Some(collector) => collector.run().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            biased;
            failure = self.part.failed() => failure,
            panic = self.clients.listener_failed() => NodeError::Panicked(panic),
            panic = self.controllers.listener_failed() => NodeError::Panicked(panic),
            panic = self.trail.failed() => NodeError::Panicked(panic),
            never = clients => match never {},
            never = controllers => match never {},
            never = client_rates => match never {},
            never = controller_rates => match never {},
            never = certificates => match never {},
            never = collector => match never {},
        }
    }

    /// Closes every connection at once, without stopping the node, which has failed.
    #[io::boxed]
    pub async fn hang_up(self) {
        self.clients.shutdown(Duration::ZERO).await;
        self.controllers.shutdown(Duration::ZERO).await;
        self.trail.stop(TRAIL_HANG_UP).await;
    }

    /// See [`Node::keep_leaderships`].
    pub fn keep_leaderships(&mut self) {
        if let Part::Broker(node) = &mut self.part {
            node.keep_leaderships();
        }
    }

    /// Stops cleanly: other brokers take over, then requests that have begun have `grace` to finish, then the node stops.
    ///
    /// # Errors
    /// See [`Node::stop`].
    #[io::boxed]
    pub async fn stop(mut self, grace: Duration) -> Result<(), NodeError> {
        self.monitoring.health.enter(Stage::Stopping);
        match self.part {
            Part::Broker(mut node) => {
                node.hand_over().await;
                node.release_waits();
                self.clients.shutdown(grace).await;
                // The topic needs the broker, which needs the controller until it has stopped.
                self.trail.stop_writing(Destination::Topic, TRAIL_STOP).await;
                let stopped = node.stop().await;
                self.controllers.shutdown(Duration::ZERO).await;
                self.trail.stop(TRAIL_STOP).await;
                stopped
            }
            Part::Controller(node) => {
                // Requests that wait for it are answered when it ends.
                let stopped = node.stop().await;
                self.controllers.shutdown(grace).await;
                self.trail.stop(TRAIL_STOP).await;
                stopped
            }
        }
    }
}

impl Part {
    /// The committed metadata.
    fn images(&self) -> watch::Receiver<Arc<MetadataImage>> {
        match self {
            Self::Broker(node) => node.broker().metadata().committed(),
            Self::Controller(node) => node.controller().images(),
        }
    }

    async fn failed(&mut self) -> NodeError {
        match self {
            Self::Broker(node) => node.failed().await,
            Self::Controller(node) => node.failed().await,
        }
    }
}
