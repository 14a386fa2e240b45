//! What only classic groups have.

use client::consumer::Consumer;
use embedded::Api;
use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome, copy, count, until, word_count};

#[tokio::test]
async fn a_broker_without_streams_groups_runs_a_classic_one() -> Outcome {
    let fixture = Fixture::with(&[("group.coordinator.rebalance.protocols", "classic")]).await?;
    fixture.send("lines", &["a b a"]).await?;
    let refused = fixture.connect(word_count(), "one")?.run_to_end().in_time().await.unwrap_err();
    assert!(refused.to_string().contains("set group.protocol=classic"), "{refused}");
    fixture.join("classic", word_count(), "one")?.set("num.stream.threads", 2).run_to_end().in_time().await?;
    assert_eq!(fixture.results().await?, "a=2 b=1");
    let policies =
        fixture.admin.topic_config_values(&["app-counts-changelog".into()], "cleanup.policy").await?;
    assert_eq!(policies["app-counts-changelog"], "compact");
    Ok(())
}

#[tokio::test]
async fn an_empty_group_changes_its_protocol_and_keeps_offsets_and_state() -> Outcome {
    let fixture = Fixture::new().await?;
    for protocol in ["classic", "streams", "classic"] {
        fixture.send("lines", &["a"]).await?;
        fixture.join(protocol, word_count(), "one")?.run_to_end().in_time().await?;
    }
    assert_eq!(fixture.values().await?, "1 2 3");
    Ok(())
}

#[tokio::test]
async fn the_coordinator_knows_the_partitions_and_admits_only_equal_members() -> Outcome {
    let fixture = Fixture::new().await?;
    let instance = fixture.join("classic", copy(), "one")?.start().await?;
    instance.ready().in_time().await?;
    assert_eq!(fixture.members().await?[0].assignment, [("lines".into(), [0, 1].map(PartitionIndex).into())]);
    // The subscription that protects offsets from deletion also protects them from expiry.
    let deleted =
        fixture.admin.delete_group_offsets("app", &[TopicPartition::new("lines", 0)].into()).await?;
    assert_eq!(
        deleted.into_values().find_map(|it| it.err()?.code()),
        Some(ErrorCode::GroupSubscribedToTopic)
    );

    for (protocol, app) in [("classic", word_count()), ("streams", copy())] {
        let error = fixture
            .join(protocol, app, "two")?
            .run(std::future::pending::<()>())
            .in_time()
            .await
            .unwrap_err();
        assert!(matches!(error, StreamsError::OtherMembers(_)), "{error}");
    }
    let consumer = Consumer::builder(fixture.node.bootstrap())
        .set("group.id", "app")
        .set("group.protocol", "classic")
        .build()?;
    consumer.subscribe(["lines"])?;
    assert_eq!(
        consumer.poll().in_time().await.err().and_then(|it| it.code()),
        Some(ErrorCode::InconsistentGroupProtocol)
    );
    Ok(instance.stop().await?)
}

#[tokio::test]
async fn a_rebalance_loses_no_work_with_either_guarantee() -> Outcome {
    for guarantee in ["at_least_once", "exactly_once_v2"] {
        let fixture = Fixture::new().await?;
        let application =
            fixture.join("classic", word_count(), "one")?.set("processing.guarantee", guarantee);
        let instance = application.set("commit.interval.ms", 10).start().await?;
        fixture.send("lines", &["a"]).await?;
        until(&instance, || count(&instance, "counts", "a") == Some(1)).await?;

        // The generation changes, and the member does not learn of it yet.
        let joined = fixture.node.on(Api::JoinGroup).hold_answer();
        let _notice = fixture.node.on(Api::Heartbeat).answer_with(ErrorCode::RebalanceInProgress);
        joined.struck().in_time().await;
        let commit = fixture.node.on(Api::OffsetCommit).hold_answer();
        fixture.send("lines", &["a"]).await?;
        if guarantee == "at_least_once" {
            commit.struck().in_time().await;
        }
        commit.release();
        joined.release();
        until(&instance, || count(&instance, "counts", "a") == Some(2)).await?;
        assert_eq!(instance.metrics().workers[0].last_problem, None);
        instance.stop().await?;
        assert_eq!(fixture.values().await?, "1 2");
    }
    Ok(())
}

#[tokio::test]
async fn a_removed_member_commits_nothing() -> Outcome {
    let fixture = Fixture::new().await?;
    // Only its commit tells the member that it is gone.
    let application = fixture.join("classic", copy(), "one")?.set("heartbeat.interval.ms", 500_000);
    let instance = application.exactly_once().start().await?;
    instance.ready().in_time().await?;
    fixture.admin.remove_members("app", &fixture.members().await?).await?;
    fixture.send("lines", &["a"]).await?;
    until(&instance, || instance.metrics().workers[0].recoveries == 1).await?;
    fixture.await_values(&instance, "a").await?;
    Ok(instance.stop().await?)
}

#[tokio::test]
async fn a_second_instance_with_the_same_instance_id_replaces_the_first() -> Outcome {
    let fixture = Fixture::new().await?;
    let application = fixture.join("classic", copy(), "one")?.exactly_once().set("group.instance.id", "same");
    let first = application.clone().start().await?;
    first.ready().in_time().await?;
    let second = application.start().await?;
    let error = first.stopped().in_time().await.unwrap_err();
    assert!(error.to_string().contains("the same group.instance.id"), "{error}");
    fixture.send("lines", &["a"]).await?;
    fixture.await_values(&second, "a").await?;
    Ok(second.stop().await?)
}

#[tokio::test]
async fn an_assignment_that_comes_before_the_producer_is_ready_is_not_missed() -> Outcome {
    let fixture = Fixture::new().await?;
    let [producer, heartbeat] =
        [Api::InitProducerId, Api::Heartbeat].map(|api| fixture.node.on(api).hold_answer());
    let instance = fixture.join("classic", copy(), "one")?.exactly_once().start().await?;
    heartbeat.struck().in_time().await;
    heartbeat.release();
    producer.release();
    instance.ready().in_time().await?;
    assert_eq!(instance.metrics().tasks().count(), 2);
    Ok(instance.stop().await?)
}
