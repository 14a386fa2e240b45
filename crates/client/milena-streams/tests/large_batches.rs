//! Small batches that unpack to much memory.

use client::producer::{Producer, ProducerRecord};
use milena_streams::*;

use crate::fixture::{Fixture, InTime, Outcome};

/// Writes one compressed batch to `lines`, with a record of so many MiB for each key.
async fn send_batch(fixture: &Fixture, records: &[(&str, usize)]) -> Outcome {
    let producer = Producer::builder(fixture.node.bootstrap())
        .set("compression.type", "zstd")
        .set("linger.ms", "600000")
        .set("delivery.timeout.ms", "1200000");
    let sizes = ["batch.size", "max.request.size", "buffer.memory"];
    let producer = sizes.into_iter().fold(producer, |it, key| it.set(key, "400000000")).build()?;
    let mut deliveries = Vec::new();
    for (key, mebibytes) in records {
        let value = vec![0; mebibytes << 20];
        let record = ProducerRecord {
            topic: "lines",
            partition: Some(PartitionIndex(0)),
            key: Some(key.as_bytes()),
            value: Some(&value),
            ..Default::default()
        };
        deliveries.push(producer.send(record).await?);
    }
    producer.flush().await;
    for delivery in deliveries {
        delivery.wait().await?;
    }
    Ok(())
}

#[tokio::test]
async fn all_records_of_a_batch_above_the_memory_budget_arrive() -> Outcome {
    let fixture = Fixture::new().await?;
    send_batch(&fixture, &[("a", 3); 90]).await?;
    let app = Builder::new("app");
    app.stream::<String, Vec<u8>>("lines").map_values(|bytes| (bytes.len() >> 20).to_string()).to("out");
    fixture.connect(app, "one")?.exactly_once().run_to_end().in_time().await?;
    assert_eq!(fixture.values().await?, ["3"; 90].join(" "));
    Ok(())
}

#[tokio::test]
async fn a_global_table_gets_all_rows_of_a_large_batch() -> Outcome {
    let fixture = Fixture::new().await?;
    let keys = ["a", "b", "c", "d", "e"];
    send_batch(&fixture, &keys.map(|key| (key, 5))).await?;
    fixture.create("asks", 1).await?;
    fixture.send("asks", &keys).await?;
    let app = Builder::new("app");
    let rows = app.global_table::<String, Vec<u8>>("rows", "lines");
    app.stream::<String, String>("asks")
        .join_global(&rows, |key, _| Some(key.clone()), |_, row| (row.len() >> 20).to_string())
        .to("out");
    fixture.connect(app, "one")?.run_to_end().in_time().await?;
    assert_eq!(fixture.results().await?, "a=5 b=5 c=5 d=5 e=5");
    Ok(())
}

#[tokio::test]
async fn a_record_that_is_too_large_to_unpack_follows_the_policy_also_in_a_restore() -> Outcome {
    let fixture = Fixture::new().await?;
    send_batch(&fixture, &[("a", 0), ("huge", 101), ("later", 0)]).await?;
    fixture.send("lines", &["b"]).await?;
    let table = |policy, directory| {
        let app = Builder::new("app");
        app.on_decoding_error(policy);
        app.table::<String, String>(Store::new("rows").source_as_changelog(), "lines").to("out");
        fixture.connect(app, directory).map(Application::exactly_once)
    };
    let error = table(OnError::Stop, "one")?.run_to_end().in_time().await.unwrap_err();
    assert!(error.to_string().contains("offset 1: the offsets 1 to 1 cannot be unpacked"), "{error}");
    for directory in ["one", "empty"] {
        table(OnError::DeadLetter("dead".into()), directory)?.run_to_end().in_time().await?;
        assert_eq!(fixture.results().await?, "a= b=b later=");
        assert_eq!(fixture.read("dead").await?.len(), 1);
    }
    Ok(())
}
