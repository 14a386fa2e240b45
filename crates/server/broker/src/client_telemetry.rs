//! The metrics that clients report to this broker (KIP-714).

use std::io::Read;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use config::ClientMetricsSubscription;
use metadata::{ConfigResourceType, ConfigsImage};
use metrics::items::clients;
use metrics::{Kind, Page};
use net::ConnectionContext;
use record::compression::{Codec, Inflater, Wrapping};
use telemetry::otlp::Malformed;
use telemetry::{
    Assigned, ClientMetrics, ClientTraits, Connection, Instances, Refusal, Report, SeriesKind, Subscription,
    TelemetrySettings,
};
use types::{Mutex, Uuid};

use crate::ports::Ports;

/// A client without a connection is forgotten after this time.
const IDLE_MS: i64 = 60_000;

/// Characters of a client's texts that are kept; a request may contain 32,767 bytes.
const TEXT_MAX: usize = 250;

/// The clients that report metrics, and what they have reported.
#[derive(Debug)]
pub struct ClientTelemetry {
    ports: Ports,
    instances: Mutex<Instances<Link>>,
    metrics: Mutex<ClientMetrics>,
}

/// Why a report is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReportError {
    /// The client must not send it.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// It is damaged, or becomes too large when it is decompressed.
    #[error("the report cannot be read")]
    Unreadable,
}

#[derive(Debug)]
struct Link(Weak<ConnectionContext>);

impl Connection for Link {
    fn is_open(&self) -> bool {
        self.0.strong_count() > 0
    }
}

impl ClientTelemetry {
    /// No clients. `report_bytes_max` is `telemetry.max.bytes`.
    pub(crate) fn new(report_bytes_max: usize, ports: Ports) -> Self {
        let settings = TelemetrySettings { report_bytes_max, idle_ms: IDLE_MS };
        Self { ports, instances: Mutex::new(Instances::new(settings)), metrics: Mutex::default() }
    }

    /// Applies the subscriptions that have changed.
    pub(crate) fn apply(&self, before: &ConfigsImage, configs: &ConfigsImage) {
        let changed = configs.changed_since(before);
        for resource in changed.filter(|it| it.resource_type == ConfigResourceType::ClientMetrics) {
            let settings = configs.of(resource);
            let subscription = (!settings.is_empty()).then(|| {
                let (subscription, unusable) = Subscription::new(ClientMetricsSubscription::new(settings));
                for error in unusable {
                    tracing::warn!(subscription = resource.name, %error, "clients with this property do not report metrics");
                }
                subscription
            });
            self.instances().subscribe(&resource.name, subscription);
        }
    }

    /// `telemetry.max.bytes`.
    pub fn report_bytes_max(&self) -> usize {
        self.instances().settings().report_bytes_max
    }

    /// What a client has to report. A client with the id zero is new, and gets an id.
    ///
    /// # Errors
    /// [`Refusal::TooEarly`].
    pub fn ask(
        &self,
        connection: &Arc<ConnectionContext>,
        client_id: Option<&str>,
        id: Uuid,
    ) -> Result<(Uuid, Assigned), Refusal> {
        let id = if id.is_zero() { self.ports.new_id() } else { id };
        let client = traits(connection, client_id);
        let link = Link(Arc::downgrade(connection));
        let assigned = self.instances().ask(id, &client, link, self.ports.uptime_ms())?;
        Ok((id, assigned))
    }

    /// Accepts a report. Decompresses and reads it, which may take milliseconds.
    ///
    /// # Errors
    /// See [`ReportError`].
    pub fn report(
        &self,
        connection: &Arc<ConnectionContext>,
        client_id: Option<&str>,
        report: &Report,
        payload: &Bytes,
    ) -> Result<(), ReportError> {
        let (client, now_ms) = (traits(connection, client_id), self.ports.uptime_ms());
        let link = Link(Arc::downgrade(connection));
        let interval_ms = self.instances().report(report, &client, link, now_ms)?;
        if payload.is_empty() {
            return Ok(());
        }
        let plain = self.decompress(report, payload).ok_or(ReportError::Unreadable)?;
        // Until the third report is missing.
        let keep_ms = IDLE_MS.max(3 * i64::from(interval_ms));
        let mut metrics = self.metrics.lock();
        metrics
            .record(report.instance_id, &client, &plain, now_ms, keep_ms)
            .map_err(|Malformed| ReportError::Unreadable)
    }

    /// The decompressed report; `None` if it is damaged or larger than a report may be.
    fn decompress(&self, report: &Report, payload: &Bytes) -> Option<Vec<u8>> {
        let codec = Codec::from_id(report.compression_type.cast_unsigned())?;
        let inflater = Inflater::new(codec, payload, Wrapping::Batch, record::Limits::default()).ok()?;
        let bytes_max = self.report_bytes_max();
        let mut plain = Vec::new();
        inflater.take(bytes_max as u64 + 1).read_to_end(&mut plain).ok()?;
        (plain.len() <= bytes_max).then_some(plain)
    }

    /// Writes the clients and their values onto the page.
    pub fn write_metrics(&self, page: &mut Page) {
        let now_ms = self.ports.uptime_ms();
        page.add(&clients::INSTANCES, &[], self.instances().count(now_ms));
        let mut metrics = self.metrics.lock();
        metrics.expire(now_ms);
        page.add(&clients::DROPPED, &[], metrics.dropped());
        for (id, client, properties) in metrics.clients() {
            let id = id.to_string();
            let text = |text: &'_ Option<String>| text.clone().unwrap_or_default();
            let own = [
                text(&client.client_id),
                id,
                text(&client.software_name),
                text(&client.software_version),
                text(&client.source_address),
            ];
            let labels: Vec<&str> = own.iter().chain(properties).map(String::as_str).collect();
            page.add(&clients::INFO, &labels, 1_u64);
        }
        for series in metrics.series() {
            let kind = match series.kind {
                SeriesKind::Gauge => Kind::Gauge,
                SeriesKind::Counter => Kind::Counter,
            };
            let id = series.instance_id.to_string();
            let own = [("client_id", series.client_id), ("client_instance_id", &*id)].into_iter();
            let labels = own.chain(series.labels.iter().map(|(name, value)| (&**name, &**value)));
            page.add_reported(series.name, kind, labels, series.value);
        }
    }

    fn instances(&self) -> std::sync::MutexGuard<'_, Instances<Link>> {
        self.instances.lock()
    }
}

fn traits(connection: &ConnectionContext, client_id: Option<&str>) -> ClientTraits {
    let software = connection.client_software();
    let kept = |text: &str| text.chars().take(TEXT_MAX).collect();
    ClientTraits {
        client_id: client_id.map(kept),
        software_name: software.map(|software| kept(&software.name)),
        software_version: software.map(|software| kept(&software.version)),
        source_address: connection.peer_ip().map(|ip| ip.to_string()),
        source_port: connection.peer_address.map(|address| address.port()),
    }
}
