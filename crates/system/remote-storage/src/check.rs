//! Tries everything that a broker needs of a store, on objects of its own, which it removes again.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream;
use io::{Clock, Entropy};
use tokio::time::Instant;

use crate::settings::Cloud;
use crate::store::complete;
use crate::{Cause, Key, Object, ObjectStore, Page, StoreError, StoreSettings};

/// Larger parts would show nothing more.
const PART_BYTES_MAX: u64 = 32 << 20;
const SMALL_BYTES: usize = 1000;

/// What is tried, in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// A small object is written.
    Write,
    /// It is read.
    Read,
    /// A large object is written in parts.
    Upload,
    /// Bytes of two of its parts are read.
    ReadRange,
    /// Another upload is aborted.
    Abort,
    /// What was written is listed.
    List,
    /// It is deleted, and is then not found.
    Delete,
}

impl Step {
    /// All of them.
    pub const ALL: [Self; 7] =
        [Self::Write, Self::Read, Self::Upload, Self::ReadRange, Self::Abort, Self::List, Self::Delete];

    /// Its name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Write => "write",
            Self::Read => "read",
            Self::Upload => "write in parts",
            Self::ReadRange => "read a range",
            Self::Abort => "abort an upload",
            Self::List => "list",
            Self::Delete => "delete",
        }
    }

    /// The permissions that it needs, by the cloud's own names.
    pub fn permissions(self, cloud: &Cloud) -> String {
        let (s3, gcs, azure) = match self {
            Self::Write => ("s3:PutObject", "storage.objects.create", "write"),
            Self::Read | Self::ReadRange => ("s3:GetObject", "storage.objects.get", "read"),
            Self::Upload => {
                ("s3:PutObject", "storage.objects.create and storage.multipartUploads.create", "write")
            }
            Self::Abort => (
                "s3:AbortMultipartUpload and s3:ListBucketMultipartUploads",
                "storage.multipartUploads.abort",
                "write",
            ),
            Self::List => ("s3:ListBucket", "storage.objects.list", "read"),
            Self::Delete => ("s3:DeleteObject", "storage.objects.delete", "delete"),
        };
        match cloud {
            Cloud::S3(_) => s3.to_owned(),
            Cloud::Gcs(_) => gcs.to_owned(),
            Cloud::Azure(it) if it.has_key() => "the SAS token to read, write, delete and list".to_owned(),
            Cloud::Azure(_) => {
                format!("Microsoft.Storage/storageAccounts/blobServices/containers/blobs/{azure}")
            }
        }
    }
}

/// What a check has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    /// The time or the error of each step. Those that depend on a failed one are missing.
    pub steps: Vec<(Step, Result<Duration, StoreError>)>,
    /// The milliseconds by which the clock of the store is ahead, to about a second.
    pub clock_ahead_ms: Option<i64>,
    /// The objects of the check that could not be deleted.
    pub left: Vec<Key>,
}

/// Writes only below `milena/check/` after the prefix. Goes on after a missing right, so that all of them are found at once.
#[io::boxed]
pub async fn check(
    store: &dyn ObjectStore,
    settings: &StoreSettings,
    clock: &Clock,
    entropy: &Entropy,
) -> Findings {
    let part_bytes = settings.part_bytes.min(PART_BYTES_MAX) as usize;
    let content =
        std::iter::repeat_with(|| entropy.next_u64().to_be_bytes()).flatten().take(part_bytes + SMALL_BYTES);
    let directory = format!("{}milena/check/{:016x}/", settings.prefix, entropy.next_u64());
    let key = |name| Key::new(format!("{directory}{name}")).expect("the settings allow only such prefixes");
    let (small, large, aborted) = (key("small"), key("large"), key("aborted"));
    let content: Bytes = content.collect();
    let (mut findings, mut written) = (Findings::default(), Vec::new());

    // Some servers would create a missing bucket for the first write.
    if let Err(error) = store.list(&directory, None).await
        && error.cause.is_of_whole_store()
    {
        return Findings { steps: vec![(Step::List, Err(error))], ..findings };
    }
    let began_ms = clock.now_ms();
    if findings.step(Step::Write, store.put(&small, content.slice(..SMALL_BYTES))).await.is_some() {
        written.push(small.clone());
        findings.step(Step::Read, read(store, &small, None, &content[..SMALL_BYTES])).await;
    }
    if findings.step(Step::Upload, upload(store, &large, &content, part_bytes)).await.is_some() {
        written.push(large.clone());
        let (start, end) = (part_bytes - 100, part_bytes + 100);
        findings
            .step(Step::ReadRange, read(store, &large, Some(start as u64..end as u64), &content[start..end]))
            .await;
        findings.step(Step::Abort, abort(store, &aborted)).await;
    }
    let listed = findings.step(Step::List, list(store, &directory, &written)).await.unwrap_or_default();
    findings.clock_ahead_ms = listed.iter().find(|it| it.key == small).map(|it| it.modified_ms - began_ms);
    // A write that has failed may have taken effect, so this is tried whatever has happened.
    let both = [small, large];
    if findings.step(Step::Delete, delete(store, &both)).await.is_none() {
        let is_reached = findings.steps.iter().any(|(_, outcome)| outcome.is_ok());
        if !is_reached || store.delete(&both).await.is_err() {
            findings.left = written;
        }
    }
    findings
}

impl Findings {
    /// Does nothing after an error that every request would have.
    async fn step<T>(&mut self, step: Step, work: impl Future<Output = Result<T, StoreError>>) -> Option<T> {
        if self
            .steps
            .iter()
            .any(|(_, outcome)| outcome.as_ref().is_err_and(|error| error.cause.is_of_whole_store()))
        {
            return None;
        }
        let began = Instant::now();
        let outcome = work.await;
        self.steps.push((step, outcome.as_ref().map(|_| began.elapsed()).map_err(Clone::clone)));
        outcome.ok()
    }
}

