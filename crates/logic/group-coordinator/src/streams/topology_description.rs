//! Topology descriptions (KIP-1331): the processors and state stores of an application, stored only so that operators can inspect them.
//!
//! Descriptions are kept only in memory. A coordinator that lacks a description asks a member to send the description, with exponential
//! backoff between the requests.

use bytes::Bytes;

use super::{Refusal, StreamsGroup};
use crate::GroupError;

/// The maximum size of one description.
const BYTES_MAX: usize = 1 << 20;
/// The maximum total size of the descriptions of all groups in one coordinator shard.
const SHARD_BYTES_MAX: usize = 4 << 20;
const PAUSE_MS_MIN: i64 = 30_000;
const PAUSE_MS_MAX: i64 = 3_600_000;

/// StreamsGroupTopologyDescriptionUpdate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpdateTopologyDescription {
    /// The group.
    pub group_id: String,
    /// The member that sends the description.
    pub member_id: String,
    /// The epoch of the topology that is described.
    pub topology_epoch: i32,
    /// The description, in any format: the coordinator stores the bytes without reading them.
    pub description: Bytes,
}

#[derive(Clone, Debug, Default)]
pub(super) struct TopologyDescription {
    pub(super) stored: Option<Bytes>,
    ask_at_ms: i64,
    pause_ms: i64,
}

impl TopologyDescription {
    /// Whether to ask a member for the description now. Each time the answer is `true`, the pause before asking again doubles, up to
    /// `PAUSE_MS_MAX`.
    pub(super) fn ask(&mut self, now_ms: i64) -> bool {
        let asks = self.stored.is_none() && now_ms >= self.ask_at_ms;
        if asks {
            self.pause_ms = (2 * self.pause_ms).clamp(PAUSE_MS_MIN, PAUSE_MS_MAX);
            self.ask_at_ms = now_ms + self.pause_ms;
        }
        asks
    }
}

impl StreamsGroup {
    /// Stores the description of the topology. All groups of a coordinator shard share one size limit for their descriptions, so the caller
    /// passes `others_bytes`: the bytes that the other groups already use.
    ///
    /// # Errors
    /// `UnknownMemberId`, `InvalidRequest`, `DescriptionNotStored`.
    pub(super) fn store_description(
        &mut self,
        request: &UpdateTopologyDescription,
        others_bytes: usize,
    ) -> Result<(), Refusal> {
        self.members.get(&*request.member_id).ok_or(GroupError::UnknownMemberId)?;
        if Some(request.topology_epoch) != self.topology_epoch() {
            return Err(Refusal::new(GroupError::InvalidRequest, "the group has another topology epoch"));
        }
        let bytes = request.description.len();
        let room = BYTES_MAX.min(SHARD_BYTES_MAX.saturating_sub(others_bytes));
        if bytes > room {
            let reason =
                format!("the description has {bytes} bytes, and the coordinator has room for {room}");
            return Err(Refusal::new(GroupError::DescriptionNotStored, reason));
        }
        self.description.stored = Some(Bytes::copy_from_slice(&request.description));
        Ok(())
    }
}
