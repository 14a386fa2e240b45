use metadata::{ConfigResource, LINKING_FEATURE, MetadataImage};
use protocol::link_codes::{LinkState, LinkStep};
use protocol::private_messages::link_change::{ChangedPartition, ChangedSetting, ChangedTopic, LinkChange};
use types::Uuid;

use crate::configs::ResourceSettings;
use crate::fixture::{Cluster, no_quota};
use crate::topics::create_partitions::PartitionsToAdd;
use crate::update_features::{FeatureUpdate, UpgradeType};

const LINK: Uuid = Uuid::from_halves(7, 7);

fn sets_level(cluster: &mut Cluster, level: i16, upgrade_type: UpgradeType) -> bool {
    let update = FeatureUpdate { name: LINKING_FEATURE.to_owned(), level, upgrade_type: Some(upgrade_type) };
    cluster
        .controller
        .decide_update_features(&[update], 0, false)
        .map(|it| cluster.append(&it.records))
        .is_ok()
}

/// A step for the topic `t`, with this number for each partition.
fn takes(cluster: &mut Cluster, step: LinkStep, epochs: &[i32]) -> bool {
    let partitions =
        epochs.iter().map(|epoch| ChangedPartition { epoch: *epoch, copied_end: 5, ..Default::default() });
    let id = cluster.controller.image().topics.id_of("t").unwrap_or_default();
    let change = LinkChange {
        step: step.code(),
        link_id: LINK,
        name: "old".to_owned(),
        settings: vec![ChangedSetting {
            name: "retention.ms".into(),
            value: "9".into(),
            ..Default::default()
        }],
        topics: vec![ChangedTopic {
            name: "t".into(),
            id,
            partitions: partitions.collect(),
            ..Default::default()
        }],
        ..Default::default()
    };
    let decided = cluster.controller.decide_link(&change, &mut cluster.random());
    decided.map(|it| cluster.append(&it.records)).is_ok()
}

fn linked() -> Cluster {
    let mut cluster = Cluster::of(1);
    assert!(!takes(&mut cluster, LinkStep::Put, &[]), "the feature is off");
    assert!(sets_level(&mut cluster, 1, UpgradeType::Upgrade) && takes(&mut cluster, LinkStep::Put, &[]));
    cluster
}

fn seen(cluster: &Cluster) -> (Option<LinkState>, Vec<i32>) {
    let image = cluster.controller.image();
    let topic = image.topics.by_name("t").unwrap();
    (image.links.state_of(topic.id), topic.partitions.values().map(|it| it.leader_epoch.0).collect())
}

fn grows(cluster: &mut Cluster, count: i32) -> bool {
    let wanted = [PartitionsToAdd { topic: "t".into(), count, assignments: None }];
    let decided =
        cluster.controller.decide_create_partitions(&wanted, false, &mut no_quota, &mut cluster.random());
    cluster.append(&decided.records);
    decided.response[0].1.is_ok()
}

#[test]
fn producer_ids_jump_when_a_link_is_created_and_when_it_stops() {
    let cluster = &mut linked();
    let ids = |cluster: &Cluster| cluster.controller.image().producer_ids;
    assert!(ids(cluster).is_before_jump(types::ProducerId(0)));
    let before = ids(cluster);
    assert!(takes(cluster, LinkStep::Put, &[]) && takes(cluster, LinkStep::Mirror, &[0]));
    assert_eq!(ids(cluster), before);
    assert!(takes(cluster, LinkStep::Stop, &[]));
    assert!(ids(cluster).is_before_jump(before.next().unwrap()));
    let after = ids(cluster);
    assert!(takes(cluster, LinkStep::Stop, &[]));
    assert_eq!(ids(cluster), after, "a retry changes nothing");
}

#[test]
fn epochs_stay_above_those_of_the_source() {
    let cluster = &mut linked();
    assert!(takes(cluster, LinkStep::Mirror, &[0, 500]) && takes(cluster, LinkStep::Raise, &[6, 507]));
    assert_eq!(seen(cluster).1, [10, 517]);
    assert!(takes(cluster, LinkStep::Mirror, &[0, 0, 1_000_000]));
    assert_eq!(seen(cluster).1, [10, 517, 1_000_010]);
}

