//! `GET /topics/{topic}/messages`. What can be refused is refused before the stream begins, while the status can still tell it.

use std::sync::Arc;
use std::time::Duration;

use client::admin::acls::AclOperation;
use client::{AutoCreate, TopicMetadata};
use web_api::{Broken, Event, Response, StatusCode};

use super::options::{Options, Wait};
use super::output::{Style, Writing};
use super::queue::Worker;
use super::reader::Reader;
use super::turns::Share;
use crate::call::{Answer, Call, EVENTS, JSON};
use crate::error::{ApiError, Code, Result};
use crate::json::object;

/// The default of `wait` with a group. A new member gets its partitions only with its second or third heartbeat.
const GROUP_WAIT: Duration = Duration::from_secs(20);

pub(crate) async fn read(call: Call) -> Answer {
    let style = Style::read(&call)?;
    let default_wait = match call.query.get("group") {
        _ if style.has_events => Wait::Forever,
        Some(_) => Wait::UpTo(GROUP_WAIT),
        None => Wait::UpTo(Duration::ZERO),
    };
    let options = Options::read(&call, default_wait)?;
    let permit = Share::of(&call.user).stream()?;
    let writing = prepare(&call, options).await?;
    Ok(style.respond(call.user, permit, writing))
}

/// An EventSource gives up for ever at any other status than 200, but tries again after a break. So an error that may pass becomes a
/// stream that tells the error and breaks.
pub(crate) fn refuse_event_source(error: &ApiError) -> Response {
    if error.status() != StatusCode::TOO_MANY_REQUESTS && !error.status().is_server_error() {
        return error.response(JSON);
    }
    let (mut part, notice) = (Vec::new(), object! { "event": "failure" }.and(&error.json()));
    Event { name: Some("failure"), id: None, data: &String::from_utf8_lossy(&notice.0) }.write_to(&mut part);
    Response::stream(EVENTS, |sink| async move { sink.send(part).await.and(Err(Broken)) })
}

async fn prepare(call: &Call, options: Options) -> Result<Writing> {
    let topic = readable_topic(call).await?;
    if call.query.get("group").is_some() {
        let worker = Worker::new(call, &options)?;
        worker.check_group().await?;
        return Ok(Box::new(|output| Box::pin(worker.run(output))));
    }
    let reader = Reader::open(call.user.clone(), topic, options).await?;
    Ok(Box::new(|output| Box::pin(reader.run(output))))
}

async fn readable_topic(call: &Call) -> Result<Arc<TopicMetadata>> {
    let (client, name) = (call.user.login.client(), call.topic());
    client.refresh(&[name.into()], AutoCreate::Forbidden).await?;
    // Brokers check each fetch. This question only makes their refusal a status.
    let rights = call.admin().authorized_topic_operations(&[name.to_owned()]).await?;
    if rights.get(name).is_some_and(|rights| !AclOperation::Read.is_in(*rights)) {
        return Err(
            Code::Denied.because(format!("this user does not have the right READ on the topic {name}"))
        );
    }
    Ok(client.topic(name, AutoCreate::Forbidden).await?)
}
