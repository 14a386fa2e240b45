//! A full memory budget.

use milena_streams::*;

use crate::fixture::{Fixture, Outcome, until};

const BUDGET_BYTES: usize = 16 << 20;
const ROW_BYTES: usize = 32 << 10;
const ROWS: usize = BUDGET_BYTES / ROW_BYTES;

#[tokio::test]
async fn a_full_budget_brings_early_commits_and_loses_nothing() -> Outcome {
    let fixture = Fixture::new().await?;
    let keys: Vec<_> = (0..ROWS).map(|row| format!("{row:04}")).collect();
    fixture.send_timed("lines", keys.iter().map(|key| (&**key, "", fixture.node.clock().now_ms()))).await?;
    let row = |key: &String| key.repeat(ROW_BYTES / key.len());
    let start = async |directory| {
        let app = Builder::new("app");
        let lines = app.stream::<String, String>("lines").group_by_key();
        let _ = lines.aggregate("rows", String::new, move |key, _, _| row(key));
        let application = fixture.connect(app, directory)?.set("commit.interval.ms", 3_600_000);
        Outcome::Ok(application.set("memory.max.bytes", BUDGET_BYTES).start().await?)
    };

    // A quarter of the budget is for uncommitted writes, and nothing else would cause a commit.
    let instance = start("one").await?;
    let is_done =
        |task: &TaskMetrics| task.processed == ROWS as u64 && task.buffered_bytes <= BUDGET_BYTES / 4;
    until(&instance, || instance.metrics().tasks().any(is_done)).await?;
    assert!(instance.metrics().workers[0].commits >= 2, "{:?}", instance.metrics());
    instance.stop().await?;

    let restored = start("empty").await?;
    until(&restored, || restored.store::<String, String>("rows").is_ok()).await?;
    let rows = restored.store::<String, String>("rows")?;
    for key in &keys {
        assert!(rows.get(key)? == Some(row(key)), "{key}");
    }
    Ok(restored.stop().await?)
}