#[test]
fn a_mirror_opens_only_in_the_epochs_in_which_it_was_ready_and_is_copied_again_only_on_request() {
    let cluster = &mut linked();
    assert!(takes(cluster, LinkStep::Mirror, &[0, 5]) && !takes(cluster, LinkStep::Delete, &[]));
    assert!(
        takes(cluster, LinkStep::Stop, &[])
            && takes(cluster, LinkStep::Stop, &[])
            && takes(cluster, LinkStep::Open, &[16, 15])
    );
    assert_eq!(seen(cluster), (Some(LinkState::Stopping), vec![16, 16]));
    assert!(
        takes(cluster, LinkStep::Open, &[16, 16]) && takes(cluster, LinkStep::Fail, &[]) && grows(cluster, 3)
    );
    assert_eq!(seen(cluster), (Some(LinkState::Stopped), vec![17, 17, 17]));

    let image = cluster.controller.image();
    let mut replayed = MetadataImage::default();
    image.snapshot_records().for_each(|record| replayed.replay(&record).unwrap());
    assert_eq!(replayed.links, image.links);

    let topic_id = image.topics.id_of("t").unwrap();
    cluster.append(&[protocol::records::remove_topic_record::RemoveTopicRecord {
        topic_id,
        ..Default::default()
    }
    .into()]);
    assert!(takes(cluster, LinkStep::Mirror, &[0]));
    assert!(
        cluster.controller.image().topics.is_empty()
            && cluster.controller.image().links.mirrors().count() == 0
    );
    assert!(takes(cluster, LinkStep::Resume, &[]) && takes(cluster, LinkStep::Mirror, &[0]));
    assert_eq!(
        seen(cluster).0,
        Some(LinkState::Mirroring),
        "a resumption that names the topic copies it again"
    );
}

#[test]
fn an_existing_topic_becomes_a_mirror_only_by_a_cut() {
    let cluster = &mut linked();
    cluster.create("t", 1, 1);
    assert!(!takes(cluster, LinkStep::Mirror, &[0]) && !takes(cluster, LinkStep::Cut, &[0, 0]));
    assert!(
        takes(cluster, LinkStep::Cut, &[12])
            && takes(cluster, LinkStep::Follow, &[0])
            && takes(cluster, LinkStep::Stop, &[])
    );
    assert_eq!(seen(cluster), (Some(LinkState::Cutting), vec![22]));
    assert!(takes(cluster, LinkStep::Follow, &[1]) && takes(cluster, LinkStep::Cut, &[12]));
    assert_eq!(seen(cluster), (Some(LinkState::Mirroring), vec![23]));
    let mirror = cluster.controller.image().links.mirrors().next().unwrap();
    assert_eq!((&mirror.cut_ends[..], mirror.epoch_after_cut), (&[5][..], 23));
}

#[test]
fn clients_change_only_what_a_mirror_does_not_get_from_its_source() {
    let cluster = &mut linked();
    assert!(takes(cluster, LinkStep::Mirror, &[0]) && !grows(cluster, 2));
    for (retention, other, is_taken) in
        [("9", "min.insync.replicas", true), ("8", "min.insync.replicas", false), ("9", "segment.ms", false)]
    {
        let settings =
            vec![("retention.ms".into(), Some(retention.into())), (other.into(), Some("1".into()))];
        let asked = [ResourceSettings { resource: ConfigResource::topic("t"), settings }];
        assert_eq!(
            cluster.controller.decide_alter_configs(&asked, false).unwrap().response[0].1.is_ok(),
            is_taken
        );
    }
}

#[test]
fn the_feature_stays_until_the_producers_of_the_source_have_expired() {
    let cluster = &mut linked();
    for (step, epochs) in [(LinkStep::Mirror, 0), (LinkStep::Stop, 0), (LinkStep::Open, 11)] {
        assert!(takes(cluster, step, &[epochs]));
    }
    assert!(!sets_level(cluster, 0, UpgradeType::UnsafeDowngrade) && takes(cluster, LinkStep::Delete, &[]));
    let lowered = [FeatureUpdate {
        name: LINKING_FEATURE.to_owned(),
        level: 0,
        upgrade_type: Some(UpgradeType::SafeDowngrade),
    }];
    let is_allowed = |now_ms| cluster.controller.check_copied_producers(&lowered, now_ms).is_ok();
    assert!(!is_allowed(86_399_999) && is_allowed(86_400_000));
    assert!(sets_level(cluster, 0, UpgradeType::SafeDowngrade));
    assert_eq!(seen(cluster).0, None);
}
