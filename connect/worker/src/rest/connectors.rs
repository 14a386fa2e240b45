//! The routes for connectors and their settings. Settings are shown as they were written, without the values of providers.
//! Their secrets are hidden from unknown callers and from users who may not change the connector; a request that returns them
//! hidden keeps them.

use connect_model::settings::Config;
use connect_model::topics::{ConfigRecord, Connector, KeyOrder};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use super::call::{Answer, Call, no_content, ok, reply};
use super::states;
use crate::changes::{NewConnector, Precondition, patched};
use crate::error::Error;

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

pub(super) async fn list(call: &Call) -> Answer {
    call.refresh().await;
    let mut connectors = call.worker.configs.table().connectors().clone();
    connectors.retain(|name, _| call.check_reach(name).is_ok());
    if call.query.get("expand").is_none() {
        return ok(Value::from_iter(connectors.keys().map(|name| name.as_str())));
    }
    let [has_status, has_info] =
        ["status", "info"].map(|part| call.query.all("expand").any(|asked| asked == part));
    ok(Value::from_iter(connectors.iter().map(|(name, connector)| {
        let status = has_status.then(|| ("status", states::summary(call, name, connector, &[])));
        (
            name.as_str(),
            Value::from_iter(
                status.into_iter().chain(has_info.then(|| ("info", info(call, name, connector)))),
            ),
        )
    })))
}

pub(super) async fn describe(call: &Call) -> Answer {
    ok(info(call, call.name(), &call.connector().await?))
}

pub(super) async fn config(call: &Call) -> Answer {
    ok(call.shown(call.name(), &call.connector().await?.config))
}

pub(super) async fn tasks(call: &Call) -> Answer {
    let tasks = call.connector().await?.tasks.into_iter().enumerate();
    ok(Value::from_iter(tasks.map(
        |(task, config)| json!({ "id": { "connector": call.name(), "task": task }, "config": call.shown(call.name(), &config) }),
    )))
}

pub(super) async fn create(call: &Call) -> Answer {
    let new = NewConnector::of_request(&call.json()?).map_err(Error::invalid)?;
    put(call, NewConnector { order: KeyOrder::of_request(&call.body), ..new }, Precondition::Absent).await
}

pub(super) async fn replace(call: &Call) -> Answer {
    put(call, with_body(call, Config::new())?, Precondition::Any).await
}

pub(super) async fn patch(call: &Call) -> Answer {
    let present = call.connector().await?;
    let mut new = with_body(call, Config::clone(&present.config))?;
    new.order = present.order.patched(&present.config, &new.order, &new.config);
    put(call, new, Precondition::Unchanged(present.config)).await
}

/// The offsets stay, as in Java's workers.
pub(super) async fn delete(call: &Call) -> Answer {
    call.write(&[
        ConfigRecord::Connector(call.name().into(), None),
        ConfigRecord::TargetState(call.name().into(), None),
    ])
    .await?;
    no_content()
}

fn with_body(call: &Call, base: Config) -> Result<NewConnector, Error> {
    patched(base, &call.json()?)
        .and_then(|config| NewConnector::named(call.name(), config))
        .map(|new| NewConnector { order: KeyOrder::of_request(&call.body), ..new })
        .map_err(Error::invalid)
}

async fn put(call: &Call, mut new: NewConnector, precondition: Precondition) -> Answer {
    call.check_reach(&new.name)?;
    call.restore_secrets(&new.name, &mut new.config).await?;
    let written = new.put(&call.worker, precondition).await;
    // The message about an invalid value can repeat a secret that the caller has not sent.
    let stored = call.known(&new.name).ok().and_then(|it| call.secrets(&new.name, &it.config));
    let is_new = written.map_err(|error| match (error, stored) {
        (Error::Status(400, message), Some(secrets)) => Error::invalid(secrets.in_text(&message)),
        (error, _) => error,
    })?;
    let tasks = if is_new { Vec::new() } else { call.known(&new.name).unwrap_or_default().tasks };
    let body = info(call, &new.name, &Connector { config: new.config.into(), tasks, ..Connector::default() });
    if !is_new {
        return ok(body);
    }
    Ok(reply(201, body).with_header(
        "location",
        &format!("{}/connectors/{}", call.origin, utf8_percent_encode(&new.name, RESERVED)),
    ))
}

fn info(call: &Call, name: &str, connector: &Connector) -> Value {
    let tasks =
        Value::from_iter((0..connector.tasks.len()).map(|task| json!({ "connector": name, "task": task })));
    json!({ "name": name, "config": call.shown(name, &connector.config), "tasks": tasks, "type": call.type_of(connector) })
}
