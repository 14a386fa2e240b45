//! Interactive queries and metrics.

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
