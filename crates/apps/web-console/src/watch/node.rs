//! Computes the figures of the node in which the console runs, from two scrapes of the node's metrics.

use tokio::time::Instant;

/// The figures from the node's own metrics, which the Kafka protocol does not report. A figure that is `None` is not known yet.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct NodeFigures {
    /// The CPU time, in percent of one core.
    pub(crate) processor: Option<f64>,
    /// The resident memory, in bytes.
    pub(crate) memory: Option<f64>,
    pub(crate) connections: Option<f64>,
    /// The requests per second.
    pub(crate) requests: Option<f64>,
    /// The received bytes per second.
    pub(crate) received: Option<f64>,
    /// The sent bytes per second.
    pub(crate) sent: Option<f64>,
    /// The 99th percentile of the total time of Produce requests, in milliseconds.
    pub(crate) produce_ms: Option<f64>,
}

/// The time and the figures of one scrape of the metrics, before the counters are converted into rates.
pub(super) struct Counts(Instant, NodeFigures);

impl Counts {
    pub(super) fn of(page: &str, now: Instant) -> Self {
        let sum = |name: &str| {
            let series = page.lines().filter_map(|line| line.strip_prefix(name));
            let series = series.filter(|rest| rest.starts_with(['{', ' ']));
            series.filter_map(|rest| rest.rsplit(' ').next()?.parse::<f64>().ok()).reduce(|a, b| a + b)
        };
        let of_listeners = |name| sum(&format!("kafka_server_socket_server_metrics_{name}"));
        let figures = NodeFigures {
            processor: sum("process_cpu_seconds_total").map(|seconds| seconds * 100.0),
            memory: sum("process_resident_memory_bytes"),
            connections: of_listeners("connection_count"),
            requests: of_listeners("request_total"),
            received: of_listeners("incoming_byte_total"),
            sent: of_listeners("outgoing_byte_total"),
            produce_ms: sum(r#"kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"}"#),
        };
        Self(now, figures)
    }

    pub(super) fn since(&self, before: Option<&Self>) -> NodeFigures {
        let rate = |of: fn(&NodeFigures) -> Option<f64>| {
            let before = before?;
            Some((of(&self.1)? - of(&before.1)?).max(0.0) / (self.0 - before.0).as_secs_f64())
        };
        NodeFigures {
            processor: rate(|it| it.processor),
            requests: rate(|it| it.requests),
            received: rate(|it| it.received),
            sent: rate(|it| it.sent),
            ..self.1
        }
    }
}
