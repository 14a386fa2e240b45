//! What a restore finds in a store that lists its keys backwards, one on each page, and has an archive class.

use std::ops::Range;

use async_trait::async_trait;
use config::Properties;
use io::{Clock, Entropy};
use record::checksum::crc32c;
use record::{BatchBuilder, BatchOptions, ObjectId};
use types::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition};

use super::names::{INDEXES, LOG};
use super::*;
use crate::{Page, SimulatedStore, Upload};

const SETTINGS: &str =
    "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
    rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage
    rsm.config.storage.root=/tier
    rsm.config.chunk.size=3000000";
const ID: Uuid = Uuid::from_halves(7, 7);

/// It lists all objects as frozen, and the length of each key as its time.
struct Awkward {
    objects: SimulatedStore,
    /// The other objects are thawed.
    frozen: Mutex<Option<Key>>,
}

#[async_trait]
impl ObjectStore for Awkward {
    async fn put(&self, key: &Key, content: Bytes) -> Result<(), StoreError> {
        self.objects.put(key, content).await
    }

    async fn upload(&self, key: &Key) -> Result<Box<dyn Upload>, StoreError> {
        self.objects.upload(key).await
    }

    async fn get(&self, key: &Key, range: Option<Range<u64>>) -> Result<Bytes, StoreError> {
        if self.frozen.lock().as_ref() == Some(key) {
            return Err(damaged(key, "frozen"));
        }
        self.objects.get(key, range).await
    }

    async fn delete(&self, keys: &[Key]) -> Result<(), StoreError> {
        self.objects.delete(keys).await
    }

    async fn abort_uploads(&self, key: &Key) -> Result<(), StoreError> {
        self.objects.abort_uploads(key).await
    }

    async fn list(&self, prefix: &str, after: Option<String>) -> Result<Page, StoreError> {
        let mut all = self.objects.list(prefix, None).await?.objects.into_iter();
        let Some(mut last) = all.rfind(|it| after.as_deref().is_none_or(|after| it.key.as_str() < after))
        else {
            return Ok(Page::default());
        };
        (last.is_frozen, last.modified_ms) = (true, last.key.as_str().len() as i64);
        Ok(Page { next: Some(last.key.to_string()), objects: vec![last] })
    }
}

#[derive(Debug)]
struct NoKeys;

impl Keyring for NoKeys {
    fn is_empty(&self) -> bool {
        true
    }

    fn encrypt(&self, _: &[u8]) -> Result<String, String> {
        Err("there is no key".into())
    }

    fn decrypt(&self, _: &str) -> Result<Vec<u8>, String> {
        Err("there is no key".into())
    }
}

fn open(compresses: bool) -> (RemoteSegments, Arc<Awkward>) {
    let lines = format!("{SETTINGS}\nrsm.config.compression.enabled={compresses}");
    let settings = StoreSettings::read(&Properties::parse(lines.as_bytes()).unwrap(), &|_| None).unwrap();
    let store =
        Arc::new(Awkward { objects: SimulatedStore::new(Clock::simulated(0)), frozen: Mutex::default() });
    (RemoteSegments::new(&settings, store.clone(), Arc::new(NoKeys), Blocking::Inline), store)
}

pub(super) fn batch(offset: i64, value_bytes: usize) -> Vec<u8> {
    let mut builder =
        BatchBuilder::new(BatchOptions { base_offset: Offset(offset), ..Default::default() }).unwrap();
    builder.append(0, None, Some(&vec![7; value_bytes]), &[]).unwrap();
    builder.build().unwrap().unwrap().into()
}

/// Writes a segment of ten offsets.
async fn write(
    segments: &RemoteSegments,
    partition: i32,
    start: i64,
    batches: Vec<u8>,
) -> Arc<RemoteSegment> {
    let partition = TopicIdPartition { topic_id: ID, partition: PartitionIndex(partition) };
    let segment = RemoteSegment {
        id: SegmentId { topic: "t".into(), partition, id: Uuid::from_halves(1, start.cast_unsigned()) },
        start: Offset(start),
        end: Offset(start + 10),
        bytes: batches.len() as u64,
        max_timestamp_ms: 0,
        epochs: vec![(LeaderEpoch(0), Offset(start))],
        has_no_aborts: true,
        broker: NodeId(1),
        started_ms: 0,
        cleaned: None,
    };
    let no_producers = [&[0, 1][..], &crc32c(&[0; 4]).to_be_bytes(), &[0; 4]].concat();
    let indexes = [(Index::Producers, no_producers), (Index::Epochs, Vec::new())].into();
    let new = NewSegment { batches: Box::new(std::io::Cursor::new(batches)), is_compressed: false, indexes };
    segments.copy(&segment, new, &Meter::default(), |_| async { Ok(()) }).await.unwrap();
    Arc::new(segment)
}

