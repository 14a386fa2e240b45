//! Runs that stop at the current end of their inputs.

use client::consumer::Consumer;
use milena_streams::*;
use tokio::sync::watch;

use crate::fixture::{Fixture, InTime, Outcome, word_count};

#[tokio::test]
async fn words_are_counted_with_both_guarantees_and_the_repartition_topic_is_purged() -> Outcome {
    let fixture = Fixture::new().await?;
    for (guarantee, expected) in
        [("at_least_once", "be=2 not=1 or=1 to=2"), ("exactly_once_v2", "be=4 not=2 or=2 to=4")]
    {
        fixture.send("lines", &["To be or", "not to be"]).await?;
        let application = fixture.connect(word_count(), "one")?.set("num.stream.threads", 2);
        application.set("processing.guarantee", guarantee).run_to_end().in_time().await?;
        assert_eq!(fixture.results().await?, expected);
    }
    let consumer = Consumer::builder(fixture.node.bootstrap()).build()?;
    let partitions = [0, 1].map(|index| TopicPartition::new("app-by-word-repartition", index));
    assert!(consumer.beginning_offsets(&partitions).await?.values().map(|it| it.0).sum::<i64>() >= 12);
    Ok(())
}

#[tokio::test]
async fn a_run_waits_for_async_calls_but_not_for_later_records() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.send("lines", &["early"]).await?;
    let (step, app) = (watch::Sender::new("started"), Builder::new("app"));
    let of_calls = step.clone();
    let call = move |line: String| {
        of_calls.send_replace("called");
        let mut step = of_calls.subscribe();
        tokio::spawn(async move {
            drop(step.wait_for(|step| *step == "sent").await);
            line.to_uppercase()
        })
    };
    app.stream::<String, String>("lines").map_values_async("calls", Calls::at_most(4), call).to("out");
    let run = tokio::spawn(fixture.connect(app, "one")?.exactly_once().run_to_end().in_time());
    step.subscribe().wait_for(|step| *step == "called").await?;
    fixture.send("lines", &["late"]).await?;
    step.send_replace("sent");
    run.await??;
    assert_eq!(fixture.results().await?, "early=EARLY");
    Ok(())
}

#[tokio::test]
async fn global_tables_are_loaded_first_and_sources_may_have_fewer_partitions() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.create("known", 3).await?;
    fixture.create("more", 1).await?;
    for (topic, texts) in [("lines", ["a", "b"]), ("more", ["c", "d"]), ("known", ["a", "d"])] {
        fixture.send(topic, &texts).await?;
    }
    let app = Builder::new("app");
    let known = app.global_table::<String, String>("known", "known");
    let all = app.stream::<String, String>("lines").merge(app.stream::<String, String>("more"));
    all.join_global(&known, |key, _| Some(key.clone()), |line, row| line + &row).to("out");
    fixture.connect(app, "one")?.run_to_end().in_time().await?;
    assert_eq!(fixture.results().await?, "a=aa d=dd");
    Ok(())
}
