//! `kafka-client-metrics` (KIP-714).

use std::iter::once;

use client::admin::{
    Admin, ConfigChange, ConfigEntry, ConfigOperation, ConfigResource, Effect, ResourceType,
};

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Outcome, all, failed, illegal};
use crate::print::{joined, or};
use crate::say;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};

const SYNTAX: Syntax = Syntax {
    name: "kafka-client-metrics",
    about: "Lists, describes, changes and deletes the subscriptions to the metrics of clients.",
    flags: &[
        SERVER,
        COMMAND_CONFIG,
        switch("list", "Print the names of subscriptions."),
        switch("describe", "Print the settings of subscriptions."),
        switch("alter", "Create or change a subscription. An empty value removes a setting."),
        switch("delete", "Delete a subscription."),
        value("name", "NAME", "The subscription."),
        switch("generate-name", "Give the new subscription a random name."),
        value("interval", "MS", "How often clients send their metrics."),
        value("metrics", "PREFIX,...", "The metrics, by the beginnings of their names."),
        value(
            "match",
            "KEY=PATTERN,...",
            "The clients, by client_id, client_instance_id, client_software_name and others.",
        ),
    ],
};

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    let action = options
        .action(&["alter", "delete", "describe", "list"], "--alter, --delete, --describe or --list.")?;
    check(&options, action)?;
    let done = connect::run(async {
        let admin = connect::admin(&options)?;
        connect::reach(&admin, "listConfigResources").await?;
        match action {
            "alter" => alter(&admin, &options).await,
            "delete" => delete(&admin, options.text("name")?).await,
            "describe" => describe(&admin, options.one("name")?).await,
            _ => names(&admin).await.map(|names| say!("{}", names.join("\n"))),
        }
    });
    done.map_err(|stop| stop.while_executing("client metrics"))
}

fn check(options: &Options, action: &str) -> Outcome {
    if !options.has(SERVER.name) {
        return Err(illegal("--bootstrap-server must be specified."));
    }
    options.exclude("list", &["name"])?;
    if action != "alter" {
        options.exclude(action, &["generate-name", "interval", "match", "metrics"])?;
    }
    let interval = options.text("interval")?;
    match action {
        "alter" if options.count(&["name", "generate-name"]) != 1 => {
            Err(illegal("One of --name or --generate-name must be specified with --alter."))
        }
        "alter" if !interval.is_empty() && interval.parse::<i32>().is_err() => {
            Err(illegal("Invalid interval value. Enter an integer, or leave empty to reset."))
        }
        "delete" if !options.has("name") => {
            Err(illegal("A client metrics resource name must be specified with --delete."))
        }
        _ => Ok(()),
    }
}

async fn names(admin: &Admin) -> Outcome<Vec<String>> {
    Ok(admin
        .list_config_resources(&[ResourceType::ClientMetrics])
        .await?
        .into_iter()
        .map(|it| it.name)
        .collect())
}

async fn entries(admin: &Admin, name: &str) -> Outcome<Vec<ConfigEntry>> {
    let described = admin.describe_configs(&[ConfigResource::new(ResourceType::ClientMetrics, name)]).await?;
    Ok(all(described)?.into_iter().flat_map(|(_, entries)| entries).collect())
}

async fn change(admin: &Admin, name: &str, changes: Vec<ConfigChange>) -> Outcome {
    let changes = once((ConfigResource::new(ResourceType::ClientMetrics, name), changes)).collect();
    all(admin.incremental_alter_configs(&changes, Effect::Apply).await?).map(drop)
}

async fn alter(admin: &Admin, options: &Options) -> Outcome {
    let name = match options.one("name")? {
        Some(name) => name.to_owned(),
        None => connection::entropy().map_err(failed)?.new_id().to_string(),
    };
    let keys = [("interval", "interval.ms"), ("metrics", "metrics"), ("match", "match")];
    let changes = keys.into_iter().filter(|(flag, _)| options.has(flag)).map(|(flag, key)| {
        let value = joined(
            options.all(flag).into_iter().flat_map(|text| text.split(',')).filter(|part| !part.is_empty()),
            ",",
        );
        let operation = if value.is_empty() { ConfigOperation::Delete } else { ConfigOperation::Set(value) };
        ConfigChange { name: key.to_owned(), operation }
    });
    change(admin, &name, changes.collect()).await?;
    say!("Altered client metrics config for {name}.");
    Ok(())
}

async fn delete(admin: &Admin, name: &str) -> Outcome {
    let deleted = |entry: ConfigEntry| ConfigChange { name: entry.name, operation: ConfigOperation::Delete };
    change(admin, name, entries(admin, name).await?.into_iter().map(deleted).collect()).await?;
    say!("Deleted client metrics config for {name}.");
    Ok(())
}

async fn describe(admin: &Admin, wanted: Option<&str>) -> Outcome {
    let mut names = names(admin).await?;
    names.retain(|name| wanted.is_none_or(|wanted| wanted == name));
    if let Some(wanted) = wanted.filter(|_| names.is_empty()) {
        say!("The client metric resource {wanted} doesn't exist and doesn't have dynamic config.");
    }
    for name in names {
        say!("Client metrics configs for {name} are:");
        entries(admin, &name)
            .await?
            .into_iter()
            .for_each(|entry| say!("  {}={}", entry.name, or(entry.value, "null")));
    }
    Ok(())
}
