//! A store without a changelog is never stale.

use milena_streams::*;

use crate::fixture::{Fixture, Outcome, count, until};

/// Counts the record at `offset` with the state directory `instance`. Returns the count, and whether the store was emptied.
async fn count_on(fixture: &Fixture, instance: &str, offset: i64) -> Outcome<(Option<i64>, bool)> {
    fixture.send("lines", &["a"]).await?;
    let app = Builder::new("app");
    let _ =
        app.stream::<String, String>("lines").group_by_key().count(Store::new("counts").without_changelog());
    let instance = fixture.connect(app, instance)?.exactly_once().start().await?;
    let query = Query::of("counts").including(TopicPartition::new("lines", 0), Offset(offset));
    until(&instance, || count(&instance, query.clone(), "a").is_some()).await?;
    let is_emptied = instance.metrics().tasks().any(|task| task.emptied_stores == ["counts"]);
    let found = count(&instance, query, "a");
    instance.stop().await?;
    Ok((found, is_emptied))
}

#[tokio::test]
async fn the_store_outlives_a_restart_but_not_another_owner() -> Outcome {
    let fixture = Fixture::new().await?;
    assert_eq!(count_on(&fixture, "one", 0).await?, (Some(1), false));
    assert_eq!(count_on(&fixture, "one", 1).await?, (Some(2), false));
    assert_eq!(count_on(&fixture, "two", 2).await?, (Some(1), true));
    assert_eq!(count_on(&fixture, "one", 3).await?, (Some(1), true));
    assert_eq!(count_on(&fixture, "one", 4).await?, (Some(2), false));
    Ok(())
}
