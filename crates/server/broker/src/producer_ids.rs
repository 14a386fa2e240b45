//! Producer ids for idempotent producers: given from a block that the controller allots (KIP-730).

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use controller_channel::ControllerChannel;
use io::TaskSet;
use metadata::ProducerIdsImage;
use protocol::messages::allocate_producer_ids_request::AllocateProducerIdsRequest;
use tokio::sync::Mutex;
use types::{ErrorCode, ProducerId};

use crate::BrokerIdentity;
use crate::lifecycle::error_of;

/// How long a producer that wants an id waits for a controller.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);

/// A range of producer ids that is this broker's alone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProducerIdBlock {
    /// The first id.
    pub first: ProducerId,
    /// How many ids.
    pub length: i32,
}

/// The controller allots no block now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("no block of producer ids: {reason}")]
pub struct ProducerIdsError {
    /// The reason that the controller gave.
    pub reason: String,
}

/// Asks the controller for the next block.
pub type AllotBlock = Arc<
    dyn Fn() -> Pin<Box<dyn Future<Output = Result<ProducerIdBlock, ProducerIdsError>> + Send>> + Send + Sync,
>;

/// The next block is requested when this part of the present one is left, so that new producers rarely wait for it, even while no
/// controller answers (as in Kafka).
const RESERVE: i32 = 10;

/// Gives producer ids, each once.
pub struct ProducerIds {
    allot: AllotBlock,
    /// Locked while a caller waits for a block, so that concurrent callers share one request.
    blocks: Mutex<Blocks>,
}

#[derive(Default)]
struct Blocks {
    /// The unused ids of the present block.
    left: ProducerIdBlock,
    /// As many ids are left when the next block is requested.
    reserve: i32,
    next: Option<ProducerIdBlock>,
    /// At most one.
    requests: TaskSet<Result<ProducerIdBlock, ProducerIdsError>>,
}

impl ProducerIds {
    /// Ids from blocks that `allot` gets.
    pub fn new(allot: AllotBlock) -> Self {
        Self { allot, blocks: Mutex::default() }
    }

    /// Ids from blocks that the controller allots to this broker.
    pub fn of_broker(controller: ControllerChannel, identity: BrokerIdentity) -> Self {
        let request = AllocateProducerIdsRequest {
            broker_id: identity.node_id.0,
            broker_epoch: identity.epoch.0,
            ..Default::default()
        };
        Self::new(Arc::new(move || {
            let (controller, request) = (controller.clone(), request.clone());
            Box::pin(async move {
                let refused = |reason: String| ProducerIdsError { reason };
                let answer = controller.call(&request, CALL_TIMEOUT).await;
                let block = answer.map_err(|error| refused(error.to_string()))?;
                match error_of(block.error_code) {
                    ErrorCode::None => Ok(ProducerIdBlock {
                        first: ProducerId(block.producer_id_start),
                        length: block.producer_id_len,
                    }),
                    error => Err(refused(format!("the controller rejects the request with {error}"))),
                }
            })
        }))
    }

    /// Requests the first block, without waiting for it: the first producer finds it even if no controller answers then.
    #[io::boxed]
    pub async fn request_first_block(&self) {
        let mut blocks = self.blocks.lock().await;
        if blocks.left.length == 0 && blocks.next.is_none() && blocks.requests.is_empty() {
            blocks.requests.spawn((self.allot)());
        }
    }

    /// The next id. Blocks from before a jump of the `cluster`'s ids are discarded.
    ///
    /// # Errors
    /// When the block is used up and the controller allots no other now.
    pub async fn next(&self, cluster: ProducerIdsImage) -> Result<ProducerId, ProducerIdsError> {
        let mut blocks = self.blocks.lock().await;
        loop {
            let id = self.take(&mut blocks).await?;
            if !cluster.is_before_jump(id) {
                return Ok(id);
            }
            blocks.left.length = 0;
        }
    }

    async fn take(&self, blocks: &mut Blocks) -> Result<ProducerId, ProducerIdsError> {
        let Blocks { left, reserve, next, requests } = blocks;
        // A request that failed is repeated.
        if let Some(Ok(Ok(block))) = requests.try_join_next() {
            *next = Some(block);
        }
        if left.length == 0 {
            *left = match next.take() {
                Some(block) => block,
                None => {
                    if requests.is_empty() {
                        requests.spawn((self.allot)());
                    }
                    let answer = requests.join_next().await.expect("there is a request");
                    answer.map_err(|error| ProducerIdsError { reason: error.to_string() })??
                }
            };
            *reserve = left.length / RESERVE;
        }
        let id = left.first;
        left.first = ProducerId(id.0 + 1);
        left.length -= 1;
        if left.length <= *reserve && next.is_none() && requests.is_empty() {
            requests.spawn((self.allot)());
        }
        Ok(id)
    }
}

