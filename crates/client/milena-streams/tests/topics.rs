//! Input topics that appear, grow, vanish and return while an application runs.

use client::admin::{Effect, OffsetToCommit};
use embedded::Api;
use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome, PROTOCOLS, copy, count, until};

async fn start(fixture: &Fixture, protocol: &str, app: Builder) -> Outcome<Instance> {
    let application = fixture.join(protocol, app, "one")?.exactly_once();
    let instance = application.set("admin.metadata.max.age.ms", 100).start().await?;
    instance.ready().in_time().await?;
    Ok(instance)
}

async fn grow(fixture: &Fixture, topic: &str, partitions: i32) -> Outcome {
    fixture.admin.create_partitions(&[(topic.into(), partitions)].into(), Effect::Apply).await?;
    fixture.await_topic(topic, |known| known.partitions.len() == partitions as usize).await
}

#[tokio::test]
async fn new_partitions_are_read_by_old_and_new_tasks() -> Outcome {
    for protocol in PROTOCOLS {
        let (fixture, app) = (Fixture::new().await?, Builder::new("app"));
        fixture.create("narrow", 1).await?;
        app.stream::<String, String>("lines").merge(app.stream::<String, String>("narrow")).to("out");
        let instance = start(&fixture, protocol, app).await?;
        grow(&fixture, "narrow", 3).await?;
        for (partition, text, expected) in [(1, "old", "old"), (2, "new", "old new")] {
            fixture.send_to("narrow", partition, &[text]).await?;
            fixture.await_values(&instance, expected).await?;
        }
        assert_eq!(instance.metrics().workers[0].last_problem, None);
        instance.stop().await?;
    }
    Ok(())
}

#[tokio::test]
async fn state_cannot_grow_with_its_input() -> Outcome {
    for protocol in PROTOCOLS {
        let (fixture, app) = (Fixture::new().await?, Builder::new("app"));
        app.stream::<String, String>("lines").group_by_key().count("counts").to("out");
        let instance = start(&fixture, protocol, app).await?;
        grow(&fixture, "lines", 3).await?;
        let error = instance.stopped().in_time().await.unwrap_err();
        assert!(
            matches!(&error, StreamsError::Topics(text) if text.contains("app-counts-changelog")),
            "{error}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_deleted_input_stops_the_instance_with_its_name() -> Outcome {
    let check = async |protocol| {
        let fixture = Fixture::new().await?;
        let application = fixture.join(protocol, copy(), "one")?.set("admin.metadata.max.age.ms", 100);
        let instance = application.set("task.timeout.ms", 3000).start().await?;
        instance.ready().in_time().await?;
        fixture.admin.delete_topics(&["lines".into()]).await?;
        let error = instance.stopped().in_time().await.unwrap_err();
        assert!(error.to_string().contains("lines"), "{error}");
        Outcome::Ok(())
    };
    tokio::try_join!(check("streams"), check("classic")).map(drop)
}

#[tokio::test]
async fn an_input_that_is_created_again_is_read_from_its_start() -> Outcome {
    for protocol in PROTOCOLS {
        let fixture = Fixture::new().await?;
        fixture.send("lines", &["old"]).await?;
        // The worker waits before its first commit, and then commits the old offset for the new topic.
        let written = fixture.node.on(Api::Produce).of_client("app-StreamThread-1-producer").hold_answer();
        let application = fixture.join(protocol, copy(), "one")?.set("commit.interval.ms", 0);
        let instance = application.set("admin.metadata.max.age.ms", 600_000).start().await?;
        written.struck().in_time().await;
        fixture.admin.delete_topics(&["lines".into()]).await?;
        fixture.create("lines", 2).await?;
        fixture.send("lines", &["a", "b"]).await?;
        written.release();
        fixture.await_values(&instance, "old a b").await?;
        instance.stop().await?;
    }
    Ok(())
}

#[tokio::test]
async fn an_input_that_is_created_again_after_its_task_was_revoked_is_read() -> Outcome {
    let (fixture, app) = (Fixture::new().await?, Builder::new("app"));
    fixture.create("single", 1).await?;
    fixture.send("single", &["old"]).await?;
    app.stream::<String, String>("single").to("out");
    // Only the group notices the deletion, so the worker keeps its consumer.
    let application = fixture.connect(app, "one")?.exactly_once().set("admin.metadata.max.age.ms", 600_000);
    let instance = application.start().await?;
    fixture.await_values(&instance, "old").await?;
    until(&instance, || instance.metrics().tasks().count() == 1).await?;
    fixture.admin.delete_topics(&["single".into()]).await?;
    until(&instance, || instance.metrics().tasks().count() == 0).await?;
    fixture.create("single", 1).await?;
    fixture.send("single", &["a", "b"]).await?;
    fixture.await_values(&instance, "old a b").await?;
    Ok(instance.stop().await?)
}

#[tokio::test]
async fn an_offset_of_an_earlier_topic_stops_a_later_run() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.send("lines", &["old"]).await?;
    let application = fixture.connect(copy(), "one")?;
    application.clone().run_to_end().in_time().await?;
    let old = fixture.admin.list_group_offsets("app").await?.into_iter();
    let old = old.map(|(at, it)| {
        (at, OffsetToCommit { offset: it.offset, leader_epoch: None, metadata: it.metadata })
    });
    fixture.admin.delete_topics(&["lines".into()]).await?;
    async { while fixture.admin.list_group_offsets("app").await.is_ok_and(|it| !it.is_empty()) {} }
        .in_time()
        .await;
    fixture.create("lines", 2).await?;
    fixture.send("lines", &["a", "b"]).await?;
    fixture.admin.alter_group_offsets("app", &old.collect()).await?;
    let error = application.run_to_end().in_time().await.unwrap_err();
    assert!(error.to_string().contains("lines-0 is from an earlier topic"), "{error}");
    Ok(())
}

#[tokio::test]
async fn a_changelog_that_is_created_again_stops_a_running_instance() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.create("in-one", 1).await?;
    fixture.send("in-one", &["a"]).await?;
    let instance = start(&fixture, "classic", counts_by_pattern()).await?;
    fixture.await_values(&instance, "1").await?;
    fixture.admin.delete_topics(&["app-counts-changelog".into()]).await?;
    let error = instance.stopped().in_time().await.unwrap_err();
    assert!(error.to_string().contains("app-counts-changelog was recreated"), "{error}");
    Ok(())
}

