//! Segments in a simulated store, also with RSA keys. The suite `cluster-tiered` shares real ones with the plug-ins themselves.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use base64::Engine;
use config::Properties;
use futures_util::{StreamExt, TryStreamExt};
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk};
use remote_storage::{
    Cause, Fault, Index, Key, Meter, NewSegment, ObjectStore, Operation, ParcelId, ParcelKind,
    RemoteSegments, SettingError, SimulatedStore, StoreError, StoreSettings,
};
use rsa::PrivateKey;
use rsa::pkcs8::{EncodePrivateKey, EncodePublicKey};
use serde_json::{Value, json};
use tiering::{Cleaned, RemoteSegment, SegmentId};
use types::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition};

use crate::open_segments;

const AIVEN: &str = "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
    rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage
    rsm.config.storage.root=/tier
    rsm.config.key.prefix=p/
    rsm.config.chunk.size=300\n";
const FILES: &str =
    "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage
    rsm.config.dir=/tier\n";
const COMPRESSED: &str = "rsm.config.compression.enabled=true\n";
const ENCRYPTED: &str = "rsm.config.encryption.enabled=true
    rsm.config.encryption.key.pair.id=a
    rsm.config.encryption.key.pairs=a
    rsm.config.encryption.key.pairs.a.public.key.file=/keys/public
    rsm.config.encryption.key.pairs.a.private.key.file=/keys/private\n";
const STEM: &str = "p/topic1-lZ6vvmajTWKDBUTV6SQAtQ/42/00000000000000000007-adh9f8BMS4anaUnD8KWfWg";

fn segment() -> Arc<RemoteSegment> {
    let topic_id = "lZ6vvmajTWKDBUTV6SQAtQ".parse().expect("an id");
    let partition = TopicIdPartition { topic_id, partition: PartitionIndex(42) };
    Arc::new(RemoteSegment {
        cleaned: None,
        id: SegmentId {
            topic: "topic1".into(),
            partition,
            id: "adh9f8BMS4anaUnD8KWfWg".parse().expect("an id"),
        },
        start: Offset(7),
        end: Offset(20),
        bytes: batches().len() as u64,
        max_timestamp_ms: 1000,
        epochs: vec![(LeaderEpoch(0), Offset(7)), (LeaderEpoch(2), Offset(9))],
        has_no_aborts: true,
        broker: NodeId(2),
        started_ms: 2000,
    })
}

fn batches() -> Vec<u8> {
    (0..1000_u32).map(|number| (number * number / 7) as u8).collect()
}

fn indexes() -> BTreeMap<Index, Vec<u8>> {
    [(Index::Offsets, &b""[..]), (Index::Times, b"ti"), (Index::Producers, b"pro"), (Index::Epochs, b"epoc")]
        .map(|(index, content)| (index, content.to_vec()))
        .into()
}

/// A disk with a new pair of keys, as short as they can be, in files as an editor on Windows saves them.
fn with_keys() -> Disk {
    let disk = Disk::Simulated(SimulatedDisk::default());
    disk.create_directory(Path::new("/keys")).expect("made");
    let key = PrivateKey::new(&mut rsa::rand_core::UnwrapErr(getrandom::SysRng), 1344).expect("a key");
    let (public, private) =
        (key.to_public_key().to_public_key_der().expect("DER"), key.to_pkcs8_der().expect("DER"));
    for (name, der) in [("PUBLIC", public.as_bytes()), ("PRIVATE", private.as_bytes())] {
        let text = base64::engine::general_purpose::STANDARD.encode(der);
        let pem = format!("\u{feff}-----BEGIN {name} KEY-----\r\n{text}\r\n-----END {name} KEY-----\r\n");
        disk.write_atomically(&Path::new("/keys").join(name.to_lowercase()), pem.as_bytes())
            .expect("written");
    }
    disk
}

/// Objects are written in parts of 256 bytes.
fn segments(settings: &str, store: &SimulatedStore, disk: &Disk) -> Result<RemoteSegments, SettingError> {
    let mut settings =
        StoreSettings::read(&Properties::parse(settings.as_bytes()).expect("lines"), &|_| None)?;
    settings.part_bytes = 256;
    open_segments(&settings, Arc::new(store.clone()), disk, Blocking::Inline)
}

async fn copy(segments: &RemoteSegments) -> Result<Option<bytes::Bytes>, StoreError> {
    let new = NewSegment {
        batches: Box::new(std::io::Cursor::new(batches())),
        is_compressed: false,
        indexes: indexes(),
    };
    segments.copy(&segment(), new, &Meter::default(), |_| async { Ok(()) }).await
}

async fn keys(store: &SimulatedStore) -> Vec<String> {
    store.list("", None).await.expect("listed").objects.iter().map(|object| object.key.to_string()).collect()
}

fn plain() -> (SimulatedStore, Disk) {
    (SimulatedStore::new(Clock::simulated(0)), Disk::Simulated(SimulatedDisk::default()))
}

