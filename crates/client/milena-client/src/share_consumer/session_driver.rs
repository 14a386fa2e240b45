//! The task that sends the requests of a [`Session`] to its broker.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use types::NodeId;

use super::machine::session::{Command, Next, Report, Session};
use super::member_driver::Member;
use crate::admin::Outcomes;
use crate::call::Call;
use crate::error::ClientError;

/// Answers each command with one report.
pub(super) async fn run(
    member: Arc<Member>,
    node: NodeId,
    mut commands: mpsc::UnboundedReceiver<Command>,
    reports: mpsc::UnboundedSender<Report>,
) {
    let mut session = Session::new(&member.config, &member.id);
    while let Some((mut all, next)) = commands.recv().await {
        let mut report = Report { node, acknowledged: Outcomes::new(), delivery: None };
        if session.needs_acknowledge(&all, &next) {
            let answer = match session.acknowledge_request(&all, &next) {
                Ok(request) => call(&member, node, &request, Duration::ZERO).await,
                Err(error) => Err(error),
            };
            report.acknowledged = session.handle_acknowledge(&std::mem::take(&mut all), answer);
        }
        if let Next::Fetch(wanted) = next {
            if session.failures > 0 {
                sleep(member.client.config().backoff(session.failures)).await;
            }
            let request = session.fetch_request(&wanted, &all);
            let answer = call(&member, node, &request, member.config.fetch_max_wait).await;
            let (delivery, acknowledged) = session.handle_fetch(&wanted, &all, answer, Instant::now());
            if delivery.doubts_leaders {
                member.is_stale.notify_one();
            }
            report.acknowledged.extend(acknowledged);
            report.delivery = Some(delivery);
        }
        // Fails only if the consumer is dropped.
        let _ = reports.send(report);
    }
}

/// Sends a request that the broker may hold for `wait`.
async fn call<R: Call>(
    member: &Member,
    node: NodeId,
    request: &R,
    wait: Duration,
) -> Result<R::Response, ClientError> {
    let time_limit = member.fetching.config().request_timeout.saturating_add(wait);
    member.fetching.node(node).await?.begin(request, R::MAX_VERSION, time_limit).await?.await
}
