//! What holds the deliveries of a share group back. Its coordinator does not know that: the leaders of its partitions do.

use client::ClientError;
use client::admin::Admin;
use waits::Report;

/// Adds the waits of all brokers to the coordinator's report, one for each cause, and names the brokers that do not tell theirs.
pub(crate) async fn add_waits_of_leaders(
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
