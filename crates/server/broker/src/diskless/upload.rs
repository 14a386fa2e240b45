//! Writes one shared object. A put that is slower than 95 % of the recent ones is doubled under a new id, and the first answer counts. The
//! other object has no pointers, and is deleted with its generation.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use record::{BatchHeader, ObjectId, Pointer};
use remote_storage::{PackedObject, SharedObjects, StoreError};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::Diskless;
use crate::partition::TierError;

/// After this time without an acknowledged put, the store counts as away.
pub(super) const UPLOAD_TIMEOUT: Duration = Duration::from_secs(5);
const RETRY_PAUSE: Duration = Duration::from_millis(250);
const PROBE_PAUSE: Duration = Duration::from_secs(1);
const LATENCIES: usize = 100;
/// A second put would gain too little before this time, and the first ones have nothing to compare with.
const DOUBLED_AFTER_MIN: Duration = Duration::from_millis(100);
const DOUBLED_AFTER_AT_FIRST: Duration = Duration::from_millis(500);

#[derive(Debug, Default)]
pub(super) struct Uploads {
    last: Option<ObjectId>,
    latencies: VecDeque<Duration>,
    /// Why the store takes no objects.
    pub(super) outage: Option<TierError>,
    pub(super) puts: PutCounts,
}

/// Since the start of the broker.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct PutCounts {
    pub(crate) begun: u64,
    pub(crate) doubled: u64,
    pub(crate) failed: u64,
}

type Puts<'a> = FuturesUnordered<io::BoxFuture<'a, Result<ObjectId, StoreError>>>;

impl Uploads {
    fn doubled_after(&self) -> Duration {
        let mut latencies = Vec::from(self.latencies.clone());
        latencies.sort_unstable();
        latencies
            .get(latencies.len() * 95 / 100)
            .map_or(DOUBLED_AFTER_AT_FIRST, |p95| DOUBLED_AFTER_MIN.max(*p95))
    }
}

impl Diskless {
    /// Uploads batches, and passes their pointers to `done`. Goes on until all puts have ended and, after a failure, until the store is back.
    pub(super) async fn upload(
        &self,
        batches: Vec<(BatchHeader, Bytes)>,
        done: impl FnOnce(Result<Vec<Bytes>, TierError>),
    ) {
        let (headers, batches): (Vec<_>, Vec<_>) = batches.into_iter().unzip();
        let (mut puts, mut failure) = (Puts::new(), TierError::TimedOut);
        let outcome = timeout(UPLOAD_TIMEOUT, self.put_object(batches, &mut puts, &mut failure))
            .await
            .unwrap_or(Err(failure));
        let outage = outcome
            .as_ref()
            .err()
            .filter(|error| self.uploads.lock().outage.replace((*error).clone()).is_none())
            .cloned();
        done(outcome.map(|(object, packed)| {
            let pointer = |(header, position): (&BatchHeader, u32)| {
                let codec = header.attributes.codec().expect("the batch was checked");
                Pointer {
                    codec,
                    is_sealed: packed.is_sealed,
                    crc: header.crc,
                    object,
                    position,
                    bytes: header.size() as u32,
                }
                .to_batch(header)
            };
            self.tier.shared.hold(object, packed.content);
            headers.iter().zip(packed.positions).map(pointer).collect()
        }));
        // A put that is dropped can leave an unfinished file in a directory.
        let rest = timeout(UPLOAD_TIMEOUT, puts.count());
        _ = futures_util::future::join(
            rest,
            futures_util::future::OptionFuture::from(outage.map(|error| self.await_store(error))),
        )
        .await;
    }

    /// Tries until a put succeeds. `failure` is the last error.
    async fn put_object<'a>(
        &'a self,
        batches: Vec<Bytes>,
        puts: &mut Puts<'a>,
        failure: &mut TierError,
    ) -> Result<(ObjectId, PackedObject), TierError> {
        // The ledger is created within a second of the first tiered topic.
        self.metadata().until(|| self.tier.shared.objects().is_ok()).await;
        let (objects, first) = (self.tier.shared.objects()?, self.next_id());
        let packer = objects.clone();
        let packed = self.ports.blocking.run(move || packer.pack(first, &batches)).await?;
        let put = |id| self.put(objects.clone(), id, packed.content.clone());
        // The content may be encrypted for the series of the first id.
        let again = || put(ObjectId { number: self.next_id().number, ..first });
        puts.push(put(first));
        let mut next_at = Instant::now() + self.uploads.lock().doubled_after();
        loop {
            match timeout_at(next_at, puts.next()).await {
                Ok(Some(Ok(id))) => return Ok((id, packed.clone())),
                Ok(Some(Err(error))) => *failure = error.into(),
                ended => {
                    if ended.is_ok() {
                        sleep(RETRY_PAUSE).await;
                    } else {
                        self.uploads.lock().puts.doubled += 1;
                    }
                    puts.push(again());
                    next_at = Instant::now() + UPLOAD_TIMEOUT;
                }
            }
        }
    }

    #[io::boxed]
    async fn put(
        &self,
        objects: Arc<SharedObjects>,
        id: ObjectId,
        content: Bytes,
    ) -> Result<ObjectId, StoreError> {
        let began = Instant::now();
        self.uploads.lock().puts.begun += 1;
        objects.put(id, content).await.inspect_err(|_| self.uploads.lock().puts.failed += 1)?;
        let latencies = &mut self.uploads.lock().latencies;
        latencies.push_front(began.elapsed());
        latencies.truncate(LATENCIES);
        Ok(id)
    }

    /// Tries a small object every second, and ends the outage when one is written.
    async fn await_store(&self, error: TierError) {
        let fallback = self.tier.config().diskless_fallback;
        tracing::warn!(code = "remote-storage", %error, fallback, "remote storage takes no objects of diskless topics");
        loop {
            sleep(PROBE_PAUSE).await;
            let probe = async {
                Ok(self.tier.shared.objects()?.put(self.next_id(), Bytes::from_static(b"probe")).await?)
            };
            let outage = timeout(UPLOAD_TIMEOUT / 2, probe).await.unwrap_or(Err(TierError::TimedOut)).err();
            self.uploads.lock().outage.clone_from(&outage);
            if outage.is_none() {
                return tracing::info!("remote storage takes objects of diskless topics again");
            }
        }
    }

    fn next_id(&self) -> ObjectId {
        let generation = diskless::generation(&self.metadata().image());
        let last = &mut self.uploads.lock().last;
        let series = last
            .filter(|last| last.generation == generation)
            .map_or_else(|| self.ports.entropy.next_u64(), |last| last.series);
        let (number, written_s) =
            (last.map_or(0, |last| last.number.wrapping_add(1)), (self.ports.clock.now_ms() / 1000) as u32);
        *last.insert(ObjectId { generation, written_s, writer: self.metadata().node_id(), series, number })
    }
}
