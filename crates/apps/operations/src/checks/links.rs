//! Checks of links to other clusters: what they do not copy, and how far they are behind.

use client::ClientError;
use client::admin::Admin;
use client::admin::links::{DescribedLink, LinkAction, LinkRequest, LinkState};
use metadata::LINKING_FEATURE;
use terminal::output::words;

use super::finding::{Finding, State};
use crate::first_few::named;
use crate::mirrors;
use crate::tiering::reports::Facts;

const CHECK: &str = "links";
/// The alert LinkBehind has the same limit.
const LAG_MS_MAX: i64 = 600_000;

/// `brokers` is what they have said about themselves.
#[io::boxed]
pub(super) async fn check(admin: &Admin, brokers: &Facts) -> Result<Vec<Finding>, ClientError> {
    if !brokers.texts("features of Milena").iter().any(|it| it == LINKING_FEATURE) {
        return Ok(Vec::new());
    }
    Ok(admin.link(LinkAction::Describe, LinkRequest::default()).await?.links.iter().map(judge).collect())
}

fn judge(link: &DescribedLink) -> Finding {
    let finding = |state, text: &str| Finding::new(CHECK, state, format!("the link {} {text}", link.name));
    let problems: Vec<_> =
        link.findings.iter().filter(|it| it.is_problem).map(mirrors::finding_text).collect();
    let waits: Vec<_> =
        link.mirrors.iter().filter_map(|it| Some(format!("{}: {}", it.topic, mirrors::wait(it)?))).collect();
    let (lag_ms, describe) =
        (mirrors::lag_ms(&link.mirrors).unwrap_or(0), format!("milena link describe {}", link.name));
    let behind = format!("is {} behind its source", words::duration_ms(lag_ms));
    match LinkState::of(link.state) {
        _ if !problems.is_empty() => {
            finding(State::Problem, "does not copy everything").seen(named(&problems)).help(describe)
        }
        LinkState::Paused => {
            finding(State::Warning, "is paused").help(format!("milena link resume {}", link.name))
        }
        _ if !waits.is_empty() => {
            finding(State::Warning, "has topics that wait").seen(named(&waits)).help(describe)
        }
        LinkState::Stopped => finding(State::Fine, "has stopped, and its topics are writable"),
        _ if lag_ms > LAG_MS_MAX => finding(State::Warning, &behind).help(describe),
        _ => finding(State::Fine, &behind),
    }
}
