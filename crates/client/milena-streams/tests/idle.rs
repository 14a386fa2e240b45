//! Time that passes without records.

use std::time::Duration;

use milena_streams::*;

use crate::fixture::{Fixture, Outcome};

#[tokio::test]
async fn a_window_closes_on_a_quiet_topic_that_ends_with_a_marker() -> Outcome {
    let fixture = Fixture::new().await?;
    fixture.send_timed("lines", [("k", "a", 1)]).await?;
    let app = Builder::new("app");
    let span = Duration::from_millis(10);
    app.advance_when_idle(span);
    let groups = app.stream::<String, String>("lines").group_by("by-line", |_, line| line.clone());
    groups.window(Tumbling::of(span).emit_on_close()).reduce("all", |all, line| all + line).to("out");
    let instance = fixture.connect(app, "one")?.exactly_once().start().await?;
    fixture.await_values(&instance, "a").await?;
    Ok(instance.stop().await?)
}
