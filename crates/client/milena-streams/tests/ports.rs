//! `check_port`. The suite `streams-rust` tries it on an application in Java.

use std::time::Duration;

use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome};

async fn findings(fixture: &Fixture, app: Builder) -> Outcome<Vec<String>> {
    let report = fixture.connect(app, "port")?.check_port().in_time().await?;
    Ok(report.findings.iter().map(|finding| format!("{:?} {}", finding.kind, finding.topic)).collect())
}

fn counting<K: Data>(through: Repartition<K, String>, store: Store<K, i64>, key: fn(String) -> K) -> Builder {
    let app = Builder::new("app");
    let lines = app.stream::<String, String>("lines");
    let _ = lines.group_by(through, move |_, line| key(line.clone())).count(store);
    app
}

#[tokio::test]
async fn each_mistake_of_a_port_is_found() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.send("lines", &["[1, 2]", "[3, 4]", "[5, 6]", "[7, 8]"]).await?;
    let to_first = || Repartition::new("keyed").partition_by(|_, _| 0);
    let original = || counting(to_first(), "counts".into(), String::from);
    assert_eq!(findings(&fixture, original()).await?, ["NoOffsets lines", "EmptyStore app-counts-changelog"]);
    fixture.connect(original(), "one")?.exactly_once().run_to_end().in_time().await?;

    for (through, store, expected) in [
        (to_first(), Store::new("counts"), &[][..]),
        (
            to_first(),
            Store::new("sums"),
            &["EmptyStore app-sums-changelog", "UnreadChangelog app-counts-changelog"],
        ),
        (to_first(), Store::with_codec("counts", Json), &["Undecodable app-counts-changelog"]),
        (Repartition::new("keyed"), Store::new("counts"), &["WrongPartition app-counts-changelog"]),
        (
            to_first().partitions(3),
            Store::new("counts"),
            &["PartitionCount app-counts-changelog", "PartitionCount app-keyed-repartition"],
        ),
    ] {
        assert_eq!(findings(&fixture, counting(through, store, String::from)).await?, expected);
    }
    let with_pairs = counting("keyed".into(), "counts".into(), |_| (0, 0));
    assert_eq!(
        fixture.connect(with_pairs, "port")?.check_port().await?.to_string(),
        "app-counts-changelog: in 4 of 4 records, as at partition 0, offset 0: the key `[1, 2]` would be written as `[1,2]`\n  \
         Old and new records would count as different keys. The codec must write equal bytes.\n\
         Findings: 1. Records examined: 8. Topics: 3.\n\
         No records to examine in: app-keyed-repartition."
    );
    Ok(())
}

#[tokio::test]
async fn outputs_are_encoded_and_partitioned_again() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.send("lines", &["[1, 2]"]).await?;
    for (partition, expected) in [(0, "UnequalValue lines"), (1, "WrongPartition lines")] {
        let app = Builder::new("app");
        let output = Topic::new("lines").partition_by(move |_, _, _| [partition]);
        app.stream::<String, (i32, i32)>("absent").to(output);
        assert_eq!(findings(&fixture, app).await?, ["MissingSource absent", expected]);
    }
    Ok(())
}

#[tokio::test]
async fn an_application_with_all_kinds_of_stores_fits_itself() -> Outcome {
    let (fixture, app, hour) = (Fixture::new().await?, Builder::new("app"), Duration::from_secs(3600));
    fixture.send("lines", &["a", "bb", "ccc", "a"]).await?;
    let lengths =
        app.stream::<String, String>("lines").map(|key, _| (key.len() as i32, 1_i64)).repartition("keyed");
    let grouped = || lengths.clone().group_by_key();
    let _ = grouped().window(Tumbling::of(hour)).count("hours").suppress("final", Until::window_closes());
    let _ = grouped().window(Sessions::with_gap(hour)).count("visits");
    let (counts, versions) =
        (grouped().count("counts"), lengths.clone().to_table(Store::new("versions").versioned(2 * hour)));
    let _ = counts.join_by_foreign_key(&versions, "foreign", |_, count| Some(*count as i32), |a, b| a + b);
    let _ = lengths.clone().join_with_grace(&versions, JoinGrace::new("delayed", hour), |a, b| a + b);
    let odd = lengths.clone().filter(|key, _| key % 2 == 1);
    let _ = lengths.left_join_stream(odd, "pairs", JoinWindow::of(hour), |a, _| *a);
    let application = fixture.connect(app, "one")?;
    application.clone().run_to_end().in_time().await?;

    let report = application.check_port().in_time().await?;
    assert!(report.findings.is_empty(), "{report}");
    let changelogs =
        report.sampled.iter().filter(|(topic, count)| topic.ends_with("-changelog") && **count > 0);
    assert_eq!(changelogs.count(), 10, "{:?}", report.sampled);
    Ok(())
}
