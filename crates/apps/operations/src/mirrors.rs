//! How far the mirrors of a link are behind their source, and what they wait for.

use std::collections::BTreeSet;

use client::ClientError;
use client::admin::Admin;
use client::admin::links::{DescribedMirror, LinkFinding, LinkState, MirrorPartition};

/// The topics that links still copy.
pub async fn running(admin: &Admin) -> Result<BTreeSet<String>, ClientError> {
    let mirrors = admin.list_links().await?.into_iter().flat_map(|link| link.mirrors);
    Ok(mirrors.filter(|it| it.state != LinkState::Stopped.code()).map(|it| it.topic).collect())
}

/// Brokers send a negative number for one that they do not know.
pub fn known(number: i64) -> Option<i64> {
    (number >= 0).then_some(number)
}

fn copied(mirrors: &[DescribedMirror]) -> impl Iterator<Item = &MirrorPartition> {
    mirrors.iter().filter(|it| it.state != LinkState::Stopped.code()).flat_map(|it| &it.partitions)
}

/// The offsets of the source that these mirrors lack; `None` if that is unknown for a partition.
pub fn lag(mirrors: &[DescribedMirror]) -> Option<i64> {
    copied(mirrors).try_fold(0_i64, |sum, it| {
        Some(sum.saturating_add((known(it.source_end)? - known(it.end_offset)?).max(0)))
    })
}

/// How far the most lagging partition is behind, of those that know it.
pub fn lag_ms(mirrors: &[DescribedMirror]) -> Option<i64> {
    copied(mirrors).filter_map(|it| known(it.lag_ms)).max()
}

/// What the first waiting partition of a mirror waits for.
pub fn wait(mirror: &DescribedMirror) -> Option<&str> {
    mirror.partitions.iter().map(|it| it.wait.as_str()).find(|it| !it.is_empty())
}

/// With its topic.
pub fn finding_text(finding: &LinkFinding) -> String {
    if finding.topic.is_empty() {
        finding.text.clone()
    } else {
        format!("{}: {}", finding.topic, finding.text)
    }
}
