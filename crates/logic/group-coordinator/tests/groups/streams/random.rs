//! Seeds of an application whose threads, answers, jobs, appends, topics and coordinators fail, and which is then left in peace.

use std::collections::BTreeSet;

use group_coordinator::GroupShard;
use group_coordinator::streams::{Role, StreamsGroupDescription, StreamsGroupSettings};
use io::Entropy;
use testkit::seeds;

use super::application::Application;
use super::thread::{STATE_RECORDS, Thread};
use crate::groups::scenario::SETTINGS;

#[test]
fn streams_groups_keep_their_promises_under_faults_and_become_stable() {
    seeds::each(300, run);
}

fn run(seed: u64) {
    let dice = Entropy::from_seed(seed);
    let below = |bound: usize| dice.below(bound as u64) as usize;
    let settings = StreamsGroupSettings {
        standby_replicas: below(3),
        warmup_replicas: below(3),
        rack_tags: vec!["zone".to_owned(); below(2)],
        ..StreamsGroupSettings::DEFAULT
    };
    let mut application = Application::new(1 + below(6) as i32, settings);
    application.threads.extend((0..2 + below(5)).map(|number| {
        let process = below(4);
        Thread {
            instance: (below(3) == 0).then(|| format!("i{number}")),
            tags: [("zone".to_owned(), (process % 2).to_string())].into(),
            ..Thread::new(number, process)
        }
    }));
    application.faults = Some(Entropy::from_seed(!seed));
    for _ in 0..300 {
        act(&mut application, &dice);
        a_task_gets_a_new_owner_only_after_the_old_one_released_it_or_was_fenced(&application);
    }
    application.faults = None;
    application.commit();
    the_log_tells_what_the_shard_knows(&application);
    reset_topics(&mut application, 4);
    application.threads.iter_mut().for_each(|thread| thread.lag = Some(0));
    for _ in 0..40 {
        application.rounds(1);
        a_task_gets_a_new_owner_only_after_the_old_one_released_it_or_was_fenced(&application);
    }
    every_task_runs_where_the_target_says(&application, 4);
}

fn act(application: &mut Application, dice: &Entropy) {
    let who = dice.below(application.threads.len() as u64) as usize;
    let thread = &mut application.threads[who];
    match dice.below(100) {
        0..40 => application.send(who),
        40..55 => thread.running = thread.told.clone(),
        55..75 => drop(application.commit()),
        75..85 => application.work(),
        85..93 => application.pass(dice.below(6_000) as i64),
        93..95 => thread.lag = [None, Some(0), Some(STATE_RECORDS)][dice.below(3) as usize],
        95..98 => {
            thread.stop();
            // It leaves, or is killed.
            if dice.below(3) > 0 {
                thread.epoch = if thread.instance.is_some() { -2 } else { -1 };
                application.send_and_forget(who);
            }
            application.threads[who].epoch = 0;
            application.threads[who].id.push('+');
        }
        98 => {
            application.coordinator.lose_uncommitted(dice);
            application.move_coordinator();
        }
        _ if dice.below(2) == 0 => application.jobs.clear(),
        _ => reset_topics(application, 1 + dice.below(6) as i32),
    }
}

fn reset_topics(application: &mut Application, partitions: i32) {
    application.commit();
    ["in", "by-key", "log"].into_iter().for_each(|topic| application.change_topic(topic, None));
    application.change_topic("in", Some(partitions));
}

/// Also: the threads of a process never have the same task, in any role.
fn a_task_gets_a_new_owner_only_after_the_old_one_released_it_or_was_fenced(application: &Application) {
    let Some(group) = application.described() else { return };
    let members =
        application.threads.iter().filter(|thread| group.members.iter().any(|it| it.member_id == thread.id));
    let (mut active, mut in_process) = (BTreeSet::new(), BTreeSet::new());
    for thread in members {
        assert!(
            thread.tasks(Role::Active).all(|task| active.insert(task)),
            "two owners: {:?}",
            application.threads
        );
        let tasks: BTreeSet<_> = thread.running.iter().map(|(_, task)| (&thread.process, task)).collect();
        assert!(
            tasks.into_iter().all(|it| in_process.insert(it)),
            "twice in a process: {:?}",
            application.threads
        );
    }
}

fn the_log_tells_what_the_shard_knows(application: &Application) {
    let durable = |mut group: StreamsGroupDescription| {
        group.members.iter_mut().for_each(|it| (it.offsets, it.end_offsets) = Default::default());
        group
    };
    let replayed =
        application.coordinator.replayed(GroupShard::with_cluster(SETTINGS, application.cluster.view()));
    assert_eq!(Application::described_by(&replayed).map(durable), application.described().map(durable));
}

fn every_task_runs_where_the_target_says(application: &Application, partitions: usize) {
    let (group, threads) = (application.described().expect("it exists"), &application.threads);
    assert_eq!((group.state, group.members.len()), ("Stable", threads.len()), "{group:?}");
    for (member, thread) in group.members.iter().zip(threads) {
        assert_eq!(*member.target, thread.running, "{}", thread.id);
    }
    let processes: BTreeSet<_> = threads.iter().map(|it| &it.process).collect();
    let standbys = application.cluster.streams.standby_replicas.min(processes.len() - 1);
    let counts = Role::ALL.map(|role| threads.iter().flat_map(|it| it.tasks(role)).count());
    assert_eq!(counts, [2 * partitions, standbys * partitions, 0]);
}
