//! Quotas, metrics and client telemetry.

use crate::node_key::KeyType::*;
use crate::node_key::Mark::*;
use crate::node_key::Valid::*;
use crate::node_key::{NodeKey, implemented, not_yet, refused};

const PLUG_IN: &str = "a plugin class";
const METRICS: &str = "metrics";

#[rustfmt::skip]
pub(super) const KEYS: &[NodeKey] = &[
    implemented("alter.log.dirs.replication.quota.window.num", Int, Some("11"), AtLeast(1)),
    implemented("alter.log.dirs.replication.quota.window.size.seconds", Int, Some("1"), AtLeast(1)),
    refused("client.quota.callback.class", Class, None, Any, PLUG_IN),
    not_yet("controller.performance.always.log.threshold.ms", Long, Some("2000"), AtLeast(0), METRICS).with(&[Internal]),
    not_yet("controller.performance.sample.period.ms", Long, Some("60000"), AtLeast(100), METRICS).with(&[Internal]),
    implemented("controller.quota.window.num", Int, Some("11"), AtLeast(1)),
    implemented("controller.quota.window.size.seconds", Int, Some("1"), AtLeast(1)),
    not_yet("kafka.metrics.polling.interval.secs", Int, Some("10"), AtLeast(1), METRICS),
    refused("kafka.metrics.reporters", List, Some(""), Distinct, PLUG_IN),
    refused("metric.reporters", List, Some("org.apache.kafka.common.metrics.JmxReporter"), Distinct, PLUG_IN).with(&[Dynamic]),
    not_yet("metrics.num.samples", Int, Some("2"), AtLeast(1), METRICS),
    not_yet("metrics.recording.level", Text, Some("INFO"), Any, METRICS),
    not_yet("metrics.sample.window.ms", Long, Some("30000"), AtLeast(1), METRICS),
    implemented("quota.window.num", Int, Some("11"), AtLeast(1)),
    implemented("quota.window.size.seconds", Int, Some("1"), AtLeast(1)),
    implemented("replication.quota.window.num", Int, Some("11"), AtLeast(1)),
    implemented("replication.quota.window.size.seconds", Int, Some("1"), AtLeast(1)),
    implemented("telemetry.max.bytes", Int, Some("1048576"), AtLeast(1)),
];