impl std::fmt::Debug for ProducerIds {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ProducerIds").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicI64, Ordering};

    use protocol::records::producer_ids_record::ProducerIdsRecord;

    use super::*;

    #[tokio::test]
    async fn every_id_is_given_once_across_blocks() {
        let next_block = Arc::new(AtomicI64::new(0));
        let ids = ProducerIds::new(Arc::new(move || {
            let first = ProducerId(next_block.fetch_add(10, Ordering::Relaxed));
            Box::pin(async move { Ok(ProducerIdBlock { first, length: 2 }) })
        }));
        let mut given = Vec::new();
        for _ in 0..5 {
            given.push(ids.next(ProducerIdsImage::default()).await.expect("allotted").0);
        }
        assert_eq!(given, [0, 1, 10, 11, 20]);
    }

    #[tokio::test]
    async fn blocks_from_before_a_jump_are_discarded() {
        const FAR: i64 = 1 << 40;
        let asked = Arc::new(AtomicI64::new(0));
        let ids = ProducerIds::new(Arc::new(move || {
            let first = ProducerId(FAR * asked.fetch_add(1, Ordering::Relaxed));
            Box::pin(async move { Ok(ProducerIdBlock { first, length: 1000 }) })
        }));
        let mut image = metadata::MetadataImage::default();
        assert_eq!(ids.next(image.producer_ids).await, Ok(ProducerId(0)));
        let jump = ProducerIdsRecord { next_producer_id: FAR, ..Default::default() };
        image.replay(&jump.into()).expect("it contradicts nothing");
        assert_eq!(ids.next(image.producer_ids).await, Ok(ProducerId(FAR)));
        assert_eq!(ids.next(image.producer_ids).await, Ok(ProducerId(FAR + 1)));
    }

    #[tokio::test]
    async fn a_refusal_of_the_controller_is_passed_on_and_forgotten() {
        let asked = Arc::new(AtomicI64::new(0));
        let ids = ProducerIds::new(Arc::new(move || {
            let is_first = asked.fetch_add(1, Ordering::Relaxed) == 0;
            Box::pin(async move {
                if is_first {
                    return Err(ProducerIdsError { reason: "not now".to_owned() });
                }
                Ok(ProducerIdBlock { first: ProducerId(7), length: 1 })
            })
        }));
        assert!(ids.next(ProducerIdsImage::default()).await.is_err());
        assert_eq!(ids.next(ProducerIdsImage::default()).await, Ok(ProducerId(7)));
    }

    #[tokio::test]
    async fn a_block_is_there_before_the_last_id_is_given_and_a_failed_request_for_it_is_repeated() {
        let asked = Arc::new(AtomicI64::new(0));
        let requests = asked.clone();
        let ids = ProducerIds::new(Arc::new(move || {
            let request = requests.fetch_add(1, Ordering::Relaxed);
            Box::pin(async move {
                match request {
                    0 | 2 => Ok(ProducerIdBlock { first: ProducerId(request * 100), length: 40 }),
                    1 => Err(ProducerIdsError { reason: "not now".to_owned() }),
                    _ => std::future::pending().await,
                }
            })
        }));
        for (id, requests) in [(35, 1), (36, 2), (38, 3), (40, 3)] {
            while ids.blocks.lock().await.left.first.0 < id {
                ids.next(ProducerIdsImage::default()).await.expect("some are left");
                tokio::task::yield_now().await;
            }
            assert_eq!(asked.load(Ordering::Relaxed), requests, "before id {id}");
        }
        assert_eq!(ids.next(ProducerIdsImage::default()).await, Ok(ProducerId(200)), "nobody has to wait");
    }

    #[tokio::test]
    async fn the_first_block_is_there_before_the_first_producer() {
        let asked = Arc::new(AtomicI64::new(0));
        let requests = asked.clone();
        let ids = ProducerIds::new(Arc::new(move || {
            requests.fetch_add(1, Ordering::Relaxed);
            Box::pin(async { Ok(ProducerIdBlock { first: ProducerId(7), length: 40 }) })
        }));
        ids.request_first_block().await;
        tokio::task::yield_now().await;
        assert_eq!(asked.load(Ordering::Relaxed), 1);
        assert_eq!(ids.next(ProducerIdsImage::default()).await, Ok(ProducerId(7)));
        ids.request_first_block().await;
        assert_eq!(asked.load(Ordering::Relaxed), 1);
    }
}
