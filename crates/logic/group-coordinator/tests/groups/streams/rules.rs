//! Warm-ups, rack tags, lost answers, descriptions of topologies, limits, and `why`.

use std::collections::BTreeSet;
use std::sync::Arc;

use group_coordinator::GroupError;
use group_coordinator::streams::{Role, StreamsGroupSettings, TopicsNotCreated, UpdateTopologyDescription};
use testkit::coordinator::at;
use waits::Explanation;

use super::application::Application;
use super::thread::{STATE_RECORDS, Thread};

/// One thread with six tasks with state, and six without.
fn running(settings: StreamsGroupSettings) -> Application {
    let mut application = Application::new(6, settings);
    application.threads.push(Thread::new("a", "a"));
    application.rounds(4);
    application
}

/// A second thread has joined, which reports this lag.
fn warming_up(lag: Option<i64>) -> Application {
    let mut application =
        running(StreamsGroupSettings { warmup_replicas: 2, ..StreamsGroupSettings::DEFAULT });
    application.threads.push(Thread { lag, ..Thread::new("b", "b") });
    application.rounds(6);
    assert_eq!(counts(&application), [[9, 0, 0], [3, 0, 2]], "only tasks without state have moved");
    application
}

fn counts(application: &Application) -> Vec<[usize; 3]> {
    application.threads.iter().map(|it| Role::ALL.map(|role| it.tasks(role).count())).collect()
}

fn why(application: &Application) -> String {
    let shard = application.coordinator.runtime.shard().expect("it is loaded");
    let why = shard.why("g", at(application.coordinator.now_ms())).expect("it exists");
    why.waits.iter().map(|wait| Explanation::from(wait).to_string()).collect()
}

#[test]
fn a_task_stays_with_its_owner_until_its_copy_has_caught_up_also_under_another_coordinator() {
    let mut application = warming_up(Some(STATE_RECORDS));
    application.move_coordinator();
    application.rounds(60);
    assert_eq!(counts(&application), [[9, 0, 0], [3, 0, 2]]);
    assert!(why(&application).contains("task 1_3, member b, lag 1000000"), "{}", why(&application));
    application.threads[1].lag = Some(10_000);
    application.rounds(10);
    assert_eq!((counts(&application), why(&application)), (vec![[6, 0, 0]; 2], String::new()));
}

#[test]
fn a_member_that_reports_no_offsets_gets_its_tasks_in_the_end() {
    let mut application = warming_up(None);
    application.rounds(60);
    assert_eq!(counts(&application), [[6, 0, 0]; 2]);
}

#[test]
fn a_warm_up_ends_when_the_owner_dies_or_the_setting_is_taken_back() {
    let mut application = warming_up(Some(STATE_RECORDS));
    application.threads.remove(0);
    application.rounds(12);
    assert_eq!(counts(&application), [[12, 0, 0]]);
    let mut application = warming_up(Some(STATE_RECORDS));
    application.cluster.streams.warmup_replicas = 0;
    application.change_topic("other", None);
    application.rounds(4);
    assert_eq!(counts(&application), [[6, 0, 0]; 2]);
}

/// Kafka and earlier releases store the same settings with and without warm-ups.
#[test]
fn a_group_stored_without_the_key_for_warm_ups_gets_one_new_epoch_and_keeps_its_tasks() {
    let mut application = running(StreamsGroupSettings::DEFAULT);
    application.threads.push(Thread::new("b", "b"));
    application.rounds(8);
    let expected = Vec::from_iter(application.threads.iter().map(|it| (it.epoch + 1, it.running.clone())));
    application.cluster.streams.warmup_replicas = 2;
    application.change_topic("other", None);
    application.move_coordinator();
    application.rounds(20);
    assert_eq!(Vec::from_iter(application.threads.iter().map(|it| (it.epoch, it.running.clone()))), expected);
}

#[test]
fn the_copies_of_a_task_move_to_different_zones_when_tags_are_set() {
    let mut application =
        Application::new(12, StreamsGroupSettings { standby_replicas: 2, ..StreamsGroupSettings::DEFAULT });
    let thread = |number: i32| Thread {
        tags: [("zone".to_owned(), (number / 2).to_string())].into(),
        ..Thread::new(number, number)
    };
    application.threads.extend((0..6).map(thread));
    let places = |application: &mut Application| {
        application.rounds(8);
        let all =
            application.threads.iter().flat_map(|it| it.running.iter().map(|(_, task)| (task, &it.tags)));
        all.collect::<BTreeSet<_>>().len()
    };
    assert!(places(&mut application) < 12 + 3 * 12, "without tags, copies share zones");
    application.cluster.streams.rack_tags = vec!["zone".to_owned()];
    application.change_topic("other", None);
    assert_eq!(places(&mut application), 12 + 3 * 12);
    assert_eq!(counts(&application), [[4, 4, 0]; 6]);
}

