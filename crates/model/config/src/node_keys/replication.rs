//! Replicas, leaders and what waits for them.

use crate::node_key::KeyType::*;
use crate::node_key::Mark::*;
use crate::node_key::Valid::*;
use crate::node_key::{NodeKey, implemented, no_effect};

#[rustfmt::skip]
pub(super) const KEYS: &[NodeKey] = &[
    implemented("auto.leader.rebalance.enable", Boolean, Some("true"), Any),
    implemented("controller.socket.timeout.ms", Int, Some("30000"), Any),
    implemented("default.replication.factor", Int, Some("1"), Any),
    no_effect("delete.records.purgatory.purge.interval.requests", Int, Some("1"), Any, "a wait is removed when it ends, so nothing is left to purge"),
    no_effect("fetch.purgatory.purge.interval.requests", Int, Some("1000"), Any, "a wait is removed when it ends, so nothing is left to purge"),
    implemented("leader.imbalance.check.interval.seconds", Long, Some("300"), AtLeast(1)),
    implemented("num.replica.fetchers", Int, Some("1"), AtLeast(1)).with(&[Dynamic, Threads]),
    no_effect("producer.purgatory.purge.interval.requests", Int, Some("1000"), Any, "a wait is removed when it ends, so nothing is left to purge"),
    implemented("replica.fetch.backoff.ms", Int, Some("1000"), AtLeast(0)),
    implemented("replica.fetch.max.bytes", Int, Some("1048576"), AtLeast(0)),
    implemented("replica.fetch.min.bytes", Int, Some("1"), Any),
    implemented("replica.fetch.response.max.bytes", Int, Some("10485760"), AtLeast(0)),
    implemented("replica.fetch.wait.max.ms", Int, Some("500"), Any),
    implemented("replica.high.watermark.checkpoint.interval.ms", Long, Some("5000"), Any),
    implemented("replica.lag.time.max.ms", Long, Some("30000"), Any),
    implemented("replica.socket.receive.buffer.bytes", Int, Some("-1"), Any),
    implemented("replica.socket.timeout.ms", Int, Some("30000"), Any),
    implemented("unclean.leader.election.enable", Boolean, Some("false"), Any),
    implemented("unclean.leader.election.interval.ms", Long, Some("300000"), AtLeast(1)).with(&[Internal]),
];
