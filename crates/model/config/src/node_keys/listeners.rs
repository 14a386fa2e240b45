//! Listeners, sockets and connections.

use crate::node_key::KeyType::*;
use crate::node_key::Mark::*;
use crate::node_key::Valid::*;
use crate::node_key::{NodeKey, implemented, no_effect};

#[rustfmt::skip]
pub(super) const KEYS: &[NodeKey] = &[
    implemented("advertised.listeners", List, None, DistinctNotEmpty),
    implemented("connections.max.idle.ms", Long, Some("600000"), Any),
    implemented("inter.broker.listener.name", Text, None, Any),
    implemented("listener.security.protocol.map", Text, Some("SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT"), Any).with(&[PerBroker]),
    implemented("listeners", List, Some("PLAINTEXT://:9092"), DistinctNotEmpty).with(&[PerBroker]),
    implemented("max.connection.creation.rate", Int, Some("2147483647"), AtLeast(0)).with(&[Dynamic, PerListener, NotZero]),
    implemented("max.connections", Int, Some("2147483647"), AtLeast(0)).with(&[Dynamic, PerListener, NotZero]),
    implemented("max.connections.per.ip", Int, Some("2147483647"), AtLeast(0)).with(&[Dynamic]),
    implemented("max.connections.per.ip.overrides", Text, Some(""), Any).with(&[Dynamic]),
    no_effect("num.network.threads", Int, Some("3"), AtLeast(1), "the number of threads depends on the machine").with(&[Dynamic, PerListener, Threads]),
    // Kafka sets no bound here (-1): one client could then take all memory.
    implemented("queued.max.request.bytes", Long, Some("268435456"), Any),
    no_effect("queued.max.requests", Int, Some("500"), AtLeast(1), "requests wait within their connection, bounded by queued.max.request.bytes"),
    implemented("security.inter.broker.protocol", Text, Some("PLAINTEXT"), OneOf(&["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"])),
    implemented("socket.connection.setup.timeout.max.ms", Long, Some("30000"), Any),
    implemented("socket.connection.setup.timeout.ms", Long, Some("10000"), Any),
    implemented("socket.listen.backlog.size", Int, Some("50"), AtLeast(1)),
    implemented("socket.receive.buffer.bytes", Int, Some("-1"), Any),
    implemented("socket.request.max.bytes", Int, Some("104857600"), AtLeast(1)),
    implemented("socket.send.buffer.bytes", Int, Some("-1"), Any),
];