#[test]
fn a_member_that_missed_the_answer_with_its_tasks_is_told_again() {
    let mut application = running(StreamsGroupSettings::DEFAULT);
    application.threads[0].told.clear();
    application.rounds(1);
    assert_eq!(counts(&application), [[12, 0, 0]]);
}

#[test]
fn a_description_is_not_written_and_the_next_coordinator_asks_for_it_again() {
    let mut application = running(StreamsGroupSettings::DEFAULT);
    let written = application.coordinator.log().len();
    assert_eq!(describe(&mut application, "g", 100), Ok(()));
    application.rounds(20);
    assert_eq!(
        (application.threads[0].descriptions_wanted, application.coordinator.log().len()),
        (1, written)
    );
    assert_eq!(application.described().and_then(|it| it.topology_description), Some(vec![7; 100].into()));
    application.move_coordinator();
    application.rounds(1);
    assert_eq!(application.threads[0].descriptions_wanted, 2);
}

#[test]
fn descriptions_have_limits_for_a_group_and_for_a_shard() {
    let mut application = running(StreamsGroupSettings::DEFAULT);
    let refused = Err(GroupError::DescriptionNotStored);
    assert_eq!(describe(&mut application, "g", (1 << 20) + 1), refused);
    let outcomes = ["1", "2", "3", "4", "5", "1"].map(|group| {
        let mut join = Box::new(Thread::new("a", "a").heartbeat(&application.topology));
        join.group_id = group.to_owned();
        application.ask(join).expect("it joins");
        describe(&mut application, group, 1 << 20)
    });
    assert_eq!(outcomes, [Ok(()), Ok(()), Ok(()), Ok(()), refused, Ok(())]);
}

fn describe(application: &mut Application, group: &str, bytes: usize) -> Result<(), GroupError> {
    let (group_id, member_id, description) = (group.to_owned(), "a".to_owned(), vec![7; bytes].into());
    application
        .ask(UpdateTopologyDescription { group_id, member_id, topology_epoch: 0, description })
        .map_err(|it| it.error)
}

#[test]
fn a_topology_with_too_many_tasks_is_refused_without_a_trace() {
    let mut application = Application::new(1, StreamsGroupSettings::DEFAULT);
    Arc::make_mut(&mut application.topology).subtopologies[1].repartition_source_topics[0].partitions =
        i32::MAX;
    let join = Box::new(Thread::new("a", "a").heartbeat(&application.topology));
    assert_eq!(application.ask(join).map_err(|it| it.error), Err(GroupError::InvalidTopology));
    assert_eq!((application.described(), application.coordinator.log()), (None, &[][..]));
}

#[test]
fn the_longest_member_id_does_not_make_a_status_too_long_for_a_response() {
    let mut application = Application::new(1, StreamsGroupSettings::DEFAULT);
    let longest = i16::MAX as usize;
    let mut join = Box::new(Thread::new("m".repeat(longest), "a").heartbeat(&application.topology));
    join.shuts_down = true;
    let statuses = application.ask(join).expect("it joins").statuses;
    assert!(statuses.last().is_some_and(|it| it.detail.contains("mmm") && it.detail.len() <= longest));
}

#[test]
fn why_names_the_topics_and_the_members_that_a_group_waits_for() {
    let mut application = running(StreamsGroupSettings::DEFAULT);
    let says = |application: &Application, text: &str| {
        assert!(why(application).contains(text), "{}", why(application))
    };
    application.threads.push(Thread::new("b", "b"));
    application.rounds(2);
    says(&application, "group.member-has-to-give-up");
    says(&application, "in-5: still with member a");
    application.change_topic("log", None);
    application.ask(TopicsNotCreated {
        group_id: "g".to_owned(),
        reasons: [("log".into(), "no room".to_owned())].into(),
    });
    says(&application, "log (no room)");
    application.change_topic("in", Some(8));
    says(&application, "by-key (partitions: 6, needed: 8)");
    application.change_topic("in", None);
    says(&application, "group.source-topics-are-missing");
}
