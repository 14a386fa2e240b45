//! `nexmark SERVERS`: runs the commands on its standard input, and answers each with a line of JSON (../README.md).

mod events;
mod inputs;
mod model;
mod queries;

use std::collections::BTreeMap;

use milena_streams::{BoxError, Builder, Connect, Instance, Role};
use serde::Deserialize;

#[derive(Deserialize)]
#[serde(tag = "do", rename_all = "lowercase")]
enum Command {
    Start { query: String, name: String, settings: BTreeMap<String, String> },
    Status,
    Stop,
    Write(inputs::Input),
}

#[tokio::main(worker_threads = 1)]
async fn main() -> Result<(), BoxError> {
    let servers = std::env::args().nth(1).ok_or("usage: nexmark SERVERS")?;
    let mut instance: Option<Instance> = None;
    for line in std::io::stdin().lines() {
        match serde_json::from_str(&line?)? {
            Command::Start { query, name, settings } => {
                let app = Builder::new(name.as_str());
                queries::by_name(&query).ok_or("there is no such query")?(&app, &name);
                let application = app.build()?.connect(&servers);
                let application =
                    settings.into_iter().fold(application, |it, (key, value)| it.set(key, value));
                instance.insert(application.start().await?).ready().await?;
            }
            Command::Status => {}
            Command::Stop => instance.take().ok_or("nothing runs")?.stop().await?,
            Command::Write(input) => input.write(&servers).await?,
        }
        let has_standby = |it: &Instance| it.metrics().tasks().any(|task| task.role == Role::Standby);
        println!(r#"{{"has_standby": {}}}"#, instance.as_ref().is_some_and(has_standby));
    }
    Ok(())
}
