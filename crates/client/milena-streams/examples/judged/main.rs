//! The applications that the conformance suite `streams-rust` judges: `judged KEY=VALUE... smoke|relational|texts`.
//!
//! `texts` runs to the end of its input. The others run until SIGTERM, and print their status as lines of JSON.

mod relational;
mod smoke;

use std::time::Duration;

use milena_streams::{BoxError, Builder, Connect, Instance, Metrics, Topic};
use tokio::signal::unix::{SignalKind, signal};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), BoxError> {
    tracing_subscriber::fmt().with_writer(std::io::stderr).with_ansi(false).init();
    let mut words: Vec<_> = std::env::args().skip(1).collect();
    let name = words.pop().unwrap_or_default();
    let app = match name.as_str() {
        "smoke" => smoke::application(),
        "relational" => relational::application(),
        "texts" => texts(),
        _ => return Err("the last argument must be smoke, relational or texts".into()),
    };
    let mut application = app.build()?.connect("localhost:9092");
    for word in &words {
        let (key, value) = word.split_once('=').ok_or("a setting must be KEY=VALUE")?;
        application = application.set(key, value);
    }
    match name.as_str() {
        "texts" => Ok(application.run_to_end().await?),
        _ => watch(application.start().await?).await,
    }
}

/// Concatenates the parts of each key, and answers questions with the result. A part that is lost or doubled shows.
fn texts() -> Builder {
    let app = Builder::new("texts");
    let parts = app.stream(Topic::<String, String>::new("parts"));
    let texts = parts.group_by_key().reduce("texts", |text, part| text + part.as_str());
    app.stream(Topic::<String, String>::new("questions")).join(&texts, |_, text| text).to("answers");
    app
}

async fn watch(instance: Instance) -> Result<(), BoxError> {
    let (mut terminate, mut printed) = (signal(SignalKind::terminate())?, String::new());
    loop {
        let status = tokio::select! {
            biased;
            _ = terminate.recv() => return Ok(instance.stop().await?),
            result = instance.stopped() => return Ok(result?),
            () = tokio::time::sleep(Duration::from_millis(100)) => status(&instance.metrics()),
        };
        if status != printed {
            println!("{status}");
            printed = status;
        }
    }
}

fn status(metrics: &Metrics) -> String {
    let runs = metrics.workers.iter().all(|worker| worker.is_ready && !worker.tasks.is_empty());
    let recoveries: u64 = metrics.workers.iter().map(|worker| worker.recoveries).sum();
    format!(r#"{{"runs": {runs}, "tasks": {}, "recoveries": {recoveries}}}"#, metrics.tasks().count())
}
