//! The rules of backup and restore.

use std::ops::Range;
use std::sync::Arc;

use config::TopicOverrides;
use metadata::{MetadataImage, MetadataRecord};
use protocol::private_messages::catalog::{Catalog, CatalogPartition, CatalogSetting, CatalogTopic};
use protocol::private_messages::chain::Chain;
use protocol::private_messages::tail_index::{TailEpoch, TailPiece};
use protocol::records::access_control_entry_record::AccessControlEntryRecord;
use protocol::records::config_record::ConfigRecord;
use protocol::records::feature_level_record::FeatureLevelRecord;
use protocol::records::topic_record::TopicRecord;
use protocol::records::user_scram_credential_record::UserScramCredentialRecord;
use replication::LeaderEpochs;
use tiering::{Cleaned, RemoteSegment, SegmentId};
use types::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, Uuid};

use crate::*;

type Epochs<'a> = &'a [(i32, i64)];

fn id(number: u64) -> Uuid {
    Uuid::from_halves(number, number)
}

fn typed(epochs: Epochs<'_>) -> Vec<(LeaderEpoch, Offset)> {
    epochs.iter().map(|(epoch, start)| (LeaderEpoch(*epoch), Offset(*start))).collect()
}

fn segment(number: u64, epochs: Epochs<'_>, end: i64) -> RemoteSegment {
    let partition = TopicIdPartition { topic_id: id(99), partition: PartitionIndex(0) };
    RemoteSegment {
        id: SegmentId { topic: "t".into(), partition, id: id(number) },
        start: Offset(epochs[0].1),
        end: Offset(end),
        bytes: number,
        max_timestamp_ms: 0,
        epochs: typed(epochs),
        has_no_aborts: true,
        broker: NodeId(1),
        started_ms: 0,
        cleaned: None,
    }
}

fn history(segments: &[RemoteSegment], epochs: Epochs<'_>, log_start: i64, at_gap: AtGap) -> History {
    let segments: Vec<_> = segments.iter().cloned().map(Arc::new).collect();
    History::of(&segments, LeaderEpochs::from_entries(typed(epochs)), Offset(log_start), at_gap)
}

/// Its offsets, and the numbers of its segments.
fn outline(history: &History) -> (Range<i64>, Vec<u64>) {
    (history.offsets.start.0..history.offsets.end.0, history.segments.iter().map(|it| it.bytes).collect())
}

fn piece(offsets: Range<i64>, epochs: Epochs<'_>) -> TailPiece {
    TailPiece {
        start_offset: offsets.start,
        end_offset: offsets.end,
        leader_epoch: epochs[epochs.len() - 1].0,
        epochs: epochs
            .iter()
            .map(|&(epoch, offset)| TailEpoch { epoch, offset, ..Default::default() })
            .collect(),
        ..Default::default()
    }
}

fn settings(text: &str) -> TopicOverrides {
    text.split(' ')
        .filter_map(|it| it.split_once('='))
        .map(|(key, value)| (key.into(), value.into()))
        .collect()
}

#[test]
fn the_log_of_the_highest_epoch_wins_although_it_is_shorter() {
    let segments = [segment(1, &[(0, 0)], 10), segment(2, &[(0, 10)], 30), segment(3, &[(1, 15)], 20)];
    assert_eq!(outline(&history(&segments, &[(0, 0), (1, 15)], 0, AtGap::KeepNewer)), (0..20, vec![1, 2, 3]));
}

#[test]
fn a_cleaned_segment_takes_the_place_of_its_sources() {
    let cleaned = Some(Cleaned { leader_epoch: LeaderEpoch(0), number: 0, first_dirty: Offset(20) });
    let segments = [segment(1, &[(0, 0)], 25), RemoteSegment { cleaned, ..segment(2, &[(0, 0)], 20) }];
    assert_eq!(outline(&history(&segments, &[(0, 0)], 0, AtGap::KeepNewer)), (0..25, vec![2, 1]));
}

