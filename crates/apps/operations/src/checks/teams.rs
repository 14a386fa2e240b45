//! Checks of teams: which are at or near their storage limit, and which nodes enforce no limits.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::Admin;
use teams::Limit;
use terminal::output::words;

use super::finding::{Finding, State};
use crate::first_few::named;
use crate::tiering::reports::Facts;

const CHECK: &str = "teams";
/// The alert TeamNearsStorageLimit has the same threshold.
const WARNING_PERCENT: i128 = 80;

/// `brokers` is what they have said about themselves.
#[io::boxed]
pub(super) async fn check(admin: &Admin, brokers: &Facts) -> Result<Vec<Finding>, ClientError> {
    let Some((teams, _)) = admin.describe_teams().await?.filter(|(teams, _)| !teams.is_empty()) else {
        return Ok(Vec::new());
    };
    let mut stored = BTreeMap::<&str, i64>::new();
    for topic in admin.describe_usage(None).await?.topics {
        teams
            .holder_of(&topic.name)
            .into_iter()
            .for_each(|team| *stored.entry(team).or_default() += topic.stored_bytes);
    }
    let near = Vec::from_iter(stored.into_iter().filter_map(|(team, bytes)| {
        let limit = teams.limits(team).get(Limit::Storage)?;
        let seen =
            format!("{}: {} of {}", teams::subject(team), words::bytes(bytes), Limit::Storage.words(limit));
        (i128::from(bytes) * 100 >= i128::from(limit) * WARNING_PERCENT).then_some(seen)
    }));
    let mut findings = vec![match near.is_empty() {
        true => Finding::new(CHECK, State::Fine, "no team is near its storage limit"),
        false => Finding::new(CHECK, State::Warning, "writes are rejected at the storage limit, which is near or reached")
            .seen(named(&near))
            .help("milena usage --by topic shows the largest topics; milena team set TEAM --storage SIZE raises a limit"),
    }];
    if let Some(nodes) = brokers.texts("nodes that ignore teams").first() {
        let finding = Finding::new(CHECK, State::Warning, "some nodes enforce no limits and count no usage");
        findings.push(finding.seen([nodes.clone()]).help("upgrade them to this release of Milena"));
    }
    Ok(findings)
}