#[tokio::test]
async fn every_format_gives_back_every_range_and_index_and_leaves_nothing() {
    let (disk, meter) = (with_keys(), Meter::default());
    for settings in
        [&[FILES][..], &[AIVEN], &[AIVEN, COMPRESSED], &[AIVEN, ENCRYPTED], &[AIVEN, COMPRESSED, ENCRYPTED]]
    {
        let (store, _) = plain();
        let segments = segments(&settings.concat(), &store, &disk).expect("valid");
        copy(&segments).await.expect("copied");
        let open = segments.open(&segment(), &meter).await.expect("opened");
        for Range { start, end } in [0..1, 0..300, 299..301, 600..900, 950..5000, 1000..1001] {
            let pieces = segments.read(&open, start..end, &meter).try_collect::<Vec<_>>().await;
            let read = pieces.expect("read").concat();
            assert_eq!(start + read.len() as u64, open.read_end(end), "{settings:?}");
            assert!(
                read.len() as u64 >= end.min(1000) - start && batches()[start as usize..].starts_with(&read),
                "{settings:?}"
            );
        }
        for (index, content) in indexes().into_iter().chain([(Index::Transactions, Vec::new())]) {
            assert_eq!(segments.index(&open, index, &meter).await.expect("read"), content, "{settings:?}");
        }
        let listed = segments.list(&segment().id, &meter).await.expect("listed");
        assert!(listed.len() == 1 && listed[&segment().id.id].is_complete, "{listed:?}");
        segments.delete(&[segment()]).await.expect("deleted");
        assert_eq!(keys(&store).await, [""; 0]);
    }
    let (store, _) = plain();
    copy(&segments(&[AIVEN, ENCRYPTED].concat(), &store, &disk).expect("valid")).await.expect("copied");
    let refused =
        segments(AIVEN, &store, &disk).expect("valid").open(&segment(), &meter).await.expect_err("no key");
    assert!(refused.detail.contains("encryption.key.pairs"), "{refused}");
    disk.write_atomically(Path::new("/keys/public"), b"no key").expect("written");
    assert_eq!(
        segments(&[AIVEN, ENCRYPTED].concat(), &store, &disk).expect_err("no pair").key,
        "/keys/public"
    );
}

#[tokio::test]
async fn keys_manifest_and_custom_metadata_are_those_of_aivens_plug_in() {
    let (store, disk) = plain();
    let settings = [AIVEN, "rsm.config.custom.metadata.fields.include=OBJECT_PREFIX"].concat();
    let custom = copy(&segments(&settings, &store, &disk).expect("valid")).await.expect("copied");
    assert_eq!(custom.as_deref(), Some(&b"\x01\x01\x03\x03p/"[..]));
    assert_eq!(
        keys(&store).await,
        ["indexes", "log", "rsm-manifest"].map(|suffix| format!("{STEM}.{suffix}"))
    );
    let manifest =
        store.get(&Key::new(format!("{STEM}.rsm-manifest")).expect("a key"), None).await.expect("there");
    let place = |position, size| json!({"position": position, "size": size});
    let partition =
        json!({"topicId": "lZ6vvmajTWKDBUTV6SQAtQ", "topicPartition": {"topic": "topic1", "partition": 42}});
    let expected = json!({
        "version": "1",
        "chunkIndex": {"type": "fixed", "originalChunkSize": 300, "originalFileSize": 1000,
            "transformedChunkSize": 300, "finalTransformedChunkSize": 100},
        "segmentIndexes": {"offset": place(0, 0), "timestamp": place(0, 2), "producerSnapshot": place(2, 3),
            "leaderEpoch": place(5, 4), "transaction": null},
        "compression": false,
        "remoteLogSegmentMetadata": {
            "remoteLogSegmentId": {"topicIdPartition": partition, "id": "adh9f8BMS4anaUnD8KWfWg"},
            "startOffset": 7, "endOffset": 19, "maxTimestampMs": 1000, "brokerId": 2, "eventTimestampMs": 2000,
            "segmentLeaderEpochs": {"0": 7, "2": 9}},
    });
    assert_eq!(serde_json::from_slice::<Value>(&manifest).expect("JSON"), expected);
}

#[tokio::test]
async fn a_failed_copy_has_no_manifest_and_wrong_bits_never_panic() {
    let (store, disk) = plain();
    let (segments, meter) =
        (segments(&[AIVEN, COMPRESSED].concat(), &store, &disk).expect("valid"), Meter::default());
    store.set_fault(Operation::Part, Some(Fault::Unanswered));
    assert_eq!(
        (copy(&segments).await.expect_err("lost").cause, keys(&store).await),
        (Cause::Away, Vec::new())
    );
    store.set_fault(Operation::Part, None);
    copy(&segments).await.expect("copied");
    store.set_fault(Operation::Get, Some(Fault::FlippedBit));
    let mut refused = 0;
    for _ in 0..500 {
        match segments.open(&segment(), &meter).await {
            Ok(open) => _ = segments.read(&open, 0..1000, &meter).count().await,
            Err(error) => refused += usize::from(error.cause == Cause::Damaged),
        }
    }
    assert!(refused > 200, "{refused}");
}

