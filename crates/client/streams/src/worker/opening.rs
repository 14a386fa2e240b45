//! Prepares a task while the worker runs its other tasks: restores the state, and finds the offsets.

use std::sync::Arc;

use client::consumer::Consumer;
use tokio::sync::watch;
use topology::runtime::TaskId;

use super::starts::{self, Start};
use super::{copartition, limits};
use crate::cluster;
use crate::error::Fault;
use crate::restore::{Restored, Restores};
use crate::rules::bounded::PartitionOffsets;
use crate::rules::lifecycle::Role;
use crate::shared::Shared;
use crate::state::InputStart;

pub(super) struct Opened {
    /// `None` if the task has no stores.
    pub state: Option<Restored>,
    /// An entry for each topic that has a partition for this task.
    pub starts: Vec<Start>,
}

/// For a standby or a warm-up, it never ends. Dropping it closes the task.
pub(super) async fn open(
    shared: Arc<Shared>,
    consumer: Arc<Consumer>,
    restores: Restores,
    id: TaskId,
    role: Role,
) -> Result<Opened, Fault> {
    let (part, mut ends) = (shared.subtopology(id), PartitionOffsets::new());
    copartition::check(&shared, part).await?;
    let find_starts =
        || cluster::patiently(shared.settings.task_timeout, || starts::find(&shared, &consumer, id));
    let restore = |ends| restores.restore(id, role, watch::channel(ends).1);
    if limits::partitions(&shared, id).is_empty() {
        let is_stateless = role == Role::Active && part.stores.is_empty();
        let state = if is_stateless { None } else { Some(restore(ends).await) };
        return without_stale_stores(shared.clone(), id, Opened { state, starts: find_starts().await? })
            .await;
    }
    if role != Role::Active {
        match limits::follow(&shared, &consumer, &restores, id, role).await? {}
    }
    // A table gets the records of its topic before the start from the restore, and the others from the task.
    let starts = find_starts().await?;
    ends.extend(starts.iter().map(|start| (start.partition.clone(), start.offset)));
    without_stale_stores(shared.clone(), id, Opened { state: Some(restore(ends).await), starts }).await
}

async fn without_stale_stores(shared: Arc<Shared>, id: TaskId, opened: Opened) -> Result<Opened, Fault> {
    if shared.subtopology(id).stores.iter().all(|store| store.changelog.is_some()) {
        return Ok(opened);
    }
    let start = |it: &Start| InputStart {
        partition: it.partition.clone(),
        offset: it.offset,
        is_committed: it.is_committed(),
    };
    let starts: Vec<_> = opened.starts.iter().map(start).collect();
    let empty = move || {
        if let Some(state) = &opened.state {
            state.lease.empty_stale_stores(shared.subtopology(id), &starts)?;
        }
        Ok(opened)
    };
    io::Blocking::Threads.run(empty).await
}
