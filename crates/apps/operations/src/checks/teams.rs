//! Checks of teams: which are near their storage limit or over their retention limit, and which nodes enforce no limits.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::{Admin, ConfigResource, ResourceType};
use teams::{Limit, Teams};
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
    let topics = admin.describe_usage(None).await?.topics;
    for topic in &topics {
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
    let longer = kept_too_long(admin, &teams, topics.iter().map(|it| it.name.as_str())).await?;
    if !longer.is_empty() {
        let finding =
            Finding::new(CHECK, State::Warning, "topics keep records for longer than their team's limit");
        findings.push(finding.seen(named(&longer)).help("milena topic alter TOPIC -c retention.ms=DURATION"));
    }
    if let Some(nodes) = brokers.texts("nodes that ignore teams").first() {
        let finding = Finding::new(CHECK, State::Warning, "some nodes enforce no limits and count no usage");
        findings.push(finding.seen([nodes.clone()]).help("upgrade them to this release of Milena"));
    }
    Ok(findings)
}

/// These are older than the limit, were restored, or inherit a retention from a broker's file, which controllers cannot see.
async fn kept_too_long(
    admin: &Admin,
    teams: &Teams,
    topics: impl Iterator<Item = &str>,
) -> Result<Vec<String>, ClientError> {
    let max = |topic: &str| teams.limits(teams.holder_of(topic)?).get(Limit::Retention);
    let limited = topics.filter(|topic| max(topic).is_some());
    let resources = Vec::from_iter(limited.map(|topic| ConfigResource::new(ResourceType::Topic, topic)));
    let longer = admin.describe_configs(&resources).await?.into_iter().filter_map(|(topic, entries)| {
        let entries = entries.ok()?;
        let value = |name: &str| entries.iter().find(|it| it.name == name)?.value.as_deref();
        let ms = value("retention.ms")?.parse().ok()?;
        (value("cleanup.policy") != Some("compact") && !(0..=max(&topic.name)?).contains(&ms))
            .then_some(topic.name)
    });
    Ok(longer.collect())
}
