//! What stops an application, and what it recovers from.

use embedded::Api;
use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome, count, until, word_count};

#[tokio::test]
async fn a_panic_names_its_record_and_commits_nothing_of_it() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.send("lines", &["a"]).await?;
    let counting = |limit| {
        let app = Builder::new("app");
        let twice = app.stream::<String, String>("lines").flat_map_values(|line| [line.clone(), line]);
        let counts = twice.group_by_key().count("counts").to_stream().map_values(|it| it.unwrap_or(0));
        counts
            .peek(move |_, count| assert!(*count < limit, "too many"))
            .map_values(|it| it.to_string())
            .to("out");
        Outcome::Ok(fixture.connect(app, "one")?.exactly_once().set("statestore.cache.max.bytes", 0))
    };
    let error = counting(2)?.run_to_end().in_time().await.unwrap_err();
    assert_eq!(error.to_string(), "processing panicked at topic lines, partition 0, offset 0: too many");
    assert_eq!(fixture.results().await?, "");
    counting(9)?.run_to_end().in_time().await?;
    assert_eq!(fixture.results().await?, "a=2");
    Ok(())
}

#[tokio::test]
async fn each_record_counts_once_after_aborts_and_fencing() -> Outcome {
    let (fixture, app) = (Fixture::new().await?, Builder::new("app"));
    let counts = app.stream::<String, String>("lines").group_by_key().count("counts");
    counts.to_stream().map_values(|it| it.unwrap_or(0).to_string()).to("out");
    let instance = fixture.connect(app, "one")?.exactly_once().start().await?;
    fixture.send("lines", &["a"]).await?;
    until(&instance, || count(&instance, "counts", "a") == Some(1)).await?;
    let refusals = [ErrorCode::InvalidProducerEpoch, ErrorCode::ProducerFenced, ErrorCode::InvalidTxnState];
    for (expected, code) in (2..).zip(refusals) {
        let refusal =
            fixture.node.on(Api::Produce).of_client("app-StreamThread-1-producer").answer_with(code);
        fixture.send("lines", &["a"]).await?;
        until(&instance, || count(&instance, "counts", "a") == Some(expected)).await?;
        assert_eq!(refusal.strikes(), 1);
    }
    assert!(instance.metrics().workers[0].recoveries >= 3);
    instance.stop().await?;
    assert_eq!(Vec::from_iter(fixture.read("out").await?.into_iter().map(|it| it.1)), ["1", "2", "3", "4"]);
    Ok(())
}

#[tokio::test]
async fn without_transactions_a_refused_commit_repeats_the_record() -> Outcome {
    let (fixture, app) = (Fixture::new().await?, Builder::new("app"));
    app.stream::<String, String>("lines").to("out");
    let application = fixture.connect(app, "one")?;
    application.clone().run_to_end().in_time().await?;
    fixture.send("lines", &["a"]).await?;
    let refusal = fixture.node.on(Api::OffsetCommit).answer_with(ErrorCode::UnknownMemberId);
    application.run_to_end().in_time().await?;
    assert_eq!((refusal.strikes(), fixture.read("out").await?.len()), (1, 2));
    Ok(())
}

#[tokio::test]
async fn a_result_that_is_too_large_becomes_a_dead_letter_in_the_transaction() -> Outcome {
    let (fixture, app) = (Fixture::new().await?, Builder::new("app"));
    fixture.send("lines", &["a", "large", "b"]).await?;
    app.on_producing_error(OnError::DeadLetter("dead".into()));
    let grow = |line: String| line.repeat(if line == "large" { 300_000 } else { 1 });
    app.stream::<String, String>("lines").map_values(grow).to("out");
    fixture.connect(app, "one")?.exactly_once().run_to_end().in_time().await?;
    assert_eq!(fixture.results().await?, "a=a b=b");
    assert_eq!(fixture.read("dead").await?, [("large".into(), "large".into())]);
    Ok(())
}

#[tokio::test]
async fn missing_topics_and_missing_streams_groups_are_named() -> Outcome {
    let fixture = Fixture::with(&[("group.coordinator.rebalance.protocols", "classic,consumer")]).await?;
    let error = fixture.connect(word_count(), "one")?.run_to_end().in_time().await.unwrap_err();
    assert!(matches!(error, StreamsError::NoStreamsGroups), "{error}");

    let app = Builder::new("app");
    app.stream::<String, String>("absent").to("out");
    let error = fixture.connect(app, "one")?.start().await.unwrap_err();
    assert!(error.to_string().ends_with("create the missing topics absent"), "{error}");
    Ok(())
}
