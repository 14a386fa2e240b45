//! The request `Sequence`, with which an entry has the leader append pointers and whole batches.

use std::sync::Arc;

use bytes::Bytes;
use protocol::private_messages::sequence_request::SequenceRequest;
use protocol::private_messages::sequence_response::SequenceResponse;
use record::Pointer;
use types::NodeId;

use super::Diskless;
use crate::leaders::checked;
use crate::partition::{AppendError, Partition, PartitionAppendError, VerificationGuard};
use crate::produce::{Appends, ProduceOutcome, Unacknowledged};
use crate::tiered_storage::has_room;

/// The handler of `Sequence`, for the partitions that the entry leads itself.
pub trait Sequencer: Send + Sync {
    /// Answers as for another broker.
    fn sequence(&self, request: SequenceRequest) -> io::BoxFuture<'_, SequenceResponse>;
}

/// How far a batch has come. The numbers are those in the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// It is not appended, because of its error.
    Refused = 0,
    /// It is appended, and acknowledged unless it has an error.
    Appended = 1,
    /// It is appended. The entry asks again about its acknowledgement, so that a slow partition delays no other.
    Pending = 2,
    /// The leader takes only the whole batch.
    PointerRefused = 3,
    /// An earlier batch of its connection and partition was not appended.
    NotTried = 4,
}

impl Progress {
    pub(super) fn of(number: i8) -> Self {
        let known = [Self::Appended, Self::Pending, Self::PointerRefused, Self::NotTried];
        known.into_iter().find(|progress| *progress as i8 == number).unwrap_or(Self::Refused)
    }
}

impl Diskless {
    /// Appends a pointer or a whole batch of an entry. Waits for the disk.
    pub fn append(
        &self,
        partition: Arc<Partition>,
        batch: Bytes,
        acks: i16,
        guard: Option<VerificationGuard>,
    ) -> (ProduceOutcome, Option<Unacknowledged>) {
        let pointer = Pointer::parse(&batch);
        let bytes = pointer.map_or(batch.len(), |pointer| pointer.bytes as usize);
        // A leadership is applied before its metadata count as applied.
        let oldest = diskless::oldest_accepted(&self.metadata().committed().borrow());
        let is_full = || !has_room(partition.log(), 0, self.tier.config().disk_reserve_bytes);
        let checked = match pointer {
            Some(pointer) if pointer.object.generation < oldest => Err(AppendError::PointerRefused.into()),
            None if partition.is_diskless() && is_full() => Err(PartitionAppendError::NoRoomForFallback),
            _ => partition.check_relayed(batch, acks, self.ports.clock.now_ms()),
        };
        let mut appends = Appends::default();
        self.leaders.produce.append_to(&mut appends, (partition, guard), (checked, bytes));
        (appends.outcomes.pop().expect("each append has an outcome"), appends.unacknowledged.pop())
    }

    /// Fills the pointers that a request has appended from `offset` on, while their object is still in memory somewhere.
    pub fn fill_ahead(&self, partition: types::TopicIdPartition, offset: types::Offset) {
        self.tier.shared.fill_ahead(partition, offset);
    }

    /// After an error, any of the batches may be appended.
    pub(super) async fn call_leader(
        &self,
        leader: NodeId,
        request: SequenceRequest,
        here: &dyn Sequencer,
    ) -> Result<SequenceResponse, String> {
        let metadata = self.metadata();
        if leader == metadata.node_id() {
            return Ok(here.sequence(request).await);
        }
        let response = tokio::select! {
            biased;
            response = self.leaders.call(leader, 0, &request) => response?,
            () = metadata.until(|| metadata.image().cluster.broker(leader).is_none_or(|it| it.fenced)) => return Err("it is fenced".to_owned()),
        };
        checked(response.error_code)?;
        let is_whole = (response.batches.len(), response.awaited.len())
            == (request.batches.len(), request.awaited.len());
        is_whole.then_some(response).ok_or_else(|| "an answer for other batches".to_owned())
    }
}
