//! Source topics as changelogs, and the numbers of partitions that the coordinator does not check.

use std::time::Duration;

use client::admin::OffsetToCommit;
use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome, until};

/// Counts the rows of `rows`. An update of a row that was restored too early would not be counted.
fn rows(fixture: &Fixture, instance: &str, policy: OnError) -> Outcome<Application> {
    let app = Builder::new("app");
    app.on_decoding_error(policy);
    app.global_table::<String, String>("first", "lines");
    let topic = Topic::with_codecs("rows", Text, Json);
    let rows = app.table::<String, i64>(Store::new("rows").source_as_changelog(), topic);
    let total = rows.group_by("all", |_, row| ("rows".to_owned(), row)).count("total");
    total.map_values(|count| count.to_string()).to("out");
    fixture.connect(app, instance)
}

#[tokio::test]
async fn a_table_is_restored_from_its_source_up_to_the_committed_offset() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.create("rows", 1).await?;
    let turns =
        [("one", ["1", "bad"], "rows=1"), ("two", ["1", "2"], "rows=2"), ("one", ["2", "3"], "rows=3")];
    for (instance, texts, total) in turns {
        fixture.send("rows", &texts).await?;
        rows(&fixture, instance, OnError::Skip)?.run_to_end().in_time().await?;
        assert_eq!(fixture.results().await?, total);
    }
    // Only an instance without state reads the bad record again.
    rows(&fixture, "two", OnError::Stop)?.run_to_end().in_time().await?;
    let strict = rows(&fixture, "three", OnError::Stop)?.run_to_end().in_time().await;
    assert!(matches!(strict, Err(StreamsError::Restore { offset: Offset(1), .. })), "{strict:?}");

    // After a reset, the local state must forget the last row, which then counts again.
    let earlier = OffsetToCommit { offset: Offset(5), leader_epoch: None, metadata: String::new() };
    let reset = [(TopicPartition::new("rows", 0), earlier)].into();
    fixture.admin.alter_group_offsets("app", &reset).await?.into_values().try_for_each(|it| it)?;
    rows(&fixture, "one", OnError::Skip)?.run_to_end().in_time().await?;
    assert_eq!(fixture.results().await?, "rows=4");
    Ok(())
}

/// Commits only after the texts that begin with `!`.
struct CommitAtMarks;

impl Processor<String, Option<String>> for CommitAtMarks {
    type Key = ();
    type Value = ();

    fn process(
        &mut self,
        cx: &mut ProcessorContext<(), ()>,
        record: Record<String, Option<String>>,
    ) -> Outcome {
        if record.key.starts_with('!') {
            cx.request_commit();
        }
        Ok(())
    }
}

#[tokio::test]
async fn a_standby_follows_the_committed_offset_of_a_source() -> Outcome {
    let fixture = Fixture::with(&[("group.streams.num.standby.replicas", "1")]).await?;
    fixture.create("rows", 1).await?;
    let start = async |name| -> Outcome<Instance> {
        let (app, store) = (Builder::new("app"), Store::new("rows").source_as_changelog().without_cache());
        let _ = app.table::<String, String>(store, "rows").to_stream().process(&[], || CommitAtMarks);
        Ok(fixture.connect(app, name)?.set("commit.interval.ms", 3_600_000).start().await?)
    };
    let count = |instance: &Instance| {
        Some(instance.store::<String, String>(Query::of("rows").with_standbys()).ok()?.all().ok()?.len())
    };
    let active = start("one").await?;
    until(&active, || count(&active) == Some(0)).await?;
    let standby = start("two").await?;
    until(&standby, || count(&standby) == Some(0)).await?;
    for (committed, open, rows) in [("!a", "b", 1), ("!c", "d", 3)] {
        fixture.send("rows", &[committed]).await?;
        until(&active, || count(&active) == Some(rows)).await?;
        fixture.send("rows", &[open]).await?;
        until(&standby, || count(&standby) >= Some(rows)).await?;
        assert_eq!(count(&standby), Some(rows));
    }
    active.stop().await?;
    until(&standby, || count(&standby) == Some(4)).await?;
    Ok(standby.stop().await?)
}

#[tokio::test]
async fn a_join_below_suppress_still_needs_equal_numbers_of_partitions() -> Outcome {
    let (fixture, app) = (Fixture::new().await?, Builder::new("app"));
    fixture.create("rows", 1).await?;
    let calm =
        app.table::<String, String>("rows", "rows").suppress("calm", Until::time_limit(Duration::ZERO));
    app.stream::<String, String>("lines").join(&calm, |_, row| row).to("out");
    let error = fixture.connect(app, "one")?.run_to_end().in_time().await.unwrap_err().to_string();
    assert!(
        error.contains(r#"["rows", "lines"] need equal numbers of partitions, but have [1, 2]"#),
        "{error}"
    );
    Ok(())
}