#[tokio::test]
async fn no_store_is_rebuilt_from_a_changelog_that_has_lost_rows() -> Outcome {
    let fixture = Fixture::new().await?;
    // A topic that is made by hand has cleanup.policy=delete.
    fixture.create("app-counts-changelog", 1).await?;
    fixture.create("in-one", 1).await?;
    fixture.send("in-one", &["a"]).await?;
    let counting = |directory| fixture.join("classic", counts_by_pattern(), directory);
    counting("one")?.run_to_end().in_time().await?;
    fixture.admin.delete_records(&[(TopicPartition::new("app-counts-changelog", 0), None)].into()).await?;
    fixture.send("in-one", &["a"]).await?;
    let error = counting("empty")?.run_to_end().in_time().await.unwrap_err();
    assert!(error.to_string().contains("has lost the rows before offset 1"), "{error}");
    counting("empty")?.set("allow.recreated.topics", true).run_to_end().in_time().await?;
    assert_eq!(fixture.values().await?, "1 1");
    Ok(())
}

fn counts_by_pattern() -> Builder {
    let app = Builder::new("app");
    let counts = app.stream_matching::<String, String>("in-.*").group_by_key().count("counts");
    counts.to_stream().map_values(|count| count.unwrap_or(0).to_string()).to("out");
    app
}

#[tokio::test]
async fn a_pattern_follows_topics_that_appear_and_vanish() -> Outcome {
    let fixture = Fixture::new().await?;
    let instance = start(&fixture, "classic", counts_by_pattern()).await?;
    for (expected, topic, partitions) in [(1, "in-wide", 2), (2, "in-narrow", 1)] {
        fixture.create(topic, partitions).await?;
        fixture.send(topic, &["a"]).await?;
        until(&instance, || count(&instance, "counts", "a") == Some(expected)).await?;
    }
    assert_eq!(instance.metrics().workers[0].last_problem, None);
    assert_eq!(instance.locations("counts")?.len(), 2);

    fixture.admin.delete_topics(&["in-wide".into()]).await?;
    fixture.send("in-narrow", &["a"]).await?;
    until(&instance, || {
        count(&instance, "counts", "a") == Some(3) && instance.metrics().tasks().count() == 1
    })
    .await?;
    instance.stop().await?;

    fixture.send("in-narrow", &["a"]).await?;
    fixture.join("classic", counts_by_pattern(), "two")?.run_to_end().in_time().await?;
    assert_eq!(fixture.values().await?, "1 2 3 4");
    Ok(())
}

#[tokio::test]
async fn a_pattern_needs_a_classic_group() -> Outcome {
    let error = Fixture::new().await?.connect(counts_by_pattern(), "one")?.start().await.unwrap_err();
    assert!(error.to_string().ends_with("by pattern; set group.protocol=classic"), "{error}");
    Ok(())
}
