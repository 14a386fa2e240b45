//! State comes back from the disk, and else from the changelog.

use client::admin::OffsetToCommit;
use client::producer::{Producer, ProducerRecord};
use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome, count, until, word_count};

/// Counts one more `a` with the state directory `instance`. Returns the number of restored records.
async fn count_to(fixture: &Fixture, instance: &str, expected: i64) -> Outcome<u64> {
    fixture.send("lines", &["a"]).await?;
    let instance = fixture.connect(word_count(), instance)?.exactly_once().start().await?;
    let has_counted =
        || instance.metrics().tasks().any(|task| task.id.subtopology == 1 && task.processed == 1);
    until(&instance, || has_counted() && count(&instance, "counts", "a") == Some(expected)).await?;
    let restored = instance.metrics().tasks().map(|task| task.restored).sum();
    instance.stop().await?;
    Ok(restored)
}

#[tokio::test]
async fn only_what_the_disk_lacks_is_restored() -> Outcome {
    let fixture = Fixture::new().await?;
    assert_eq!(count_to(&fixture, "one", 1).await?, 0);
    assert_eq!(count_to(&fixture, "one", 2).await?, 0);
    assert_eq!(count_to(&fixture, "empty", 3).await?, 2);
    assert_eq!(count_to(&fixture, "one", 4).await?, 1);
    assert_eq!(fixture.results().await?, "a=4");
    Ok(())
}

#[tokio::test]
async fn a_tombstone_in_the_changelog_deletes_its_key() -> Outcome {
    let fixture = Fixture::new().await?;
    count_to(&fixture, "one", 1).await?;
    let producer = Producer::builder(fixture.node.bootstrap()).build()?;
    let tombstone = ProducerRecord { topic: "app-counts-changelog", key: Some(b"a"), ..Default::default() };
    producer.send(tombstone).await?.wait().await?;
    fixture.send("lines", &["a"]).await?;
    fixture.connect(word_count(), "empty")?.exactly_once().run_to_end().in_time().await?;
    assert_eq!(fixture.values().await?, "1 1");
    Ok(())
}

#[tokio::test]
async fn the_state_of_a_deleted_changelog_is_given_up_only_on_request() -> Outcome {
    let fixture = Fixture::new().await?;
    count_to(&fixture, "one", 1).await?;
    fixture.admin.delete_topics(&["app-counts-changelog".into()]).await?;
    fixture.create("app-counts-changelog", 2).await?;
    for instance in ["empty", "one"] {
        let error = fixture.connect(word_count(), instance)?.run_to_end().in_time().await.unwrap_err();
        assert!(error.to_string().contains("app-counts-changelog was recreated"), "{error}");
    }
    fixture.connect(word_count(), "one")?.set("allow.recreated.topics", true).run_to_end().in_time().await?;
    count_to(&fixture, "one", 1).await?;
    assert_eq!(fixture.results().await?, "a=1");
    Ok(())
}

#[tokio::test]
async fn an_application_that_is_reset_to_its_start_or_its_end_begins_without_state() -> Outcome {
    let fixture = Fixture::new().await?;
    let app = Builder::new("app");
    app.stream::<String, String>("lines")
        .group_by_key()
        .count("counts")
        .map_values(|it| it.to_string())
        .to("out");
    let application = fixture.connect(app, "one")?;
    for (expected, reset_to) in [("a=1", Some(1)), ("a=1", Some(0)), ("a=3", None)] {
        fixture.send("lines", &["a"]).await?;
        application.clone().run_to_end().in_time().await?;
        assert_eq!(fixture.results().await?, expected);
        let Some(offset) = reset_to.map(Offset) else { break };
        let reset = OffsetToCommit { offset, leader_epoch: None, metadata: String::new() };
        fixture.admin.alter_group_offsets("app", &[(TopicPartition::new("lines", 0), reset)].into()).await?;
        fixture.admin.delete_topics(&["app-counts-changelog".into()]).await?;
        fixture.create("app-counts-changelog", 2).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_reset_offset_is_committed_so_that_a_restart_skips_nothing() -> Outcome {
    let fixture = Fixture::new().await?;
    for line in ["old", "new"] {
        fixture.send("lines", &[line]).await?;
        let app = Builder::new("app");
        app.stream(Topic::<String, String>::new("lines").offset_reset(OffsetReset::Latest)).to("out");
        fixture.connect(app, "one")?.run_to_end().in_time().await?;
    }
    assert_eq!(fixture.results().await?, "new=new");
    Ok(())
}
