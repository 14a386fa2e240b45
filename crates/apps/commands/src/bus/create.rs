//! `milena bus create`.

use std::time::Duration;

use clap::Args;
use client::admin::{Admin, ConfigResource, ResourceType};
use operations::workers::json::{member, milliseconds};
use operations::workers::{MEDIA_TYPE, object};
use record_formats::duration;
use schemas::json::Json;
use terminal::failure::Failure;
use web::client::Method;

use super::Changing;
use super::client::{Bus, EXISTS, is_error, judged, parse_name, refused};
use crate::connector::session::Session;

#[derive(Args, Clone, Debug)]
pub struct CreateArguments {
    /// The bus, and its topic.
    #[arg(value_parser = parse_name)]
    bus: String,

    /// The partitions of a new topic [default: the broker default].
    #[arg(short, long, value_name = "NUMBER")]
    partitions: Option<i64>,

    /// How long a new topic keeps events for replays, such as 30d [default: the broker default].
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_with_unit)]
    retention: Option<Duration>,

    /// A free-form description.
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,

    /// Report no error if the bus exists.
    #[arg(long)]
    if_not_exists: bool,

    #[command(flatten)]
    pub(super) how: Changing,
}

pub(super) async fn create(arguments: &CreateArguments, session: Session<'_>) -> Result<(), Failure> {
    let (name, change, survey) = (&arguments.bus, &arguments.how.change, session.survey().await?);
    Failure::of_all(survey.failures)?;
    // For a bus without a router, the worker creates the router.
    let known =
        survey.buses.iter().find(|(bus, it)| bus.name == *name && *member(it, "router") != Json::Null);
    if let Some((bus, _)) = known {
        return match arguments.if_not_exists {
            true => session.show(bus.outcome(["bus", name, "exists"], &Json::Null, "")),
            false => Err(refused(format!("the bus {name} exists already"))),
        };
    }
    let [worker] = survey.workers[..] else {
        return Err(Failure::usage("connect", "several workers serve buses: choose one with --connect"));
    };
    let mut done = change.done("created");
    if change.dry_run {
        check_existing_topic(arguments, &session.admin).await?;
    } else {
        let body = object(&[
            ("name", name.as_str().into()),
            ("description", arguments.description.as_deref().unwrap_or_default().into()),
            ("partitions", arguments.partitions.map_or(Json::Null, Json::from)),
            ("retention_ms", arguments.retention.map_or(Json::Null, milliseconds)),
        ]);
        let (status, json) =
            worker.exchange(&Method::POST, "/buses", MEDIA_TYPE, body.to_string().into()).await?;
        if arguments.if_not_exists && is_error(EXISTS, json.as_ref()) {
            done = "exists".into();
        } else {
            judged(worker, status, json)?;
        }
    }
    session.show(Bus { worker, name: name.clone() }.outcome(["bus", name, &done], &Json::Null, ""))
}

/// The worker rejects a bus whose topic exists with other partitions or another retention.
async fn check_existing_topic(arguments: &CreateArguments, admin: &Admin) -> Result<(), Failure> {
    let name = &arguments.bus;
    if arguments.partitions.is_none() && arguments.retention.is_none() {
        return Ok(());
    }
    let Some(Ok(topic)) = admin.describe_topics(std::slice::from_ref(name)).await?.into_values().next()
    else {
        return Ok(());
    };
    let configs = admin.describe_configs(&[ConfigResource::new(ResourceType::Topic, name)]).await?;
    let retention = configs.into_values().flatten().flatten().find(|it| it.name == "retention.ms");
    let retentions = arguments.retention.zip(retention.and_then(|it| it.value));
    if arguments.partitions.is_some_and(|count| count != -1 && count != topic.partitions.len() as i64)
        || retentions.is_some_and(|(wanted, present)| wanted.as_millis().to_string() != present)
    {
        return Err(refused(format!("the topic {name} exists, and keeps its partitions and its retention")));
    }
    Ok(())
}
