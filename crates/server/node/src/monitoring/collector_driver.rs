//! Sends the metrics of the node to a collector of OpenTelemetry: the numbers of `/metrics`, as OTLP over HTTP.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use ::io::{Blocking, Clock};
use config::{NodeConfig, OtlpEndpoint};
use telemetry::otlp::{Times, partial_refusal, refusal, request_of_page};
use tokio::time::{MissedTickBehavior, interval, timeout};
use web::client::{Client, HttpAddress, Reach, Request};

use super::Sources;

/// How long it may take to send the metrics, from the first of them to the answer.
const COLLECTOR_TIMEOUT: Duration = Duration::from_secs(10);

/// A collector is often a neighbour with a link-local address.
static CLIENT: Client = Client {
    tls: None,
    proxy: None,
    reach: Reach::Everywhere,
    connect_timeout: COLLECTOR_TIMEOUT,
    answer_timeout: COLLECTOR_TIMEOUT,
};

/// Where the metrics go, how often, and in whose name.
pub(crate) struct CollectorDriver {
    endpoint: OtlpEndpoint,
    every: Duration,
    sources: Arc<Sources>,
    node_id: String,
    cluster_id: String,
    clock: Clock,
    started_ns: u64,
}

impl CollectorDriver {
    /// `None` if the settings name no collector.
    pub(crate) fn new(config: &NodeConfig, sources: Arc<Sources>, clock: Clock) -> Option<Self> {
        Some(Self {
            endpoint: config.monitoring.otlp_endpoint.clone()?,
            every: Duration::from_millis(config.monitoring.otlp_interval_ms.unsigned_abs().into()),
            sources,
            node_id: config.node_id.to_string(),
            cluster_id: String::new(),
            started_ns: nanoseconds(&clock),
            clock,
        })
    }

    /// The same for a node of this cluster.
    pub(crate) fn in_cluster(self, id: &str) -> Self {
        Self { cluster_id: id.to_owned(), ..self }
    }

    /// Sends the metrics again and again. A collector that fails costs nothing but a line in the log.
    pub(crate) async fn run(&self) -> Infallible {
        let mut ticks = interval(self.every);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        // What was wrong the last time.
        let mut problem = None;
        loop {
            ticks.tick().await;
            let endpoint = &self.endpoint;
            let found = match timeout(COLLECTOR_TIMEOUT, self.send()).await {
                Ok(Ok(refused)) => refused,
                Ok(Err(reason)) => Some(format!("{reason}; the node retries")),
                Err(_) => {
                    Some(format!("no response within {} s; the node retries", COLLECTOR_TIMEOUT.as_secs()))
                }
            };
            match (&found, &problem) {
                (Some(reason), None) => {
                    tracing::warn!(%endpoint, %reason, "the collector does not accept all metrics");
                }
                (None, Some(_)) => tracing::info!(%endpoint, "the collector accepts metrics again"),
                _ => {}
            }
            problem = found;
        }
    }

    /// Returns what the collector says about values that it refuses.
    async fn send(&self) -> Result<Option<String>, String> {
        let page = Arc::clone(&self.sources).page().await;
        let times = Times { started_ns: self.started_ns, now_ns: nanoseconds(&self.clock) };
        let cluster_id = self.cluster_id.clone();
        // Prometheus makes this the label `instance`, and drops the other attributes. Nodes of two clusters can have the same id.
        let instance = format!("{cluster_id}/{}", self.node_id);
        // A page can have megabytes.
        let encode = move || {
            let page: Vec<&str> = page.iter().filter_map(|part| str::from_utf8(part).ok()).collect();
            let resource = [
                ("service.name", "milena"),
                ("service.version", env!("CARGO_PKG_VERSION")),
                ("service.instance.id", &*instance),
                ("kafka.cluster.id", &*cluster_id),
            ];
            request_of_page(&page, &resource, times)
        };
        let OtlpEndpoint { host, port, path } = self.endpoint.clone();
        let address = HttpAddress { has_tls: false, host, port, path };
        let request = Request::post(&address.path)
            .header("content-type", "application/x-protobuf")
            .body(Blocking::Threads.run(encode).await.into())
            .map_err(|error| error.to_string())?;
        let answer = CLIENT.send(&address, request).await.map_err(|error| error.to_string())?;
        if answer.status().is_success() {
            return Ok(partial_refusal(answer.body()));
        }
        let reason = refusal(answer.body()).map(|reason| format!(": {reason}")).unwrap_or_default();
        Err(format!("it responds with status {}{reason}", answer.status()))
    }
}

/// Nanoseconds of Unix time.
fn nanoseconds(clock: &Clock) -> u64 {
    clock.now_ms().unsigned_abs() * 1_000_000
}