#[tokio::test]
async fn segments_and_parcels_are_sorted() {
    let (segments, mut expected) = (open(false).0, Vec::new());
    for (partition, start) in [(2, 0), (2, 10), (10, 0)] {
        let segment = write(&segments, partition, start, batch(start, 1)).await;
        let manifest_ms = segments.key(&segment, names::MANIFEST).unwrap().as_str().len() as i64;
        expected.push((segment.id.clone(), manifest_ms));
    }
    let stored = segments.stored_segments("").await.unwrap();
    assert_eq!(Vec::from_iter(stored.into_iter().map(|it| (it.id, it.modified_ms))), expected);

    let kind = ParcelKind::Pack;
    let ids = ["a/1", "a/2", "ab/1"].map(|name| ParcelId { kind, source: ID, name: name.into() });
    for id in &ids {
        segments.put_parcel(id.clone(), vec![Bytes::new()]).await.unwrap();
    }
    let ids_of = |listed: Vec<ListedParcel>| Vec::from_iter(listed.into_iter().map(|it| it.id));
    assert_eq!(ids_of(segments.list_parcels_under(kind, ID, "a/").await.unwrap()), ids[..2]);
    segments.delete_parcels(&ids[..2]).await.unwrap();
    assert_eq!(ids_of(segments.list_parcels(kind, None).await.unwrap()), ids[2..]);
}

#[tokio::test]
async fn old_shared_objects_and_those_of_a_check_are_found_on_later_pages() {
    let (segments, store) = open(false);
    let shared = segments.shared_objects("cluster", ID);
    let [old, new] = [1, 2].map(|generation| ObjectId {
        generation,
        written_s: 0,
        writer: NodeId(1),
        series: 0,
        number: 0,
    });
    for id in [old, new] {
        shared.put(id, Bytes::new()).await.unwrap();
    }
    let (mut listed, mut after) = shared.list(None).await.unwrap();
    while after.is_some() {
        let (more, next) = shared.list(after).await.unwrap();
        listed.extend(more);
        after = next;
    }
    assert!(listed.contains(&(1, old.to_string())) && listed.contains(&(2, new.to_string())));
    shared.delete(&[old.to_string()]).await.unwrap();
    assert!(shared.get(old, None).await.is_err() && shared.get(new, None).await.is_ok());

    let settings = StoreSettings { part_bytes: 4096, ..segments.settings };
    let findings =
        crate::check::check(&*store, &settings, &Clock::simulated(0), &Entropy::from_seed(1)).await;
    assert!(findings.steps.iter().all(|(_, outcome)| outcome.is_ok()), "{findings:?}");
}

#[tokio::test]
async fn a_segment_with_a_frozen_object_or_one_of_another_size_is_damaged() {
    for suffix in [LOG, INDEXES] {
        let (segments, store) = open(false);
        let key = segments.key(&*write(&segments, 0, 0, batch(0, 1)).await, suffix).unwrap();
        let failure = async || segments.describe(&segments.stored_segments("").await.unwrap()[0]).await.err();
        assert_eq!(failure().await, None);
        *store.frozen.lock() = Some(key.clone());
        assert_eq!(failure().await, Some(damaged(&key, "frozen")));
        for bytes in [0, 1000] {
            store.put(&key, vec![0; bytes].into()).await.unwrap();
            let StoreError { cause, detail } = failure().await.unwrap();
            assert!(
                cause == Cause::Damaged && detail.starts_with(&format!("{key}: it has {bytes} ")),
                "{detail}"
            );
        }
    }
}

#[tokio::test]
async fn a_segment_of_several_windows_is_verified_to_the_last_byte_of_each_object() {
    for (compresses, suffix) in [(false, LOG), (true, INDEXES)] {
        let (segments, store) = open(compresses);
        let segment = write(&segments, 0, 0, [batch(0, 9 << 20), batch(9, 1)].concat()).await;
        assert_eq!(segments.verify(&segment).await, Ok(()));
        let key = segments.key(&segment, suffix).unwrap();
        let mut content = Vec::from(store.get(&key, None).await.unwrap());
        *content.last_mut().unwrap() ^= 1;
        store.put(&key, content.into()).await.unwrap();
        assert_eq!(segments.verify(&segment).await.map_err(|it| it.cause), Err(Cause::Damaged));
    }
}
