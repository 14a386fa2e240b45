//! The node itself: who it is, its roles, limits of single requests.

use crate::node_key::KeyType::*;
use crate::node_key::Mark::*;
use crate::node_key::Valid::*;
use crate::node_key::{NodeKey, implemented, no_effect, not_yet, only, refused};
use crate::replication_config::RACK_AWARE_SELECTOR;

const PLUG_IN: &str = "a plugin class";
const STABLE: &str = "only stable versions are served, and share groups and streams groups need no others";
/// Their names are resolved before the settings are read as a whole.
const CONFIG_PROVIDERS: &[&str] = &[
    "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
    "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
    "org.apache.kafka.common.config.provider.FileConfigProvider",
];

#[rustfmt::skip]
pub(super) const KEYS: &[NodeKey] = &[
    refused("alter.config.policy.class.name", Class, None, Any, PLUG_IN),
    no_effect("background.threads", Int, Some("10"), AtLeast(1), "the number of threads depends on the machine").with(&[Dynamic, Threads]),
    implemented("broker.heartbeat.interval.ms", Int, Some("2000"), Any),
    implemented("broker.id", Int, Some("-1"), Any),
    implemented("broker.rack", Text, None, Any),
    implemented("broker.session.timeout.ms", Int, Some("9000"), Any),
    only("config.providers", List, Some(""), Distinct, CONFIG_PROVIDERS).with(&[Dynamic]),
    implemented("controlled.shutdown.enable", Boolean, Some("true"), Any),
    refused("create.topic.policy.class.name", Class, None, Any, PLUG_IN),
    implemented("delete.topic.enable", Boolean, Some("true"), Any),
    implemented("fetch.max.bytes", Int, Some("57671680"), AtLeast(1024)),
    implemented("initial.broker.registration.timeout.ms", Int, Some("60000"), Any),
    implemented("max.incremental.fetch.session.cache.slots", Int, Some("1000"), AtLeast(0)),
    implemented("max.request.partition.size.limit", Int, Some("2000"), AtLeast(1)),
    implemented("node.id", Int, None, AtLeast(0)),
    no_effect("num.io.threads", Int, Some("8"), AtLeast(1), "the number of threads depends on the machine").with(&[Dynamic, Threads]),
    implemented("process.roles", List, None, ListOf(&["broker", "controller"])),
    only("replica.selector.class", Text, None, Any, &[RACK_AWARE_SELECTOR]),
    implemented("request.timeout.ms", Int, Some("30000"), Any),
    not_yet("server.max.startup.time.ms", Long, Some("9223372036854775807"), AtLeast(0), "a time limit for the start").with(&[Internal]),
    no_effect("unstable.api.versions.enable", Boolean, Some("false"), Any, STABLE).with(&[Internal]),
    no_effect("unstable.feature.versions.enable", Boolean, Some("false"), Any, STABLE).with(&[Internal]),
];
