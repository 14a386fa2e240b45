//! Groups whose members and jobs change by a seed.

use std::collections::BTreeSet;

use connect_model::assignment::{Job, Jobs, Member, assign};

/// Runs rounds until nobody has to stop a job, and returns the number of stopped jobs that still exist.
fn settle(jobs: &Jobs, members: &mut [Member], seed: u64) -> usize {
    let mut stopped = 0;
    for _ in 0..6 {
        let before = stopped;
        let running: BTreeSet<Job> = members.iter().flat_map(|member| member.held.clone()).collect();
        for (assigned, member) in assign(jobs, members).into_iter().zip(&mut *members) {
            assert!(
                assigned.difference(&member.held).all(|job| !running.contains(job)),
                "seed {seed}: a job runs twice"
            );
            stopped += member.held.difference(&assigned).filter(|job| jobs.contains_key(job)).count();
            member.held = assigned;
        }
        if stopped == before {
            let mut all = Vec::from_iter(members.iter().flat_map(|member| &member.held));
            all.sort();
            assert_eq!(all, Vec::from_iter(jobs.keys()), "seed {seed}: each job runs once");
            return stopped;
        }
    }
    panic!("seed {seed}: the group does not come to rest");
}

fn load(member: &Member) -> usize {
    member.held.iter().filter(|job| job.task.is_some()).count()
}

#[test]
fn jobs_run_once_in_balance_and_move_only_if_they_must() {
    for seed in 0..60_u64 {
        let mut state = seed;
        let mut below = |bound: usize| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) as usize % bound
        };
        let (are_equal, classes) = (seed % 2 == 0, ["A", "B", "C"]);
        let (mut jobs, mut members) = (Jobs::new(), vec![Member::default()]);
        for _ in 0..25 {
            let (event, name) = (below(5), below(8).to_string());
            match event {
                0 if members.len() > 1 => drop(members.remove(below(members.len()))),
                0 => {}
                1 => {
                    let classes = classes
                        .into_iter()
                        .filter(|_| !are_equal && below(2) == 0)
                        .map(String::from)
                        .collect();
                    members.insert(below(members.len() + 1), Member { classes, ..Member::default() });
                }
                2 => jobs.retain(|job, _| job.connector != name),
                _ => {
                    let class = classes[below(3)];
                    jobs.extend(
                        (0..below(9) as u32)
                            .map(Some)
                            .chain([None])
                            .map(|task| (Job::new(&name, task), class.into())),
                    );
                }
            }
            let stopped = settle(&jobs, &mut members, seed);
            if are_equal && event != 2 {
                let needed = if event == 1 { jobs.len() / members.len() } else { 0 };
                assert!(stopped <= needed, "seed {seed}: {stopped} jobs have moved");
            }
            for (member, job) in
                members.iter().flat_map(|member| member.held.iter().map(move |job| (member, job)))
            {
                let has_class = |member: &Member| member.classes.contains(&jobs[job].to_string());
                let is_able = |member: &Member| has_class(member) || !members.iter().any(has_class);
                assert!(is_able(member), "seed {seed}: {job} lacks its class");
                let could_move = members.iter().any(|other| is_able(other) && load(other) + 1 < load(member));
                assert!(job.task.is_none() || !could_move, "seed {seed}: {job} is on a busy member");
            }
        }
    }
}

#[test]
fn a_member_that_returns_loses_the_job_that_has_moved() {
    let held = BTreeSet::from([Job::new("shop", Some(0))]);
    let jobs = held.iter().map(|job| (job.clone(), "A".into())).collect();
    let members = [8, 7].map(|generation| Member { held: held.clone(), generation, ..Member::default() });
    assert_eq!(assign(&jobs, &members), [held, BTreeSet::new()]);
}