#[test]
fn one_side_of_the_gaps_is_kept_and_deleted_records_stay_deleted() {
    let segments = [segment(1, &[(0, 0)], 10), segment(2, &[(0, 20)], 30), segment(3, &[(1, 40)], 50)];
    let restored = |log_start, at_gap| history(&segments, &[(0, 0), (1, 40)], log_start, at_gap);
    let older = restored(5, AtGap::KeepOlder);
    assert_eq!((outline(&older), older.epochs.latest()), ((5..10, vec![1]), Some(LeaderEpoch(0))));
    assert_eq!(older.gaps, [Offset(10)..Offset(20), Offset(30)..Offset(40)]);
    assert_eq!(outline(&restored(5, AtGap::KeepNewer)), (40..50, vec![3]));
    assert_eq!(restored(30, AtGap::KeepOlder).gaps, []);
    assert_eq!(outline(&restored(60, AtGap::KeepNewer)), (60..60, vec![]));
}

#[test]
fn a_log_does_not_end_within_a_diverged_segment() {
    let segments = [segment(1, &[(0, 0)], 10), segment(2, &[(0, 10)], 30), segment(3, &[(1, 40)], 50)];
    assert_eq!(outline(&history(&segments, &[(0, 0), (1, 15)], 0, AtGap::KeepOlder)), (0..10, vec![1]));
}

#[test]
fn a_tail_follows_the_latest_leader_and_ends_at_a_hole() {
    let tier = history(&[segment(1, &[(0, 0)], 10)], &[(0, 0)], 0, AtGap::KeepNewer);
    let old = [
        piece(12..30, &[(0, 11)]),
        piece(5..12, &[(0, 4)]),
        piece(0..5, &[(0, 0)]),
        piece(31..40, &[(0, 30)]),
    ];
    assert_eq!(tier.tail(&old.each_ref()), [1, 0]);
    // After an unclean election, the old leader's piece has other records from offset 14 on.
    let new = piece(10..16, &[(0, 9), (1, 14)]);
    assert_eq!(tier.tail(&[&old[0], &old[1], &new]), [2]);
    assert_eq!(History::default().tail(&old.each_ref()), [2, 1, 0]);
}

#[test]
fn an_empty_new_cluster_hides_no_catalog_and_equal_sources_need_a_choice() {
    let source = |number, is_tiered: bool, is_succeeded| {
        let settings = vec![CatalogSetting {
            name: "remote.storage.enable".into(),
            value: is_tiered.to_string(),
            ..Default::default()
        }];
        let topics = vec![CatalogTopic { name: "t".into(), settings, ..Default::default() }];
        Source {
            is_of_past: false,
            id: id(number),
            catalog: Catalog { topics, ..Default::default() },
            modified_ms: number as i64,
            is_succeeded,
        }
    };
    let chosen = |sources, topic| {
        choose_source(sources, Some(id(9)), topic)
            .map(|it| it.map(|it| it.modified_ms))
            .map_err(|all| all.len())
    };
    assert_eq!(
        chosen(vec![source(1, true, false), source(2, false, false), source(9, true, false)], None),
        Ok(Some(1))
    );
    assert_eq!(chosen(vec![source(1, true, true), source(2, true, false)], None), Ok(Some(2)));
    assert_eq!(chosen(vec![source(1, true, false), source(2, true, false)], None), Err(2));
    assert_eq!(chosen(vec![source(1, true, false), source(9, true, false)], Some("t")), Err(2));
    assert_eq!(chosen(vec![source(1, true, false)], Some("u")), Ok(None));
}

#[test]
fn retention_waits_for_the_operator_and_switches_do_not_go_on() {
    let source = settings(
        "remote.storage.enable=true retention.ms=5 milena.diskless.enable=false milena.recall.enable=true",
    );
    let restored = RestoredSettings::new(source, true, false);
    assert_eq!(restored.overrides, settings("remote.storage.enable=true retention.ms=-1 retention.bytes=-1"));
    assert_eq!(restored.retention_options, ["-c retention.ms=5", "--unset retention.bytes"]);
    assert!(restored.features.is_empty());

    let overrides = settings("remote.storage.enable=true cleanup.policy=compact");
    let expected = RestoredSettings {
        overrides: overrides.clone(),
        retention_options: vec![],
        features: &["milena.tiering"],
    };
    assert_eq!(RestoredSettings::new(overrides, true, false), expected);
    assert_eq!(
        RestoredSettings::new(settings("retention.ms=5"), false, false).overrides,
        settings("retention.ms=5")
    );
}

#[test]
fn a_copy_has_another_id_and_is_known_again() {
    let copy = id_of_copy(id(1), id(2));
    assert!(copy != id(1) && is_same_or_copy(id(1), copy) && !is_same_or_copy(id(2), copy));
    let of_version_8 = Uuid::from_halves(0x8000, 1);
    assert_eq!(id_of_copy(of_version_8, Uuid::from_halves(0x4fff, 2)), Uuid::from_halves(0x8fff, 1));
}

