//! The codecs of a schema registry, with Milena's registry. The suite `streams-rust` exchanges records with another client.

use std::future::pending;

use milena_streams::registry::{Registry, SchemaCodec};
use milena_streams::*;
use registry_client::{Deleted, RegistryClient};
use tokio::net::TcpSocket;

use crate::fixture::{Fixture, InTime, Outcome, until};

const AVRO: &str = r#"{"type": "record", "name": "Order", "fields": [{"name": "cents", "type": "long"}]}"#;
const PROTOBUF: &str = r#"syntax = "proto3"; message Order { int64 cents = 1; }"#;
const JSON: &str = r#"{"type": "object", "properties": {"cents": {"type": "integer", "maximum": 99}}}"#;

#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
#[serde(default)]
struct Order {
    cents: i64,
}

impl Data for Order {
    type Codec = Json;
}

/// The port of a registry that is down, and its URL.
fn reserve() -> Outcome<(TcpSocket, String)> {
    let socket = TcpSocket::new_v4()?;
    socket.bind("127.0.0.1:0".parse()?)?;
    let url = format!("http://{}", socket.local_addr()?);
    Ok((socket, url))
}

fn serve(fixture: &Fixture, socket: TcpSocket) -> Outcome {
    let setup = registry_service::Setup::plain(fixture.node.bootstrap(), socket.listen(16)?.into_std()?)?;
    tokio::spawn(registry_service::serve(setup, Box::pin(pending())));
    Ok(())
}

fn with_dead_letters(id: &str) -> Builder {
    let app = Builder::new(id);
    app.on_decoding_error(OnError::DeadLetter("dead".into()));
    app.on_producing_error(OnError::DeadLetter("dead".into()));
    app
}

/// Writes the numbers in `lines` to `orders`.
fn writer(codec: SchemaCodec) -> Builder {
    let app = with_dead_letters("writer");
    let orders = app
        .stream::<String, String>("lines")
        .map_values(|line| Order { cents: line.parse().expect("a number") });
    orders.to(Topic::with_codecs("orders", Text, codec));
    app
}

/// Adds up `orders`, with a schema in each place.
fn sum(registry: &Registry, key_schema: &str) -> Builder {
    let app = with_dead_letters("app");
    app.stream(Topic::<String, Order>::with_codecs("orders", Text, registry.latest()))
        .group_by(
            Repartition::with_codecs("all", registry.avro(key_schema), registry.protobuf(PROTOBUF)),
            |_, _| 7,
        )
        .reduce(Store::with_codec("sums", registry.avro(AVRO)), |sum, order| Order {
            cents: sum.cents + order.cents,
        })
        .to(Topic::with_codecs("out", Json, registry.json_schema(JSON)));
    app
}

async fn cluster() -> Outcome<Fixture> {
    let fixture = Fixture::new().await?;
    fixture.create("orders", 1).await?;
    fixture.create("dead", 1).await?;
    fixture.send("lines", &["20", "0", "22"]).await?;
    Ok(fixture)
}

