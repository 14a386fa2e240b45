//! Checks of the data directories of brokers: failed and full disks.

use client::ClientError;
use client::admin::{Admin, LogDirDescription, NodeDescription, ReplicaFilter};
use terminal::output::words;

use super::finding::{Finding, State};

/// With less free space, a disk does not accept batches of the usual size.
const FULL_BYTES: i64 = 1 << 20;

/// Checks the directories of a broker.
///
/// # Errors
/// If it does not answer.
pub(super) async fn check(admin: &Admin, node: &NodeDescription) -> Result<Vec<Finding>, ClientError> {
    let directories = admin.describe_log_dirs(node.id, ReplicaFilter::Of(&[])).await?;
    Ok(directories.iter().filter_map(|directory| log_dir(node, directory)).collect())
}

fn log_dir(node: &NodeDescription, directory: &LogDirDescription) -> Option<Finding> {
    let subject = format!("{} of node {}", directory.path, node.id);
    if let Some(error) = directory.error {
        return Some(
            Finding::new("log-dirs", State::Problem, format!("{subject} cannot be used"))
                .seen([error.name().to_owned()])
                .help("check the node's log and its disk, then restart the node"),
        );
    }
    let (total, usable) = (directory.total_bytes.filter(|total| *total > 0)?, directory.usable_bytes?);
    let (state, how) = match usable < FULL_BYTES {
        true => (State::Problem, "full: producers get errors"),
        false => (State::Warning, "nearly full"),
    };
    (usable < total / 20).then(|| {
        Finding::new("log-dirs", state, format!("{subject} is {how}"))
            .seen([format!("{} of {} are free", words::bytes(usable), words::bytes(total))])
            .help(format!("milena node describe {} shows the size of each directory", node.id))
    })
}

#[cfg(test)]
mod tests {
    use types::NodeId;

    use super::*;

    #[test]
    fn a_failed_and_a_full_directory_are_reported() {
        let host = "h".to_owned();
        let node = NodeDescription { id: NodeId(1), host, port: 1, rack: None, is_fenced: false };
        let state = |usable: i64, error| {
            let directory = LogDirDescription {
                path: "/d".to_owned(),
                error,
                total_bytes: Some(100 << 20),
                usable_bytes: Some(usable),
                partitions: Vec::new(),
            };
            log_dir(&node, &directory).map(|finding| finding.state)
        };
        assert_eq!(state(50 << 20, None), None);
        assert_eq!(state(4 << 20, None), Some(State::Warning));
        assert_eq!(state(0, None), Some(State::Problem));
        assert_eq!(state(50 << 20, Some(types::ErrorCode::KafkaStorageError)), Some(State::Problem));
    }
}
