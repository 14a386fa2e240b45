//! Members whose patterns match no topic do not keep partitions. Random runs found these cases.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;

use super::fixture::Fixture;
use super::{ConsumerHeartbeat, ConsumerHeartbeatReply, ResolveTopics};
use crate::classic::fixture::{join, sync};
use crate::classic::{JoinGroup, Protocol, SyncGroup};
use crate::{GroupReply, GroupRequest};

/// Sends a heartbeat with this pattern and no names; returns the patterns to resolve.
fn send(fixture: &mut Fixture, name: &str, regex: &str) -> Option<ResolveTopics> {
    let request = ConsumerHeartbeat {
        subscribed_topics: Some(Vec::new()),
        subscribed_regex: Some(regex.to_owned()),
        ..fixture.request(name)
    };
    let mut step = fixture.ask(GroupRequest::ConsumerHeartbeat(Box::new(request)));
    if let Some(GroupReply::Assign(_)) = step.replies.first().map(|(_, reply)| reply) {
        let Some((_, GroupReply::Assign(job))) = step.replies.pop() else { panic!("it was there") };
        step = fixture.ask(GroupRequest::Assigned(Box::new(job.run())));
    }
    match step.replies.pop() {
        Some((_, GroupReply::ConsumerHeartbeat(ConsumerHeartbeatReply { answer: Ok(answer), resolve }))) => {
            fixture.told(name, answer);
            resolve
        }
        other => panic!("no answer to a heartbeat: {other:?}"),
    }
}

/// Each pattern matches the topic of the same name, if there is one.
fn resolve(fixture: &mut Fixture, job: ResolveTopics) {
    let topics = |regex: &Arc<str>| -> BTreeSet<_> {
        job.cluster.topic_names().filter(|name| name == regex).collect()
    };
    let found: BTreeMap<_, _> = job.regexes.iter().map(|regex| (regex.clone(), topics(regex))).collect();
    let _ = fixture.ask(GroupRequest::TopicsResolved(job.resolved(found)));
}

#[test]
fn a_pattern_that_means_nothing_gives_up_what_the_one_before_it_meant() {
    let mut fixture = Fixture::with_topic("t", 2);
    fixture.join("a");
    let job = send(&mut fixture, "b", "t").expect("nobody knows the pattern");
    resolve(&mut fixture, job);
    fixture.pass(1_000);
    for name in ["a", "a", "b"] {
        fixture.heartbeat(name);
    }
    let had = |fixture: &Fixture| -> Vec<usize> {
        let described = fixture.shard.describe_consumer("g").expect("it is there");
        described.members.iter().map(|it| it.assignment.iter().map(|it| it.partitions.len()).sum()).collect()
    };
    assert_eq!(had(&fixture), [1, 1]);
    fixture.pass(10_001);
    let job = send(&mut fixture, "b", "nothing").expect("nobody knows the pattern");
    resolve(&mut fixture, job);
    for name in ["b", "a", "b", "a"] {
        fixture.heartbeat(name);
    }
    assert_eq!(had(&fixture), [2, 0]);
}

#[test]
fn a_group_that_becomes_a_consumer_group_is_rebalanced_whoever_joined() {
    let subscription = Bytes::from_static(&[0, 0, 0, 0, 0, 1, 0, 1, b't', 255, 255, 255, 255]);
    let first = [0, 0, 0, 0, 0, 1, 0, 1, b't', 0, 0, 0, 1, 0, 0, 0, 0, 255, 255, 255, 255];
    let mut fixture = Fixture::with_topic("t", 2);
    let protocols = vec![Protocol { name: "range".to_owned(), metadata: subscription }];
    let _ = fixture.ask(GroupRequest::Join(JoinGroup { protocols, ..join("a") }));
    fixture.pass(3_000);
    let a = crate::classic::fixture::id("a");
    let assignments = vec![(a, Bytes::copy_from_slice(&first))];
    let _ = fixture.ask(GroupRequest::Sync(SyncGroup { assignments, ..sync("a", 1, &[]) }));
    let _nobody_looks = send(&mut fixture, "b", "nothing");
    let described = fixture.shard.describe_consumer("g").expect("a consumer group");
    assert_eq!((described.group_epoch, described.assignment_epoch), (2, 2));
    let target: usize =
        described.members.iter().flat_map(|it| &it.target).map(|it| it.partitions.len()).sum();
    assert_eq!(target, 2, "the leader had forgotten one");
}
