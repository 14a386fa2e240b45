//! What a worker writes to the status topic. It writes whatever differs from the table, so a late record of a job's former worker is
//! corrected at once.

use std::collections::BTreeMap;
use std::sync::Arc;

use connect_model::assignment::Job;
use connect_model::topics::{State, Status, StatusRecord};

use crate::VERSION;
use crate::group::Standing;
use crate::handle::{Handle, Wish};
use crate::topics::{Statuses, status_record};
use crate::worker::Worker;

/// The records after which the table is true. The assignment must be current.
pub(super) fn corrections(
    worker_id: &str,
    standing: &Standing,
    handles: &BTreeMap<Job, Arc<Handle>>,
    table: &Statuses,
) -> Vec<StatusRecord> {
    let (mut records, generation) = (Vec::new(), standing.assignment.generation);
    for (job, handle) in handles.iter().filter(|(_, handle)| handle.wish() != Wish::Stop) {
        // While a job starts, the state of its last run must not stay, because the start can take long.
        let is_outdated = table.jobs.get(job).is_some_and(|known| known.state != State::Restarting);
        let Some((state, trace)) = handle.report().or(is_outdated.then_some((State::Unassigned, None)))
        else {
            continue;
        };
        let status = Status {
            state,
            trace,
            notices: handle.shown_notices(),
            worker_id: worker_id.into(),
            generation,
            version: Some(VERSION.into()),
        };
        if table.jobs.get(job).is_none_or(|known| Status { generation, ..known.clone() } != status) {
            records.push(status_record(job, Some(status)));
        }
    }
    let Some(busy) = &standing.assignment.busy else { return records };
    for (job, status) in table.jobs.iter().filter(|(job, _)| !busy.contains(job)) {
        if !standing.jobs.contains_key(job) {
            records.push(status_record(job, None));
        } else if status.state != State::Unassigned {
            records.push(unassigned(job, status));
        }
    }
    let is_deleted = |name: &str| {
        let connector = Job::new(name, None);
        !busy.contains(&connector) && !standing.jobs.contains_key(&connector)
    };
    for name in table.topics.keys().filter(|name| is_deleted(name)) {
        records.extend(table.forgetting_topics(name));
    }
    for name in table.facts.keys().filter(|name| is_deleted(name)) {
        records.extend(table.forgetting_facts(name, ""));
    }
    records
}

/// The records of a worker that has stopped all its jobs.
pub(super) fn farewell(worker: &Worker) -> Vec<StatusRecord> {
    let table = worker.statuses.table.borrow();
    worker.handles.lock().keys().filter_map(|job| Some(unassigned(job, table.jobs.get(job)?))).collect()
}

fn unassigned(job: &Job, status: &Status) -> StatusRecord {
    status_record(
        job,
        Some(Status { state: State::Unassigned, trace: None, notices: Vec::new(), ..status.clone() }),
    )
}
