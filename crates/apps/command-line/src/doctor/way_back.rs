//! Whether Apache Kafka can replay the metadata in a data directory. This works also for a node that is stopped, or is only a controller.

use std::path::Path;

use commands::checks::{Finding, State};
use io::Disk;
use quorum::{METADATA_LOG_DIRECTORY, has_own_features};

/// `None` for a directory without the metadata log.
pub(super) fn check(directory: &Path) -> Option<Finding> {
    let finding = |state, text: String| Finding::new("kafka-files", state, text);
    let path = directory.display();
    directory.join(METADATA_LOG_DIRECTORY).is_dir().then(|| match has_own_features(&Disk::Real, directory) {
        Ok(false) => finding(
            State::Fine,
            format!("Apache Kafka can take over {path}: its metadata has no feature of Milena"),
        ),
        Ok(true) => finding(
            State::Skipped,
            format!("Apache Kafka cannot take over {path}: its metadata has a feature of Milena"),
        )
        .help("while this node runs: milena feature set --downgrade milena.diskless=0 milena.tiering=0"),
        Err(error) => finding(State::Skipped, format!("the metadata in {path} cannot be read: {error}")),
    })
}
