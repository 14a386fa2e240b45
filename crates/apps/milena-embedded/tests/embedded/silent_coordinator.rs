//! Commits and joins whose consumer does not wait for the coordinator, or not for long.

use std::time::Duration;

use milena_client::ClientError;
use milena_client::consumer::{Consumer, ConsumerConfig, OffsetAndMetadata, Offsets};
use milena_embedded::{Api, Milena};
use tokio::runtime::Handle;
use tokio::time::timeout;
use types::{Offset, TopicPartition};

use crate::embedded::clients::{admin, create, eager, group, member, producer, read, send};

#[tokio::test]
async fn a_commit_takes_no_longer_than_its_caller_waits() {
    let node = Milena::builder().ephemeral().start().expect("started");
    create(&node, "t", &[]).await;
    send(&producer(&node, 1), "first").await.expect("acknowledged");
    let config = ConsumerConfig::of_group("g").default_api_timeout(Duration::from_millis(100));
    let consumer = Consumer::new(&eager(&node, "reader"), config);
    consumer.subscribe(["t"]).expect("nothing is assigned by hand");
    let partition = TopicPartition::new("t", 0);
    while consumer.assignment().is_empty() {
        let _ = timeout(Duration::from_millis(10), consumer.poll()).await;
    }
    consumer.seek(&partition, Offset(1)).expect("it is assigned");
    let _silent = node.on(Api::OffsetCommit).always().hold_answer();
    let committed = timeout(Duration::from_secs(10), consumer.commit_sync(consumer.positions())).await;
    let committed = committed.expect("default.api.timeout.ms is shorter than request.timeout.ms");
    assert!(matches!(committed, Err(ClientError::CallTimeout { .. })), "{committed:?}");
}

#[tokio::test]
async fn a_consumer_that_is_dropped_while_it_joins_leaves_nothing_behind() {
    let node = Milena::builder().ephemeral().start().expect("started");
    create(&node, "t", &[]).await;
    send(&producer(&node, 1), "first").await.expect("acknowledged");
    let tasks = || Handle::current().metrics().num_alive_tasks();
    assert_eq!(read(&member(&node, "reader")).await, ["first"]);
    while tasks() > 0 {
        tokio::task::yield_now().await;
    }
    let silent = node.on(Api::JoinGroup).always().hold_answer();
    let consumer = member(&node, "another");
    tokio::select! {
        _ = consumer.poll() => panic!("it is not in the group yet"),
        () = silent.struck() => {}
    }
    drop(consumer);
    let ends = async {
        while tasks() > 0 {
            tokio::task::yield_now().await;
        }
    };
    timeout(Duration::from_secs(10), ends).await.expect("nobody waits for the answer");
}

#[tokio::test]
async fn what_was_committed_without_waiting_counts_when_the_consumer_closes() {
    let node = Milena::builder().ephemeral().start().expect("started");
    create(&node, "t", &[]).await;
    let [one, another] = ["one", "another"].map(|name| member(&node, name));
    let (mut reader, mut other) = (one, another);
    loop {
        let shortly = |consumer| timeout(Duration::from_millis(10), Consumer::poll(consumer));
        drop(tokio::join!(shortly(&reader), shortly(&other)));
        let described = group(&node).await;
        let is_stable = described.is_ok_and(|group| group.state == "Stable" && group.members.len() == 2);
        match (reader.assignment().len(), other.assignment().len()) {
            (1, 0) if is_stable => break,
            (0, 1) => std::mem::swap(&mut reader, &mut other),
            _ => {}
        }
    }
    let partition = TopicPartition::new("t", 0);
    let offsets = Offsets::from([(partition.clone(), OffsetAndMetadata::at(Offset(7)))]);
    let (told, outcome) = tokio::sync::oneshot::channel();
    reader.commit_async(offsets, |outcome| drop(told.send(outcome))).expect("it has a group");
    reader.close().await.expect("closed");
    assert_eq!(outcome.await, Ok(Ok(())), "before it left the group");
    let committed = admin(&node).list_group_offsets("g").await.expect("answered");
    assert_eq!(committed[&partition].offset, Offset(7));
}
