//! Records that the producer takes, and the broker refuses.

use std::collections::BTreeSet;

use client::admin::{Effect, NewTopic};
use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome};

/// An application that counts its lines and copies them to `strict`, which refuses two of them.
async fn copying(policy: OnError) -> Outcome<(Fixture, Application)> {
    let (fixture, app) = (Fixture::new().await?, Builder::new("app"));
    let configs = [("max.message.bytes", "1000"), ("cleanup.policy", "compact")];
    let configs = configs.map(|(key, value)| (key.into(), value.into())).into();
    let strict = NewTopic { name: "strict".into(), partitions: Some(1), configs, ..NewTopic::default() };
    fixture.admin.create_topics(&[strict], Effect::Apply).await?;
    fixture.send("lines", &["a", "large", "b", "keyless", "c"]).await?;
    app.on_producing_error(policy);
    let lines = app.stream::<String, String>("lines");
    let counts = lines.clone().group_by_key().count(Store::new("counts").without_cache());
    counts.map_values(|count| count.to_string()).to("out");
    lines
        .map_values(|line| line.repeat(if line == "large" { 400 } else { 1 }))
        .map(|key, line| ((key != "keyless").then_some(key), line))
        .to("strict");
    let application = fixture.connect(app, "one")?;
    Ok((fixture, application))
}

async fn keys(fixture: &Fixture, topic: &str) -> Outcome<Vec<String>> {
    Ok(fixture.read(topic).await?.into_iter().map(|(key, _)| key).collect())
}

#[tokio::test]
async fn only_the_refused_records_become_dead_letters_exactly_once() -> Outcome {
    let (fixture, application) = copying(OnError::DeadLetter("dead".into())).await?;
    application.exactly_once().run_to_end().in_time().await?;
    assert_eq!(keys(&fixture, "strict").await?, ["a", "b", "c"]);
    assert_eq!(keys(&fixture, "dead").await?, ["large", "keyless"]);
    Ok(())
}

#[tokio::test]
async fn without_transactions_the_rest_of_a_refused_batch_arrives_and_no_changelog_is_ahead() -> Outcome {
    let (fixture, application) = copying(OnError::Skip).await?;
    application.run_to_end().in_time().await?;
    assert_eq!(Vec::from_iter(BTreeSet::from_iter(keys(&fixture, "strict").await?)), ["a", "b", "c"]);
    assert_eq!(fixture.results().await?, "a=1 b=1 c=1 keyless=1 large=1");
    Ok(())
}

#[tokio::test]
async fn by_default_a_refusal_stops_the_application_and_names_the_input() -> Outcome {
    let (_fixture, application) = copying(OnError::Stop).await?;
    let error = application.run_to_end().in_time().await.unwrap_err().to_string();
    assert!(error.contains("topic lines, partition 0, offset 1") && error.contains("strict-0"), "{error}");
    Ok(())
}