#[test]
fn secrets_need_encryption_and_a_single_topic_gets_only_its_own_acls() {
    let acl = |number, name: &str, pattern_type| {
        MetadataRecord::from(AccessControlEntryRecord {
            id: id(number),
            resource_type: 2,
            resource_name: name.into(),
            pattern_type,
            ..Default::default()
        })
    };
    let setting = |broker: &str, name: &str| {
        MetadataRecord::from(ConfigRecord {
            resource_type: 4,
            resource_name: broker.into(),
            name: name.into(),
            value: Some("1".into()),
            ..Default::default()
        })
    };
    let user = UserScramCredentialRecord { name: "ann".into(), mechanism: 1, ..Default::default() }.into();
    let mut image = MetadataImage::default();
    let version =
        FeatureLevelRecord { name: "metadata.version".into(), feature_level: 20, ..Default::default() };
    image.replay(&version.into()).unwrap();
    for record in [
        acl(1, "t", 3),
        acl(2, "t", 4),
        setting("", "log.retention.ms"),
        setting("", "ssl.key.password"),
        setting("1", "num.io.threads"),
        user,
    ] {
        image.replay(&record).unwrap();
    }
    let [plain, encrypted] = [false, true].map(|is_encrypted| catalog_of(&image, is_encrypted).unwrap());
    assert_eq!([&plain, &encrypted].map(|it| (it.records.len(), it.omitted_secrets)), [(3, 2), (5, 0)]);
    let read: Catalog = decode(encode(&encrypted).unwrap()).unwrap();
    assert_eq!(restored_records(&read, Some(("t", "u"))).unwrap(), [acl(1, "u", 3)]);
}

#[test]
fn the_credentials_of_a_user_are_in_one_request() {
    let records = [(1, "ann"), (1, "bob"), (2, "ann"), (2, "bob")].map(|(mechanism, name)| {
        MetadataRecord::from(UserScramCredentialRecord { name: name.into(), mechanism, ..Default::default() })
    });
    assert_eq!(in_requests(&records, 3), [[&records[0], &records[2]], [&records[1], &records[3]]]);
}

#[test]
fn a_default_that_could_delete_records_of_an_existing_topic_is_rejected() {
    let restored = ["log.retention.ms", "num.io.threads"].map(|name| {
        MetadataRecord::from(ConfigRecord {
            resource_type: 4,
            name: name.into(),
            value: Some("9".into()),
            ..Default::default()
        })
    });
    let mut image = MetadataImage::default();
    for (number, name, is_safe) in [(7, "__consumer_offsets", true), (8, "t", false)] {
        let topic = TopicRecord { name: name.into(), topic_id: id(number), ..Default::default() };
        image.replay(&topic.into()).unwrap();
        assert_eq!(check_records(&image, &restored, false).is_ok(), is_safe);
    }
    image.replay(&restored[0]).unwrap();
    assert_eq!(check_records(&image, &restored, false), Ok(()), "the operator has accepted it");
}

#[test]
fn a_live_cluster_gets_no_revoked_permission_back_and_acls_need_an_authorizer() {
    let (deny, allow) = (2, 3);
    let acl = |number, topic: &str, permission_type| {
        MetadataRecord::from(AccessControlEntryRecord {
            id: id(number),
            resource_type: 2,
            pattern_type: 3,
            resource_name: topic.into(),
            principal: format!("User:{number}"),
            operation: 3,
            permission_type,
            ..Default::default()
        })
    };
    let image_with = |acls: &[MetadataRecord]| {
        let mut image = MetadataImage::default();
        let version =
            FeatureLevelRecord { name: "metadata.version".into(), feature_level: 20, ..Default::default() };
        image.replay(&version.into()).unwrap();
        acls.iter().for_each(|it| image.replay(it).unwrap());
        image
    };
    let saved = [acl(1, "t", allow), acl(2, "t", deny), acl(3, "other", deny)];
    let (catalog, live) =
        (catalog_of(&image_with(&saved), false).unwrap(), image_with(&[acl(4, "t", allow)]));
    let MetadataRecord::AccessControlEntry(denial) = acl(5, "t", deny) else { unreachable!() };
    let of_group = AccessControlEntryRecord { principal: "Group:guests".into(), ..denial };
    assert!(check_records(&live, &[of_group.into()], true).is_err(), "no node reads groups");
    let names = [("t", "u")].into_iter().collect();
    assert_eq!(live_acls(&catalog, &live, &names).unwrap(), [acl(2, "u", deny), acl(4, "u", allow)]);
    assert_eq!(
        [true, false].map(|has_authorizer| check_records(&live, &saved, has_authorizer).is_ok()),
        [true, false]
    );
}

