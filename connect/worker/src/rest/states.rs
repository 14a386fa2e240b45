//! The routes for states, restarts (KIP-745) and used topics (KIP-558).

use std::collections::BTreeMap;

use connect_model::assignment::Job;
use connect_model::topics::{ConfigRecord, Connector, State, Status, TargetState};
use connection::secrets::Secrets;
use serde_json::{Value, json};

use super::call::{Answer, Call, accepted, no_content, ok, reply};
use crate::error::Error;
use crate::topics::status_record;

pub(super) async fn of_connector(call: &Call) -> Answer {
    ok(summary(call, call.name(), &call.connector().await?, &[]))
}

pub(super) async fn of_task(call: &Call) -> Answer {
    let (job, status) = task(call).await?;
    ok(entry(&job, &status, call.secrets(call.name(), &call.known(call.name())?.config).as_ref()))
}

pub(super) async fn aim_at(call: &Call, target: TargetState) -> Answer {
    // Java's workers expect that a stopped connector has no tasks.
    let dismissal = (target == TargetState::Stopped).then(|| ConfigRecord::Commit(call.name().into(), 0));
    call.write(&Vec::from_iter(
        [ConfigRecord::TargetState(call.name().into(), Some(target))].into_iter().chain(dismissal),
    ))
    .await?;
    if target == TargetState::Stopped { no_content() } else { accepted() }
}

pub(super) async fn restart(call: &Call) -> Answer {
    let (includes_tasks, only_failed) = (call.query.flag("includeTasks")?, call.query.flag("onlyFailed")?);
    let connector = call.connector().await?;
    let mut chosen = statuses(call, call.name(), &connector);
    chosen.retain(|(job, status)| {
        (includes_tasks || job.task.is_none()) && (!only_failed || status.state == State::Failed)
    });
    let restarting = ask_to_restart(call, chosen).await?;
    if includes_tasks || only_failed {
        Ok(reply(202, summary(call, call.name(), &connector, &restarting)))
    } else {
        no_content()
    }
}

pub(super) async fn restart_task(call: &Call) -> Answer {
    ask_to_restart(call, vec![task(call).await?]).await?;
    no_content()
}

pub(super) async fn topics(call: &Call) -> Answer {
    require(call.worker.settings.tracks_topics, "topic.tracking.enable")?;
    call.refresh().await;
    let topics = call.worker.statuses.table.borrow().topics.get(call.name()).cloned().unwrap_or_default();
    ok(json!({ call.name(): { "topics": Value::from_iter(topics.iter().map(|topic| topic.as_str())) } }))
}

pub(super) async fn reset_topics(call: &Call) -> Answer {
    require(call.worker.settings.tracks_topics, "topic.tracking.enable")?;
    require(call.worker.settings.resets_topics, "topic.tracking.allow.reset")?;
    call.refresh().await;
    let records = call.worker.statuses.table.borrow().forgetting_topics(call.name());
    call.worker.publish(&records).await?;
    accepted()
}

/// The body of `/status`, with `changed` in the place of the statuses in the table.
pub(super) fn summary(call: &Call, name: &str, connector: &Connector, changed: &[(Job, Status)]) -> Value {
    let all = BTreeMap::from_iter(statuses(call, name, connector).into_iter().chain(changed.iter().cloned()));
    let secrets = call.secrets(name, &connector.config);
    let mut entries = all.iter().map(|(job, status)| entry(job, status, secrets.as_ref()));
    json!({ "name": name, "connector": entries.next(), "tasks": Value::from_iter(entries), "type": call.type_of(connector) })
}

/// The connector first. A job that has not reported yet is UNASSIGNED, so that a connector with a missing task never looks healthy.
fn statuses(call: &Call, name: &str, connector: &Connector) -> Vec<(Job, Status)> {
    let silent = Status {
        state: State::Unassigned,
        trace: None,
        notices: Vec::new(),
        worker_id: "".into(),
        generation: 0,
        version: None,
    };
    let planned = (0..connector.tasks.len() as u32)
        .map(Some)
        .chain([None])
        .map(|task| (Job::new(name, task), silent.clone()));
    let table = call.worker.statuses.table.borrow();
    let reported = table.of(name).map(|(job, status)| (job.clone(), status.clone()));
    BTreeMap::from_iter(planned.chain(reported)).into_iter().collect()
}

async fn task(call: &Call) -> Result<(Job, Status), Error> {
    let (all, number) = (statuses(call, call.name(), &call.connector().await?), call.path.text("task"));
    let found = all.into_iter().find(|(job, _)| job.task.is_some_and(|task| number.parse() == Ok(task)));
    found.ok_or_else(|| Error::not_found(format!("Task {}-{number}", call.name())))
}

async fn ask_to_restart(call: &Call, mut chosen: Vec<(Job, Status)>) -> Result<Vec<(Job, Status)>, Error> {
    chosen.iter_mut().for_each(|(_, status)| (status.state, status.trace) = (State::Restarting, None));
    let records = Vec::from_iter(chosen.iter().map(|(job, status)| status_record(job, Some(status.clone()))));
    call.worker.publish(&records).await?;
    Ok(chosen)
}

fn entry(job: &Job, status: &Status, secrets: Option<&Secrets>) -> Value {
    let shown = |text: &str| secrets.map_or_else(|| text.to_owned(), |it| it.in_text(text));
    let always = [
        ("state", status.state.name().into()),
        ("worker_id", status.worker_id.as_str().into()),
        ("version", json!(status.version.as_deref())),
    ];
    let (id, trace) = (
        job.task.map(|task| ("id", task.into())),
        status.trace.as_deref().map(|trace| ("trace", shown(trace).into())),
    );
    let notices = (!status.notices.is_empty())
        .then(|| ("notices", Value::from_iter(status.notices.iter().map(|line| shown(line)))));
    always.into_iter().chain(id).chain(trace).chain(notices).collect()
}

fn require(is_enabled: bool, key: &str) -> Result<(), Error> {
    if is_enabled { Ok(()) } else { Err(Error::Status(403, format!("the worker has {key}=false"))) }
}
