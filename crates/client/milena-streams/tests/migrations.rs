//! `migrate`.

use embedded::Api;
use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome, word_count};

const REPARTITION: &str = "app-by-word-repartition";

/// A cluster on which the word count has run, and the word count with a further store.
async fn before_upgrade() -> Outcome<(Fixture, Application)> {
    let fixture = Fixture::with(&[("group.min.session.timeout.ms", "1")]).await?;
    fixture.send("lines", &["a b", "a"]).await?;
    fixture.connect(word_count(), "one")?.exactly_once().run_to_end().in_time().await?;
    let app = word_count();
    let _ = app.table::<String, String>("latest", "out");
    let changed = fixture.connect(app, "one")?.exactly_once();
    Ok((fixture, changed))
}

async fn refusal(application: &Application) -> String {
    application.migrate(Migration::new()).await.expect_err("it is refused").to_string()
}

#[tokio::test]
async fn a_changed_topology_continues_with_the_offsets_and_the_state() -> Outcome {
    let (fixture, changed) = before_upgrade().await?;
    let offsets = fixture.admin.list_group_offsets("app").await?;
    let report = changed.migrate(Migration::new().dry_run()).await?;
    assert_eq!(
        report.to_string(),
        "app-latest-changelog: the changelog of the store \"latest\" does not exist\n  \
         The store would start empty. If it has a predecessor, give it that name.\n\
         The group app can be migrated; nothing was changed. It keeps the offsets of 4 partitions."
    );
    let refused = changed.clone().run_to_end().in_time().await.unwrap_err();
    assert!(refused.to_string().contains("`Application::migrate`"), "{refused}");

    assert!(changed.migrate(Migration::new()).await?.had_topology);
    assert!(!changed.migrate(Migration::new()).await?.had_topology);
    assert_eq!(fixture.admin.list_group_offsets("app").await?, offsets);
    fixture.send("lines", &["a"]).await?;
    changed.run_to_end().in_time().await?;
    assert_eq!(fixture.results().await?, "a=3 b=1");
    Ok(())
}

#[tokio::test]
async fn an_interrupted_migration_loses_nothing() -> Outcome {
    for step in [Api::JoinGroup, Api::SyncGroup, Api::LeaveGroup] {
        let (fixture, changed) = before_upgrade().await?;
        let offsets = fixture.admin.list_group_offsets("app").await?;
        let brief = changed.clone().set("group.protocol", "classic");
        let brief = brief.set("session.timeout.ms", 500).set("heartbeat.interval.ms", 100);
        let held = fixture.node.on(step).hold_answer();
        tokio::select! {
            biased;
            () = held.struck() => {}
            ended = brief.migrate(Migration::new()) => panic!("{step:?} has not stopped it: {ended:?}"),
        }
        assert_eq!(fixture.admin.list_group_offsets("app").await?, offsets, "{step:?}");
        async { while changed.migrate(Migration::new()).await.is_err() {} }.in_time().await;
        fixture.send("lines", &["a"]).await?;
        changed.run_to_end().in_time().await?;
        assert_eq!(fixture.results().await?, "a=3 b=1", "{step:?}");
    }
    Ok(())
}

#[tokio::test]
async fn an_instance_that_starts_after_the_checks_keeps_its_group() -> Outcome {
    let (fixture, changed) = before_upgrade().await?;
    let held = fixture.node.on(Api::ListOffsets).of_client("late-admin").hold_answer();
    let late = changed.set("client.id", "late");
    let start = async {
        held.struck().await;
        let instance = fixture.connect(word_count(), "one")?.start().await?;
        instance.ready().in_time().await?;
        held.release();
        Outcome::Ok(instance)
    };
    let (refused, instance) = tokio::join!(refusal(&late), start);
    assert!(refused.contains("has members"), "{refused}");
    assert!(refusal(&late).await.contains("has members"));
    Ok(instance?.stop().await?)
}

#[tokio::test]
async fn unprocessed_records_and_an_unknown_group_are_refused() -> Outcome {
    let (fixture, changed) = before_upgrade().await?;
    let other = Builder::new("ap");
    other.stream::<String, String>("lines").to("out");
    assert!(refusal(&fixture.connect(other, "one")?).await.contains("there is no group ap;"));

    fixture.send(REPARTITION, &["c"]).await?;
    for kind in ["streams", "classic"] {
        assert!(refusal(&changed).await.contains(&format!("records are in {REPARTITION};")), "{kind}");
        changed.migrate(Migration::new().allow_undrained(REPARTITION)).await?;
    }
    changed.run_to_end().in_time().await?;
    assert_eq!(fixture.results().await?, "a=2 b=1 c=1");
    Ok(())
}
