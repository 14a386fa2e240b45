//! The features and the topics of the values.

use operations::replicas;
use serde_json::json;
use terminal::failure::Failure;

use super::cluster::Cluster;
use super::plan::Plan;
use crate::cluster_file::Prune;

/// Creates and changes topics. A topic or a setting that has left the values stays, because its end could delete records.
pub(super) fn apply(cluster: &Cluster, plan: &Plan) -> Result<(), Failure> {
    let features = Vec::from_iter(plan.features.iter().map(|it| format!("{}={}", it.0, it.1)));
    let featured = if features.is_empty() { Ok(()) } else { cluster.run("feature set", &features) };
    let applied = cluster.apply(&json!({ "topics": plan.topics }), Prune::Named([].into()));
    Failure::of_all([featured, applied].into_iter().filter_map(Result::err))
}

/// Gives topics the further replicas that the values ask for, which a restart may need.
pub(super) fn more_replicas(cluster: &Cluster, plan: &Plan) -> Result<(), Failure> {
    for found in cluster.wait(replicas::of_cluster(&cluster.admin))? {
        let topic = plan.topics.iter().find(|it| *it.name == *found.topic.name);
        let is_more =
            |wanted: &usize| found.topic.partitions.iter().any(|it| found.counts(it).expected() < *wanted);
        if let Some(wanted) = topic.and_then(|it| it.replication_factor).filter(is_more) {
            cluster.run(
                "topic alter",
                &[found.topic.name.to_string(), format!("--replication-factor={wanted}")],
            )?;
        }
    }
    Ok(())
}
