//! Mistakes of operators and producers that change results, and that only the log can show.

use std::io::Write;
use std::sync::{Mutex, Once};

use milena_streams::registry::Registry;
use milena_streams::*;
use topology::runtime::partition_of;
use tracing_subscriber::filter::LevelFilter;

use crate::fixture::{Fixture, InTime, Outcome};

/// The warnings of all tests: workers have their own threads, so the subscriber has to be global.
struct Log;

static TEXT: Mutex<Vec<u8>> = Mutex::new(Vec::new());

impl Log {
    fn start() -> Self {
        static START: Once = Once::new();
        START.call_once(|| {
            tracing_subscriber::fmt()
                .with_max_level(LevelFilter::WARN)
                .with_ansi(false)
                .with_writer(|| Self)
                .init()
        });
        Self
    }

    fn count(&self, message: &str, subject: &str) -> usize {
        let text = TEXT.lock().expect("no writer has panicked");
        String::from_utf8_lossy(&text)
            .lines()
            .filter(|it| it.contains(message) && it.contains(subject))
            .count()
    }
}

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        TEXT.lock().expect("no writer has panicked").write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[tokio::test]
async fn a_join_names_the_topic_with_another_partitioner() -> Outcome {
    let log = Log::start();
    let fixture = Fixture::new().await?;
    let keys = Vec::from_iter((0..100).map(|key| key.to_string()));
    let app = Builder::new("app");
    for (name, homes) in [("java", [0, 0]), ("other", [1, 1]), ("mixed", [0, 1])] {
        let topics = [format!("{name}-stream"), format!("{name}-table")];
        for (topic, home) in topics.iter().zip(homes) {
            fixture.create(topic, 2).await?;
            let placed = keys.iter().filter(|key| partition_of(key.as_bytes(), 2).0 == home);
            fixture.send_timed(topic, placed.map(|key| (&**key, "", fixture.node.clock().now_ms()))).await?;
        }
        let table = app.table::<String, String>(format!("{name}-rows"), &topics[1]);
        app.stream::<String, String>(&topics[0]).join(&table, |value, _| value).to("out");
    }
    fixture.connect(app, "one")?.run_to_end().in_time().await?;
    let is_named = |topic| log.count("another partitioner", topic) > 0;
    assert_eq!(["java-", "other-", "mixed-stream", "mixed-table"].map(is_named), [false, false, false, true]);
    Ok(())
}

#[tokio::test]
async fn state_without_offsets_stops_the_instance_unless_an_offset_reset_is_set() -> Outcome {
    let log = Log::start();
    let fixture = Fixture::new().await?;
    fixture.send("lines", &["a"]).await?;
    let app = Builder::new("forgetful");
    let _ = app.stream::<String, String>("lines").group_by_key().count("counts");
    let application = fixture.connect(app, "one")?.exactly_once();
    application.clone().run_to_end().in_time().await?;
    assert_eq!(log.count("state but no offsets", "forgetful"), 0);
    async {
        while !fixture
            .admin
            .delete_groups(&["forgetful".into()])
            .await
            .is_ok_and(|it| it["forgetful"].is_ok())
        {}
    }
    .in_time()
    .await;
    let empty = tempfile::tempdir()?;
    for instance in [application.clone(), application.clone().set("state.dir", empty.path().display())] {
        let error = instance.run_to_end().in_time().await.unwrap_err();
        assert!(error.to_string().contains("has rows, but the group forgetful has no offsets"), "{error}");
    }
    application.set("auto.offset.reset", "earliest").run_to_end().in_time().await?;
    assert_ne!(log.count("state but no offsets", "forgetful"), 0);
    Ok(())
}

#[test]
fn keys_with_another_schema_id_are_reported_once() -> Outcome {
    let log = Log::start();
    let registry = Registry::in_memory();
    let topic = |schema| Topic::<i32, String>::with_codecs("two-ids", registry.avro(schema), Text);
    let app = Builder::new("app");
    let _ = app.table("rows", topic(r#""int""#));
    let mut driver = TestDriver::new(&app.build()?);
    for (schema, warnings) in [(r#""int""#, 0), (r#"{"type": "int", "doc": "a key"}"#, 1)] {
        driver.send_all(topic(schema), [1, 2].map(|key| (key, String::new())))?;
        assert_eq!(log.count("two schema ids", "two-ids"), warnings);
    }
    Ok(())
}
