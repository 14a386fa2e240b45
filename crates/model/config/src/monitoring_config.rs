//! What a node shows of itself, and where: the keys `milena.http.…` and `milena.metrics.…`.

use crate::node_error::ConfigError;
use crate::node_listeners::HostPort;
use crate::node_values::NodeValues;
use crate::otlp_endpoint::OtlpEndpoint;

const HTTP_LISTENER: &str = "milena.http.listener";
const OTLP_ENDPOINT: &str = "milena.otlp.endpoint";

/// What a node shows of itself, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MonitoringConfig {
    /// `milena.http.listener`.
    pub http_listener: HttpListener,
    /// `milena.http.host.names`.
    pub host_names: Vec<String>,
    /// `milena.otlp.endpoint`: where the metrics are sent, if anywhere.
    pub otlp_endpoint: Option<OtlpEndpoint>,
    /// `milena.otlp.interval.ms`.
    pub otlp_interval_ms: i32,
    /// `milena.metrics.names`.
    pub names: MetricNames,
    /// `milena.metrics.partitions`: whether there are series for each partition.
    pub partitions: bool,
}

/// The spelling of the metrics' names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricNames {
    /// That of the JMX exporter.
    Exporter,
    /// That of Strimzi's Metrics Reporter.
    Reporter,
    /// Each metric under both names.
    Both,
    /// That of Prometheus' own recommendations.
    Prometheus,
}

/// Where the pages of metrics and health are served.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HttpListener {
    /// On the loopback interface, at a port that the node chooses.
    Chosen,
    /// At this address.
    At {
        /// `None`: on every interface.
        host: Option<String>,
        /// 0: any free port.
        port: u16,
    },
    /// Nowhere.
    Off,
}

pub(crate) fn monitoring(values: &NodeValues) -> Result<MonitoringConfig, ConfigError> {
    let endpoint = values.text(OTLP_ENDPOINT).map(|text| OtlpEndpoint::parse(OTLP_ENDPOINT, &text));
    Ok(MonitoringConfig {
        http_listener: http_listener(values.text(HTTP_LISTENER))?,
        host_names: values.list("milena.http.host.names"),
        otlp_endpoint: endpoint.transpose()?,
        otlp_interval_ms: values.int("milena.otlp.interval.ms"),
        names: match values.text("milena.metrics.names").as_deref() {
            Some("reporter") => MetricNames::Reporter,
            Some("both") => MetricNames::Both,
            Some("prometheus") => MetricNames::Prometheus,
            _ => MetricNames::Exporter,
        },
        partitions: values.boolean("milena.metrics.partitions"),
    })
}

fn http_listener(text: Option<String>) -> Result<HttpListener, ConfigError> {
    let Some(text) = text else { return Ok(HttpListener::Chosen) };
    if text == "off" {
        return Ok(HttpListener::Off);
    }
    if let Some(port) = text.strip_prefix(':').and_then(|port| port.parse().ok()) {
        return Ok(HttpListener::At { host: None, port });
    }
    match HostPort::parse(&text) {
        Some(HostPort { host, port }) => Ok(HttpListener::At { host: Some(host), port }),
        None => Err(ConfigError::Invalid {
            key: HTTP_LISTENER.to_owned(),
            value: text,
            expected: "host:port, :port for every interface, or off".to_owned(),
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_one_or_every_interface_or_none() {
        let parsed = |text: &str| http_listener((!text.is_empty()).then(|| text.to_owned()));
        let at = |host: Option<&str>, port| Ok(HttpListener::At { host: host.map(str::to_owned), port });
        assert_eq!(parsed(""), Ok(HttpListener::Chosen));
        assert_eq!(parsed("off"), Ok(HttpListener::Off));
        assert_eq!(parsed(":9404"), at(None, 9404));
        assert_eq!(parsed("localhost:0"), at(Some("localhost"), 0));
        assert_eq!(parsed("[::1]:9404"), at(Some("::1"), 9404));
        for wrong in ["9404", "localhost", ":x", "http://localhost:9404", ":70000"] {
            assert!(parsed(wrong).is_err(), "{wrong}");
        }
    }
}
