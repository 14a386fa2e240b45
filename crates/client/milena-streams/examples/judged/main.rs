//! The applications that the conformance suites judge: `judged KEY=VALUE... [check-port|dry-run|migrate] APPLICATION`.
//!
//! `texts` and `orders` run to the ends of their inputs. The others run until SIGTERM, and print their status as lines of JSON.

mod optimized;
mod relational;
mod smoke;
mod takeover;

use std::time::Duration;

use milena_streams::{BoxError, Builder, Connect, Instance, Metrics, Migration, Topic};
use tokio::signal::unix::{SignalKind, signal};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), BoxError> {
    tracing_subscriber::fmt().with_writer(std::io::stderr).with_ansi(false).init();
    let mut arguments: Vec<_> = std::env::args().skip(1).collect();
    let name = arguments.pop().unwrap_or_default();
    let verb = arguments.pop_if(|word| !word.contains('='));
    let app = match name.as_str() {
        "smoke" => smoke::application(),
        "optimized" => optimized::application(),
        "relational" => relational::application(),
        "words" => words(),
        "texts" => texts(),
        "extended" => takeover::extended(),
        "mistaken" => takeover::mistaken(),
        "orders" => takeover::orders()?,
        _ => return Err(format!("there is no application {name:?}").into()),
    };
    let mut application = app.build()?.connect("localhost:9092");
    for word in &arguments {
        let (key, value) = word.split_once('=').ok_or("a setting must be KEY=VALUE")?;
        application = application.set(key, value);
    }
    match (verb.as_deref(), name.as_str()) {
        (Some("check-port"), _) => println!("{}", application.check_port().await?),
        (Some("dry-run"), _) => println!("{}", application.migrate(Migration::new().dry_run()).await?),
        (Some("migrate"), _) => println!("{}", application.migrate(Migration::new()).await?),
        (Some(other), _) => return Err(format!("there is no verb {other:?}").into()),
        (None, "texts" | "orders") => application.run_to_end().await?,
        (None, _) => watch(application.start().await?).await?,
    }
    Ok(())
}

fn words() -> Builder {
    let app = Builder::new("words");
    app.stream(Topic::<(), String>::new("lines"))
        .flat_map_values(|line| line.split_whitespace().map(str::to_owned).collect::<Vec<_>>())
        .group_by("by-word", |_, word| word.clone())
        .count("counts")
        .to("counts");
    app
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