#[test]
fn the_source_had_the_offsets_from_its_latest_start_to_its_latest_end() {
    let known =
        |start_offset, end_offset| CatalogPartition { start_offset, end_offset, ..Default::default() };
    let tail = TailPiece { log_start: 3, end_offset: 12, ..Default::default() };
    assert_eq!(source_offsets(&known(-1, -1), &[], None, None), 0..0);
    assert_eq!(source_offsets(&known(4, 20), &[&tail], None, None), 4..20);
    assert_eq!(source_offsets(&known(2, 9), &[&tail], None, None), 3..12);
    assert_eq!(source_offsets(&known(2, 9), &[&tail], Some(Offset(5)), Some(Offset(15))), 5..15);
}

#[test]
fn the_dividing_epoch_ends_where_the_last_restore_has_ended() {
    let epochs = LeaderEpochs::from_entries(typed(&[(0, 0), (EPOCH_LEAP + 7, 4), (2 * EPOCH_LEAP + 8, 9)]));
    for leader_epoch in [EPOCH_LEAP, EPOCH_LEAP + 7, EPOCH_LEAP + 100] {
        let partitions = vec![CatalogPartition { leader_epoch, ..Default::default() }];
        let epoch = dividing_epoch(&CatalogTopic { partitions, ..Default::default() });
        assert_eq!(epochs.end_of(epoch, Offset(30)).map(|it| it.end_offset), Some(Offset(9)));
    }
}

#[test]
fn a_wrong_chain_breaks_an_invariant() {
    let chain = Chain { id: 5, replaces_from: 3, end_offset: 10, ..Default::default() };
    let new = |chain: &Chain, continues| invariants::of_new_chain(chain, Offset(10), continues);
    assert_eq!(new(&chain, true), None);
    assert_eq!(new(&chain, false), Some("a chain replaces only chains whose records the log has had"));
    for wrong in [Chain { end_offset: 11, ..chain.clone() }, Chain { complete_ms: 0, ..chain.clone() }] {
        assert_eq!(new(&wrong, true), Some("a new chain is incomplete and begins at the log start"));
    }
    let piece = TailPiece { chain_id: 6, end_offset: 9, ..Default::default() };
    assert_eq!(invariants::of_added_piece(&chain, &piece, &chain), None);
    assert_eq!(
        invariants::of_added_piece(&chain, &piece, &Chain { id: 6, end_offset: 9, ..Default::default() }),
        Some("a successor takes over only after it has caught up")
    );
}

#[test]
fn a_wrong_catalog_breaks_an_invariant() {
    let catalog = |live, deleted, has_archive| Catalog {
        topics: vec![CatalogTopic::default(); live],
        deleted: vec![Default::default(); deleted],
        has_archive,
        ..Default::default()
    };
    for (next, breach) in [
        (catalog(0, 1, true), None),
        (catalog(1, 1, true), Some("a topic that exists is never recorded as deleted")),
        (catalog(0, 0, true), Some("a topic leaves the catalog only as a recorded deletion")),
        (catalog(1, 0, false), Some("a catalog never forgets the archive")),
    ] {
        assert_eq!(invariants::of_catalog(&next, &catalog(1, 0, true)), breach);
    }
}

#[test]
fn a_restored_log_with_a_gap_breaks_an_invariant() {
    for (start, end, breach) in [
        (10, 20, None),
        (11, 20, Some("restored segments leave no gap")),
        (10, 19, Some("a restored log ends with a whole segment")),
    ] {
        let segments = [segment(1, &[(0, 0)], 10), segment(2, &[(0, start)], 20)].map(Arc::new);
        assert_eq!(invariants::of_segments(&segments, Offset(end)), breach);
    }
    for (start, breach) in [(20, None), (21, Some("each restored piece continues the log"))] {
        let pieces = [(5, 20), (start, 30)].map(|(start_offset, end_offset)| TailPiece {
            start_offset,
            end_offset,
            ..Default::default()
        });
        assert_eq!(invariants::of_tail(Offset(10), pieces.iter()), breach);
    }
}