async fn read(
    store: &dyn ObjectStore,
    key: &Key,
    range: Option<Range<u64>>,
    expected: &[u8],
) -> Result<(), StoreError> {
    let is_right = store.get(key, range).await? == expected;
    is_right
        .then_some(())
        .ok_or_else(|| Cause::Other.because(format!("{key} has other bytes than were written")))
}

async fn upload(
    store: &dyn ObjectStore,
    key: &Key,
    content: &Bytes,
    part_bytes: usize,
) -> Result<(), StoreError> {
    let parts = [content.slice(..part_bytes), content.slice(part_bytes..)];
    complete(store.upload(key).await?, stream::iter(parts.map(Ok))).await
}

/// Brokers also abort the uploads of others, which they have to find first.
async fn abort(store: &dyn ObjectStore, key: &Key) -> Result<(), StoreError> {
    store.upload(key).await?.abort().await?;
    store.abort_uploads(key).await
}

async fn list(store: &dyn ObjectStore, directory: &str, written: &[Key]) -> Result<Vec<Object>, StoreError> {
    let Page { objects: mut listed, mut next } = store.list(directory, None).await?;
    while next.is_some() {
        let page = store.list(directory, next).await?;
        listed.extend(page.objects);
        next = page.next;
    }
    match written.iter().find(|key| listed.iter().all(|it| it.key != **key)) {
        Some(missing) => Err(Cause::Other.because(format!("{missing} was written, but is not listed"))),
        None => Ok(listed),
    }
}

async fn delete(store: &dyn ObjectStore, keys: &[Key]) -> Result<(), StoreError> {
    store.delete(keys).await?;
    match store.get(&keys[0], None).await {
        Ok(_) => Err(Cause::Other.because(format!("{} was deleted, but is still there", keys[0]))),
        // S3 tells that an object is missing only to those who may list.
        Err(error) if matches!(error.cause, Cause::NotFound | Cause::Denied) => Ok(()),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::Place;
    use crate::{Fault, Operation, SimulatedStore};

    /// Each step with its cause, and the number of objects that are said to be left, and that are.
    async fn with(fault: Option<(Operation, Fault)>) -> (Vec<(Step, Option<Cause>)>, usize, usize) {
        let store = SimulatedStore::new(Clock::simulated(90_000));
        let place = Place::Directory("unused".into());
        let settings = StoreSettings {
            format: crate::settings::Format::Files,
            upload_rate: None,
            place,
            prefix: "west-".to_owned(),
            part_bytes: 4096,
            unknown: Vec::new(),
        };
        fault.inspect(|(operation, fault)| store.set_fault(*operation, Some(*fault)));
        let findings = check(&store, &settings, &Clock::simulated(30_000), &Entropy::from_seed(1)).await;
        fault.inspect(|(operation, _)| store.set_fault(*operation, None));
        assert!(findings.clock_ahead_ms.is_none_or(|ms| ms == 60_000));
        let steps =
            findings.steps.into_iter().map(|(step, outcome)| (step, outcome.err().map(|it| it.cause)));
        (steps.collect(), findings.left.len(), store.list("", None).await.expect("no fault").objects.len())
    }

    #[tokio::test(start_paused = true)]
    async fn a_good_store_passes_and_is_left_empty() {
        let good = (Step::ALL.map(|step| (step, None)).to_vec(), 0, 0);
        assert_eq!(with(None).await, good);
        assert_eq!(with(Some((Operation::Part, Fault::Slow(Duration::from_secs(60))))).await, good);
    }

    #[tokio::test(start_paused = true)]
    async fn each_fault_is_found_by_its_steps() {
        let denied = Fault::Refused(Cause::Denied);
        for (operation, fault, failed, cause, left) in [
            (Operation::Put, denied, &[Step::Write, Step::Upload][..], Cause::Denied, 0),
            (Operation::Get, denied, &[Step::Read, Step::ReadRange], Cause::Denied, 0),
            (Operation::Abort, denied, &[Step::Abort], Cause::Denied, 0),
            (Operation::List, denied, &[Step::List], Cause::Denied, 0),
            (Operation::Delete, denied, &[Step::Delete], Cause::Denied, 2),
            (Operation::Part, Fault::Refused(Cause::Full), &[Step::Upload], Cause::Full, 0),
            (Operation::Get, Fault::FlippedBit, &[Step::Read, Step::ReadRange], Cause::Other, 0),
            (Operation::List, Fault::Stale(Duration::from_secs(1)), &[Step::List], Cause::Other, 0),
            (Operation::Part, Fault::Unanswered, &[Step::Upload], Cause::Away, 0),
        ] {
            let (steps, said, there) = with(Some((operation, fault))).await;
            let found: Vec<_> = steps.into_iter().filter_map(|(step, cause)| Some((step, cause?))).collect();
            let expected = failed.iter().map(|step| (*step, cause)).collect();
            assert_eq!((found, said, there), (expected, left, left), "{operation:?}: {fault:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn nothing_is_tried_after_an_error_of_the_whole_store() {
        let (steps, ..) = with(Some((Operation::Put, Fault::Refused(Cause::Credentials)))).await;
        assert_eq!(steps, [(Step::Write, Some(Cause::Credentials))]);
        let (steps, ..) = with(Some((Operation::List, Fault::Refused(Cause::NoBucket)))).await;
        assert_eq!(steps, [(Step::List, Some(Cause::NoBucket))]);
    }
}
