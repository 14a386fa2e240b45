//! What holds the deliveries of a share group back. Its coordinator does not know that: the leaders of its partitions do.

use client::ClientError;
use client::admin::Admin;
use waits::{QueueReport, Report};

use crate::caller::Caller;
use crate::connect::with_short_timeouts;

/// Adds the waits of all brokers to the coordinator's report, one for each cause, and names the brokers that do not tell theirs.
pub async fn add_waits_of_leaders(
    admin: &Admin,
    group: &str,
    report: &mut Report,
) -> Result<(), ClientError> {
    let mut unknown = Vec::new();
    for (node, answer) in admin.why_share_group(group).await? {
        for wait in
            answer.map_err(|error| unknown.push(format!("node {node}: {error}"))).unwrap_or_default().waits
        {
            match report.waits.iter_mut().find(|known| known.code == wait.code) {
                // Several brokers report the same fault of the group's settings.
                Some(known) if wait.evidence.iter().all(|it| known.evidence.contains(it)) => {}
                Some(known) => known.evidence.extend(wait.evidence),
                None => report.waits.push(wait),
            }
        }
    }
    if !unknown.is_empty() {
        report.list("deliveries are not known", unknown);
    }
    Ok(())
}

/// Warns a person if the group's topic for dead letters cannot take them. All brokers that answer have to say so, because one may not
/// know of a change yet. Kafka's brokers do not answer.
pub async fn warn_of_rejected_letters(admin: &Admin, group: &str, caller: &Caller<'_>) {
    let Caller::Shell = caller else { return };
    let answers = with_short_timeouts(admin).why_share_group(group).await.unwrap_or_default();
    let rejected =
        |it: QueueReport| it.waits.into_iter().find(|wait| wait.code == "group.dead-letters-are-rejected");
    if let Some(Some(wait)) = answers.into_values().flatten().map(rejected).reduce(Option::and) {
        let reason = wait.evidence.first().map_or("", String::as_str);
        caller.warn(format!("{}: {reason}", wait.cause));
    }
}
