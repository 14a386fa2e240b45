//! Watches for the end of a bounded run. `rules::bounded` decides.

use client::ClientError;
use client::consumer::IsolationLevel;
use tokio::time::sleep;
use topology::runtime::has_open_calls;

use crate::cluster;
use crate::error::{Fault, StreamsError};
use crate::rules::bounded::Observation;
use crate::shared::{Phase, Shared, TICK, inner_topics};

/// Never ends unless the run is bounded.
pub(super) async fn until_over(shared: &Shared) -> Result<(), StreamsError> {
    let Some(outer_ends) = &shared.outer_ends else { return std::future::pending().await };
    shared.reached(Phase::Running).await;
    loop {
        if rest(shared).is_some() {
            match observe(shared).await.map_err(Fault::from) {
                Ok(seen) if seen.is_over(outer_ends) => return Ok(()),
                Ok(_) => {}
                Err(Fault::Transient(problem)) => tracing::warn!(problem, "the end of the run is not known"),
                Err(Fault::Fatal(error)) => return Err(error),
            }
        }
        sleep(TICK).await;
    }
}

async fn observe(shared: &Shared) -> Result<Observation, ClientError> {
    let rest_before = rest(shared);
    let mut committed = shared.admin.list_group_offsets(shared.application()).await?;
    committed.retain(|_, offset| !has_open_calls(&offset.metadata));
    let committed = committed.into_iter().map(|(partition, it)| (partition, it.offset)).collect();
    let inner = inner_topics(&shared.topology);
    let inner_ends = cluster::ends(&shared.admin, &inner, IsolationLevel::ReadUncommitted).await?;
    Ok(Observation { rest_before, committed, inner_ends, rest_after: rest(shared) })
}

fn rest(shared: &Shared) -> Option<u64> {
    shared.reports.borrow().iter().map(|report| report.is_at_rest.then_some(report.commits)).sum()
}
