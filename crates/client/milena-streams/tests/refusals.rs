//! Records that the producer takes, and the broker refuses.

use std::collections::BTreeSet;
use std::time::Duration;

use client::admin::{Effect, NewTopic};
use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome, copy};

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

#[tokio::test]
async fn a_time_that_a_changelog_refuses_costs_only_its_record() -> Outcome {
    for guarantee in ["at_least_once", "exactly_once_v2"] {
        let fixture = Fixture::new().await?;
        fixture.send_timed("lines", [("k", "1", 0), ("k", "99999999999999", 0), ("k", "2", 0)]).await?;
        let app = Builder::new("app");
        app.on_producing_error(OnError::DeadLetter("dead".into()));
        let lines = app.stream(Topic::<String, String>::new("lines").time(|line| line.parse().unwrap()));
        let windows = lines.group_by_key().window(Tumbling::of(Duration::from_secs(1)).grace(Duration::ZERO));
        windows
            .reduce("last", |_, line| line.clone())
            .to_stream()
            .select_key(|it, _| it.key.clone())
            .to("out");
        fixture.connect(app, "one")?.set("processing.guarantee", guarantee).run_to_end().in_time().await?;
        assert_eq!(fixture.results().await?, "k=2", "{guarantee}");
        let letters = BTreeSet::from_iter(fixture.read("dead").await?);
        assert_eq!(letters, [("k".into(), "99999999999999".into())].into(), "{guarantee}");
    }
    Ok(())
}

#[tokio::test]
async fn a_row_that_is_too_large_for_the_broker_or_the_producer_keeps_its_old_value() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.send_timed("lines", ["1", "2000", "2000000", "2"].map(|length| ("k", length, 0))).await?;
    let app = Builder::new("app");
    app.on_producing_error(OnError::Skip);
    let lines =
        app.stream::<String, String>("lines").map_values(|length| "x".repeat(length.parse().unwrap()));
    let store = Store::new("all").changelog_config("max.message.bytes", "1000");
    lines.group_by_key().reduce(store, |all, line| all + line).to("out");
    fixture.connect(app, "one")?.exactly_once().run_to_end().in_time().await?;
    assert_eq!(fixture.results().await?, "k=xxx");
    Ok(())
}

#[tokio::test]
async fn a_dead_letter_that_is_too_large_loses_its_value() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.send_timed("lines", [("k", &*"x".repeat(2000), 0), ("k", "a", 0)]).await?;
    let app = copy();
    app.on_producing_error(OnError::DeadLetter("dead".into()));
    fixture.connect(app, "one")?.set("max.request.size", 1000).run_to_end().in_time().await?;
    assert_eq!(fixture.values().await?, "a");
    assert_eq!(fixture.read("dead").await?, [("k".into(), String::new())]);
    Ok(())
}