#[tokio::test]
async fn a_name_in_the_ledger_cannot_lead_to_other_objects() {
    let (store, disk) = plain();
    let mut other = RemoteSegment::clone(&segment());
    other.id.topic = "elsewhere/topic1".into();
    assert!(segments(AIVEN, &store, &disk).expect("valid").delete(&[Arc::new(other)]).await.is_err());
}

#[tokio::test]
async fn a_segment_is_found_without_a_ledger_and_is_copied_with_its_rank() {
    let (disk, meter) = (with_keys(), Meter::default());
    let cleaned = Some(Cleaned { leader_epoch: LeaderEpoch(3), number: 4, first_dirty: Offset(15) });
    let id = SegmentId { topic: "a-copy".into(), ..segment().id.clone() };
    let new = Arc::new(RemoteSegment { id, cleaned, ..RemoteSegment::clone(&segment()) });
    for settings in [&[AIVEN][..], &[AIVEN, ENCRYPTED], &[AIVEN, COMPRESSED, ENCRYPTED]] {
        let [source, target] =
            [(); 2].map(|()| segments(&settings.concat(), &plain().0, &disk).expect("valid"));
        copy(&source).await.expect("copied");
        target.copy_from(&source, &segment(), &new).await.expect("copied");
        let found = target.stored_segments("").await.expect("listed");
        assert_eq!((found.len(), &target.describe(&found[0]).await.expect("read")), (1, &*new));
        let open = target.open(&new, &meter).await.expect("opened");
        assert_eq!(
            target.read(&open, 0..1000, &meter).try_collect::<Vec<_>>().await.expect("read").concat(),
            batches()
        );
    }
}

#[tokio::test]
async fn a_parcel_with_a_flipped_bit_or_another_name_is_damaged() {
    damage_parcels(ParcelKind::Tail).await;
    damage_parcels(ParcelKind::Pack).await;
}

async fn damage_parcels(kind: ParcelKind) {
    let (store, disk) = plain();
    let segments = segments(AIVEN, &store, &disk).expect("valid");
    let [a, b] = ["a", "b"].map(|name| ParcelId { kind, source: segment().id.id, name: name.into() });
    let key = |id| Key::new(format!("p/{id}")).expect("a key");
    let read = async |id| {
        let (first, place) =
            segments.open_parcel(id, Some(store.get(&key(id), None).await?.len() as u64)).await?;
        Ok::<_, StoreError>(vec![first, segments.parcel_part(&place.next(3)).await?])
    };
    for first in [vec![7; 100_000], vec![7; 2]] {
        let parts = vec![first.into(), "abc".into()];
        segments.put_parcel(a.clone(), parts.clone()).await.expect("written");
        assert_eq!(read(&a).await, Ok(parts));
    }
    let content = store.get(&key(&a), None).await.expect("read");
    store.put(&key(&b), content.clone()).await.expect("written");
    assert_eq!(read(&b).await.map_err(|error| error.cause), Err(Cause::Damaged));
    for bit in 0..8 * content.len() {
        let mut wrong = content.to_vec();
        wrong[bit / 8] ^= 1 << (bit % 8);
        store.put(&key(&a), wrong.into()).await.expect("written");
        assert_eq!(read(&a).await.map_err(|error| error.cause), Err(Cause::Damaged), "bit {bit}");
    }
}

#[tokio::test]
async fn a_pack_is_read_whole_or_in_parts_and_has_its_exact_size() {
    let (store, disk) = (plain().0, with_keys());
    let id = ParcelId { kind: ParcelKind::Pack, source: segment().id.id, name: "t/id/1".into() };
    let key = Key::new(format!("p/milena/archive/{}/t/id/1", id.source)).expect("a key");
    let lengths = |first: &bytes::Bytes| Some(first.iter().map(|length| u32::from(*length)).collect());
    for settings in [&[AIVEN][..], &[AIVEN, ENCRYPTED]] {
        let segments = segments(&settings.concat(), &store, &disk).expect("valid");
        // The next pack gets the memory of this one.
        segments.put_parcel(id.clone(), vec![vec![7; 1 << 20].into()]).await.expect("written");
        let parts = vec![vec![0, 3].into(), "".into(), "abc".into()];
        segments.put_parcel(id.clone(), parts.clone()).await.expect("written");
        assert_eq!(segments.read_parcel(&id, lengths).await, Ok(parts));
        let last = segments.open_parcel(&id, None).await.expect("opened").1.next(0).next(3);
        assert_eq!(segments.parcel_part(&last).await, Ok("abc".into()));
        let content = store.get(&key, None).await.expect("read");
        assert_eq!((last.id(), last.end()), (&id, content.len() as u64));
        for length in [0, 10, content.len() - 1, content.len() + 1] {
            store
                .put(&key, content.iter().copied().chain([0]).take(length).collect())
                .await
                .expect("written");
            assert_eq!(segments.read_parcel(&id, lengths).await.map_err(|it| it.cause), Err(Cause::Damaged));
        }
    }
}
