//! Interactive queries and metrics.

use std::time::Duration;

use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome, until};

#[tokio::test]
async fn queries_read_committed_state_until_the_instance_stops() -> Outcome {
    let (fixture, app) = (Fixture::new().await?, Builder::new("app"));
    let _ = app.stream::<String, String>("lines").group_by_key().count("counts");
    let instance = fixture.connect(app, "one")?.set("commit.interval.ms", 0).start().await?;
    instance.ready().in_time().await?;
    let with_third = Query::of("counts").including(TopicPartition::new("lines", 0), Offset(2));
    let open = || instance.store::<String, i64>(with_third.clone());
    assert!(matches!(open(), Err(QueryError::Behind(..))));
    assert!(matches!(
        instance.store::<String, String>("counts"),
        Err(QueryError::State(StateError::Unknown(_)))
    ));

    fixture.send("lines", &["a", "b", "a"]).await?;
    until(&instance, || open().is_ok()).await?;
    let view = open()?;
    assert_eq!(view.all()?, [("a".into(), 2), ("b".into(), 1)]);
    let line = r#"process_total{thread_id="StreamThread-1",task_id="0_0"} 3"#;
    until(&instance, || instance.metrics().to_prometheus().contains(line)).await?;
    until(&instance, || instance.metrics().tasks().all(|task| task.waiting == Some(Waiting::Records)))
        .await?;

    instance.stop().await?;
    assert!(matches!(view.all(), Err(StateError::Closed)));
    assert!(matches!(open(), Err(QueryError::NotReady)));
    Ok(())
}

/// Windows of 10 ms, sessions with a gap of 10 ms, and versions.
fn histories() -> Builder {
    let (app, step, kept) = (Builder::new("app"), Duration::from_millis(10), Duration::from_secs(60));
    let lines = app.stream::<String, String>("lines");
    let _ = lines.clone().group_by_key().window(Tumbling::of(step).grace(kept)).count("windows");
    let _ = lines.clone().group_by_key().window(Sessions::with_gap(step).grace(kept)).count("sessions");
    let _ = lines.to_table(Store::new("versions").versioned(kept));
    app
}

#[tokio::test]
async fn windows_sessions_and_versions_are_found_as_written_and_as_restored() -> Outcome {
    // The records are from 1970.
    let fixture = Fixture::with(&[("log.initial.task.delay.ms", "3600000")]).await?;
    let records =
        [("a", "first", 1), ("ab", "other", 2), ("a", "third", 17), ("a", "second", 9), ("a", "last", 50)];
    fixture.send_timed("lines", records).await?;
    let (a, ab) = (|| "a".to_owned(), || "ab".to_owned());
    for directory in ["one", "empty"] {
        let instance = fixture.connect(histories(), directory)?.exactly_once().start().await?;
        let whole = Query::of("windows").including(TopicPartition::new("lines", 0), Offset(4));
        let open = || instance.window_store::<Windowed<String>, i64>(whole.clone());
        until(&instance, || open().is_ok()).await?;
        let (windows, window) = (open()?, |key, start| Windowed::new(key, start, start + 10));
        assert_eq!(windows.fetch(&a(), ..50, 9)?, [(window(a(), 0), 2), (window(a(), 10), 1)]);
        assert_eq!(windows.fetch_all(.., 2)?, [(window(a(), 0), 2), (window(ab(), 0), 1)]);

        let sessions = instance.window_store::<Session<String>, i64>("sessions")?;
        assert_eq!(
            sessions.fetch(&a(), .., 9)?,
            [(Session::new(a(), 1, 17), 3), (Session::new(a(), 50, 50), 1)]
        );
        assert!(instance.window_store::<Session<String>, i64>("windows").is_err());

        let versions = instance.versioned_store::<String, String>("versions")?;
        let second = versions.get_as_of(&a(), 16)?.ok_or("no version")?;
        assert_eq!((&*second.value, second.valid_from, second.valid_to), ("second", 9, Some(17)));
        let values = Vec::from_iter(versions.versions(&a(), 0..=17, 9)?.into_iter().map(|it| it.value));
        assert_eq!(values, ["first", "second", "third"]);
        let elsewhere = instance.versioned_store::<String, String>(Query::of("versions").partition(1))?;
        assert!(elsewhere.get(&a())?.is_none());

        instance.stop().await?;
        assert!(matches!(sessions.fetch_all(.., 1), Err(StateError::Closed)));
    }
    Ok(())
}
