//! The cluster's registry copies the schemas of a link. The coordinator tells it the source, and keeps its reports.

use std::time::Duration;

use linking::settings::{REGISTRY, REGISTRY_PREFIX};
use protocol::link_codes::LinkState;
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::link_request::LinkRequest;
use protocol::private_messages::link_response::{DescribedLink, LinkFinding, ShownSetting};
use tokio::time::{Instant, timeout};

use crate::Links;
use crate::findings::{note, problem};
use crate::link::{Link, Schemas};

/// A registry asks every 5 s, also after the election of its leader.
const SILENCE_MAX: Duration = Duration::from_secs(20);
/// How long one request for a promotion waits for a round.
const ROUND_WAIT: Duration = Duration::from_secs(120);

fn has_registry(record: &LinkRecord) -> bool {
    record.state != LinkState::Stopped.code()
        && record.settings.iter().any(|it| it.name == REGISTRY && !it.value.trim().is_empty())
}

impl Links {
    /// Takes a registry's report, and returns the links whose schemas it copies.
    pub(crate) fn exchange_schemas(&self, report: &LinkRequest) -> Vec<DescribedLink> {
        let (image, now) = (self.image(), Instant::now());
        let links = image.links.iter().filter(|it| has_registry(it)).map(|record| {
            self.link(record).schemas.send_modify(|schemas| {
                schemas.heard_at = Some(now);
                let began = now.checked_sub(Duration::from_millis(report.began_ago_ms.unsigned_abs()));
                if let Some(began) = began.filter(|_| report.name == record.name) {
                    let outcome = if report.problem.is_empty() {
                        Ok(report.schemas)
                    } else {
                        Err(report.problem.clone())
                    };
                    schemas.round = Some((began, outcome));
                }
            });
            let settings = record
                .settings
                .iter()
                .filter(|it| it.name.starts_with(REGISTRY_PREFIX) || it.name == "sync.interval.ms");
            let settings = settings.map(|it| ShownSetting {
                name: it.name.clone(),
                value: it.value.clone(),
                ..Default::default()
            });
            DescribedLink {
                name: record.name.clone(),
                state: record.state,
                settings: settings.collect(),
                ..Default::default()
            }
        });
        links.collect()
    }
}

impl Link {
    /// Adds the last report to a description.
    pub(crate) fn add_schemas(&self, record: &LinkRecord, described: &mut DescribedLink) {
        described.findings.extend(self.schema_finding(record));
        if let Some((_, Ok(versions))) = self.schemas.borrow().round.as_ref().filter(|_| has_registry(record))
        {
            described.schemas = *versions;
        }
    }

    /// Why the schemas are not all copied.
    pub(crate) fn schema_finding(&self, record: &LinkRecord) -> Option<LinkFinding> {
        if !has_registry(record) || record.state != LinkState::Mirroring.code() {
            return None;
        }
        self.schemas
            .send_if_modified(|it| it.heard_at.is_none() && it.heard_at.replace(Instant::now()).is_none());
        let Schemas { heard_at, round } = self.schemas.borrow().clone();
        match round {
            _ if heard_at.is_some_and(|at| at.elapsed() > SILENCE_MAX) => Some(problem(
                "",
                "no registry of this cluster copies the schemas",
                "run milena registry, or milena start --all; its user needs WRITE on the cluster",
            )),
            Some((_, Ok(_))) => None,
            Some((_, Err(reason))) => Some(problem(
                "",
                format!("not all schemas are copied: {reason}"),
                format!(
                    "correct that, and the registry tries again; an empty {REGISTRY} ends the copying, and lets you delete schemas here"
                ),
            )),
            None => Some(note(
                "",
                "the registry of this cluster has not reported its first copy of the schemas yet",
                "",
            )),
        }
    }

    /// Waits for a round that has begun after `since`, or for a problem. Returns whether that round has copied everything.
    pub(crate) async fn has_schemas(&self, record: &LinkRecord, since: Instant) -> bool {
        let (mut reports, deadline) = (self.schemas.subscribe(), Instant::now() + ROUND_WAIT);
        while has_registry(record) {
            if let Some((_, outcome)) =
                reports.borrow_and_update().round.as_ref().filter(|(began, _)| *began >= since)
            {
                return outcome.is_ok();
            }
            if Instant::now() > deadline || timeout(SILENCE_MAX, reports.changed()).await.is_err() {
                return false;
            }
        }
        true
    }
}
