//! Who fetches, how much, and for how long the request may wait.

use std::time::Duration;

use broker::delayed::FetchBounds;
use broker::partition::{FetchingReplica, Isolation, ReadFrom};
use protocol::messages::fetch_request::FetchRequest;
use types::{BrokerEpoch, NodeId};

/// First version whose consumers are answered by followers, too.
const ANY_REPLICA_SINCE: i16 = 11;

/// The replica that fetches; `None` for a consumer.
pub(super) fn replica(body: &FetchRequest, version: i16) -> Option<FetchingReplica> {
    let (id, broker_epoch) = match version {
        15.. => (body.replica_state.replica_id, body.replica_state.replica_epoch),
        _ => (body.replica_id, -1),
    };
    let broker_epoch = (broker_epoch != -1).then_some(BrokerEpoch(broker_epoch));
    (id >= 0).then_some(FetchingReplica { id: NodeId(id), broker_epoch })
}

pub(super) fn bounds(
    bytes_max: i32,
    body: &FetchRequest,
    version: i16,
    replica: Option<FetchingReplica>,
) -> FetchBounds {
    let max_bytes = body.max_bytes.min(bytes_max).max(0);
    FetchBounds {
        max_bytes: max_bytes as usize,
        min_bytes: body.min_bytes.clamp(0, max_bytes) as usize,
        max_wait: Duration::from_millis(u64::try_from(body.max_wait_ms).unwrap_or(0)),
        isolation: match (replica, body.isolation_level) {
            (Some(_), _) => Isolation::LogEnd,
            (None, 1) => Isolation::ReadCommitted,
            (None, _) => Isolation::ReadUncommitted,
        },
        from: match replica {
            None if version >= ANY_REPLICA_SINCE => ReadFrom::AnyReplica,
            _ => ReadFrom::Leader,
        },
        replica,
    }
}
