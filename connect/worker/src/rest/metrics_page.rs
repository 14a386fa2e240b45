//! The page for Prometheus, about the jobs of this worker. The names follow Connect's MBeans.

use std::time::Duration;

use connect_model::topics::State;
use metrics::Unit::{Bytes, Count, Flag, Seconds};
use metrics::{Metric, Page};
use tokio::time::{Instant, timeout_at};
use web_api::{Response, StatusCode};

use super::call::{Answer, Call};
use crate::handle::Counter;

const TASK: &[&str] = &["connector", "task"];

/// The metrics of a worker.
#[rustfmt::skip]
pub static METRICS: [Metric; 21] = [
    Metric::gauge("kafka_connect_worker_connector_count", &[], Count, "connectors on this worker"),
    Metric::gauge("kafka_connect_worker_task_count", &[], Count, "tasks on this worker"),
    Metric::gauge("kafka_connect_worker_rebalance_epoch", &[], Count, "the generation of the group"),
    Metric::gauge("kafka_connect_worker_rebalance_rebalancing", &[], Flag, "whether the worker waits for an assignment"),
    Metric::gauge("kafka_connect_connector_status", &["connector", "status"], Flag, "1 for the state of a connector"),
    Metric::gauge("kafka_connect_connector_task_status", &["connector", "task", "status"], Flag, "1 for the state of a task"),
    Metric::gauge("milena_connect_task_retrying", TASK, Flag, "whether a running task has a transient failure"),
    Metric::counter("kafka_connect_source_task_source_record_poll_total", TASK, Count, "records from a source"),
    Metric::counter("kafka_connect_source_task_source_record_write_total", TASK, Count, "records of a source that were given to its producer"),
    Metric::counter("kafka_connect_sink_task_sink_record_read_total", TASK, Count, "records that were read for a sink"),
    Metric::counter("kafka_connect_sink_task_sink_record_send_total", TASK, Count, "records that a sink has taken"),
    Metric::gauge("kafka_connect_task_error_total_record_errors", TASK, Count, "bad records since the start of a task"),
    Metric::gauge("kafka_connect_task_error_deadletterqueue_produce_requests", TASK, Count, "dead letters since the start of a task"),
    Metric::gauge("kafka_connect_task_error_total_retries", TASK, Count, "transient failures since the start of a task"),
    Metric::counter("milena_connect_task_commits_total", TASK, Count, "commits of offsets"),
    Metric::counter("milena_connect_task_dropped_total", TASK, Count, "the sum of the drops in the notices of a task"),
    Metric::gauge("milena_connect_source_lag_seconds", TASK, Seconds, "the age of the last change that a source has read from a database; 0 while it is idle"),
    Metric::gauge("milena_connect_source_log_unread_bytes", TASK, Bytes, "the log of that database that the source has yet to read"),
    Metric::gauge("milena_connect_source_log_retained_bytes", TASK, Bytes, "the log that the database retains: for the slot, or all binlogs"),
    Metric::gauge("milena_connect_source_snapshot_tables", TASK, Count, "the tables that snapshots have yet to finish"),
    Metric::gauge("milena_connect_source_snapshot_rows", TASK, Count, "the rows that were read of the first of these tables"),
];

pub(super) async fn page(call: &Call) -> Answer {
    let [connectors, tasks, epoch, rebalancing, connector_state, task_state, retrying, counters @ ..] =
        &METRICS;
    let [polled, written, read, sent, bad, dead, retries, commits, dropped, lag, figures @ ..] = counters;
    let (mut page, handles) = (Page::default(), call.worker.handles.lock().clone());
    page.add(connectors, &[], handles.keys().filter(|job| job.task.is_none()).count());
    page.add(tasks, &[], handles.keys().filter(|job| job.task.is_some()).count());
    page.add(epoch, &[], i64::from(call.worker.standing.lock().assignment.generation));
    page.add(rebalancing, &[], !call.worker.standing.lock().is_current);
    let deadline = Instant::now() + Duration::from_secs(2);
    for (job, handle) in handles {
        let (state, trace) = handle.report().unwrap_or((State::Unassigned, None));
        let (name, status) = (job.connector.as_str(), state.name().to_lowercase());
        let Some(task) = job.task.map(|task| task.to_string()) else {
            page.add(connector_state, &[name, &status], true);
            continue;
        };
        page.add(task_state, &[name, &task, &status], true);
        page.add(retrying, &[name, &task], state == State::Running && trace.is_some());
        page.add(dropped, &[name, &task], handle.notices.dropped_count());
        let [lag_ms, values @ ..] = handle.notices.gauges();
        lag_ms.into_iter().for_each(|ms| page.add(lag, &[name, &task], ms as f64 / 1000.0));
        for (metric, value) in figures.iter().zip(values) {
            value.into_iter().for_each(|value| page.add(metric, &[name, &task], value));
        }
        if call.worker.is_router(name) == Some(true) {
            // The page is needed most while the brokers are away.
            _ = timeout_at(deadline, call.worker.buses.add_metrics(name, &mut page)).await;
        }
        let is_sink = call.known(name).is_ok_and(|connector| call.type_of(&connector) == "sink");
        let (input, output) = if is_sink { (read, sent) } else { (polled, written) };
        let counters = [
            Counter::Read,
            Counter::Written,
            Counter::Bad,
            Counter::DeadLetters,
            Counter::Retries,
            Counter::Commits,
        ];
        for (metric, counter) in [input, output, bad, dead, retries, commits].into_iter().zip(counters) {
            page.add(metric, &[name, &task], handle.count(counter));
        }
    }
    Ok(Response::new(StatusCode::OK, "text/plain; version=0.0.4; charset=utf-8", page.into_text()))
}