async fn until_waiting(instance: &Instance) -> Outcome {
    let reason = "no schema for the values of orders: no connection to the schema registry";
    until(instance, || instance.metrics().to_prometheus().contains(reason)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn tasks_wait_for_the_registry_and_only_bad_records_become_dead_letters() -> Outcome {
    let fixture = cluster().await?;
    let (socket, url) = reserve()?;
    let writing = fixture.connect(writer(Registry::new(&url)?.avro(AVRO)), "one")?.start().await?;
    until_waiting(&writing).await?;
    serve(&fixture, socket)?;
    until(&writing, || writing.metrics().tasks().any(|task| task.processed == 3)).await?;
    writing.stop().await?;
    fixture.send("orders", &["\0\0\0\0c: an unknown id", "no id", "\0\0\0\0\x01"]).await?;

    let (socket, url) = reserve()?;
    let registry = Registry::new(&url)?;
    let reading = fixture.connect(sum(&registry, r#""int""#), "one")?.exactly_once().start().await?;
    until_waiting(&reading).await?;
    serve(&fixture, socket)?;
    until(&reading, || {
        reading.store("sums").is_ok_and(|it| it.get(&7).ok().flatten() == Some(Order { cents: 42 }))
    })
    .await?;
    until(&reading, || reading.metrics().tasks().flat_map(|task| task.dropped.values()).sum::<u64>() == 3)
        .await?;
    reading.stop().await?;
    assert_eq!(fixture.results().await?, "7=\0\0\0\0\x04{\"cents\":42}");
    assert_eq!(fixture.read("dead").await?.len(), 3);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn subjects_have_javas_names_and_neither_a_check_nor_a_refused_schema_changes_anything() -> Outcome {
    let (fixture, (socket, url)) = (cluster().await?, reserve()?);
    serve(&fixture, socket)?;
    let (registry, client) = (Registry::new(&url)?, RegistryClient::new(&url)?);
    for app in [writer(registry.avro(AVRO)), sum(&registry, r#""int""#)] {
        fixture.connect(app, "one")?.run_to_end().in_time().await?;
    }
    assert_eq!(
        client.subjects(Deleted::Hidden).await?.join(" "),
        "app-all-repartition-key app-all-repartition-value app-sums-changelog-key app-sums-changelog-value orders-value out-value"
    );

    for (key_schema, expected) in [(r#""int""#, &[][..]), (r#""long""#, &[FindingKind::UnequalKey])] {
        let report = fixture.connect(sum(&registry, key_schema), "one")?.check_port().await?;
        assert_eq!(Vec::from_iter(report.findings.iter().map(|it| it.kind)), expected, "{report}");
    }
    assert_eq!(client.versions("app-sums-changelog-key", Deleted::Hidden).await?, [1]);

    fixture.send("lines", &["1"]).await?;
    let narrower = writer(registry.avro(&AVRO.replace("long", "int")));
    let error = fixture.connect(narrower, "one")?.run_to_end().in_time().await.unwrap_err().to_string();
    assert!(error.contains("incompatible"), "{error}");
    assert_eq!(fixture.read("dead").await?, []);
    Ok(())
}

#[test]
fn the_test_driver_needs_no_network() -> Outcome {
    let registry = Registry::in_memory();
    let mut driver = TestDriver::new(&sum(&registry, r#""int""#).build()?);
    for codec in [registry.avro(AVRO), registry.protobuf(PROTOBUF), registry.json_schema(JSON)] {
        driver.send(Topic::with_codecs("orders", Text, codec), "a".to_owned(), Order { cents: 40 })?;
        driver.crash()?;
    }
    let sums = driver.read(Topic::with_codecs("out", Json, registry.latest()))?;
    assert_eq!(sums, [(7, Order { cents: 40 }), (7, Order { cents: 80 })]);
    assert_eq!(driver.read::<Option<Vec<u8>>, Option<Vec<u8>>>("dead")?.len(), 1, "120 is above the maximum");
    Ok(())
}

#[test]
fn an_id_in_a_header_is_read_and_does_not_mislead_later_readers() -> Outcome {
    let (registry, app) = (Registry::in_memory(), Builder::new("app"));
    let topic = |name| Topic::<i32, Order>::with_codecs(name, BigEndian, registry.avro(AVRO));
    let (left, right) = (app.table("left", topic("a")), app.table("right", topic("b")));
    left.join_by_foreign_key(&right, "join", |_, _| Some(1), |a, b| Order { cents: a.cents + b.cents })
        .to(topic("out"));
    let mut driver = TestDriver::new(&app.build()?);
    driver.send(topic("b"), 1, Order { cents: 40 })?;
    let mut record = Record::new(5, vec![4_u8], 0);
    record.headers.push("__value_schema_id", [0, 0, 0, 0, 1]);
    driver.send_record("a", record)?;
    assert_eq!(driver.read(topic("out"))?, [(5, Order { cents: 42 })]);
    Ok(())
}

#[test]
fn a_setting_without_effect_is_refused() {
    let error = Registry::with_settings(&[("auto.register.schemas", "false")]).unwrap_err();
    assert!(error.to_string().starts_with("auto.register.schemas:"), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_table_without_its_own_changelog_registers_nothing_for_its_input() -> Outcome {
    let fixture = cluster().await?;
    let (socket, url) = reserve()?;
    serve(&fixture, socket)?;
    let registry = Registry::new(&url)?;
    fixture.connect(writer(registry.avro(AVRO)), "one")?.run_to_end().in_time().await?;
    // The subject of the input would refuse this schema. `latest` still finds that subject.
    for (directory, codec) in [
        ("one", registry.json_schema(JSON)),
        ("two", registry.json_schema(JSON)),
        ("three", registry.latest()),
    ] {
        let app = Builder::new("app");
        let _ = app.table(
            Store::new("rows").source_as_changelog(),
            Topic::<String, Order>::with_codecs("orders", Text, codec),
        );
        fixture.connect(app, directory)?.run_to_end().in_time().await?;
    }
    assert_eq!(
        RegistryClient::new(&url)?.subjects(Deleted::Hidden).await?,
        ["app-rows-changelog-value", "orders-value"]
    );
    Ok(())
}
