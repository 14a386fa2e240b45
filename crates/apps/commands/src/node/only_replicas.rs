//! What `milena node unregister` says before it removes a broker that alone holds the records of some partitions.

use client::admin::Admin;
use operations::first_few::some_of;
use operations::holders;
use terminal::output::words;
use types::{NodeId, TopicPartition};

/// A sentence about the partitions that no other node is known to hold completely; `None` if there are none.
pub(super) async fn of(admin: &Admin, node: NodeId) -> Option<String> {
    let holdings = match holders::of_cluster(admin).await {
        Ok(holdings) => holdings,
        Err(error) => {
            return Some(format!("node {node} may have the only replica of some partitions: {error}"));
        }
    };
    let only_there = holdings.iter().filter(|(_, held)| held.depends_on(node));
    let only_there: Vec<TopicPartition> = only_there.map(|(name, _)| name.clone()).collect();
    if only_there.is_empty() {
        return None;
    }
    let size = holders::size_in_words(admin, &holdings, &only_there).await;
    let count = words::counted(only_there.len(), "partition");
    Some(format!("node {node} has the only complete replica of {count} ({}): {size}", some_of(only_there)))
}
