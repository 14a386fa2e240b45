//! Whether Apache Kafka can replay the metadata in a data directory. This works also for a node that is stopped, or is only a controller.

use std::path::Path;

use io::Disk;
use operations::checks::{Finding, State, ignored_by_kafka};
use quorum::{KnownNodes, METADATA_LOG_DIRECTORY, has_own_features};
use storage::checkpoint::MetaProperties;

const CHECK: &str = "kafka-files";

/// What keeps Kafka from taking over a directory.
pub(super) fn check(directory: &Path) -> Vec<Finding> {
    let mut findings = metadata(directory);
    if MetaProperties::read(&Disk::Real, directory)
        .is_ok_and(|meta| meta.is_some_and(|it| it.journal.is_some()))
    {
        let text = format!("Apache Kafka rejects {} as long as it has a journal", directory.display());
        let help = "stop the node cleanly; if it has ended in another way: milena storage replay";
        findings.retain(|it| it.state != State::Fine);
        findings.push(Finding::new(CHECK, State::Skipped, text).help(help));
    }
    findings
}

/// What Kafka could not replay, and the ACLs that it would ignore.
fn metadata(directory: &Path) -> Vec<Finding> {
    let Some(of_features) = features(directory) else { return Vec::new() };
    // `features` has read the same files, and reports their errors.
    let known = KnownNodes::read(&Disk::Real, directory).unwrap_or_default();
    match ignored_by_kafka(CHECK, known.acls().iter().map(|(_, acl)| acl).collect()) {
        None => vec![of_features],
        Some(of_acls) if of_features.state == State::Fine => vec![of_acls],
        Some(of_acls) => vec![of_features, of_acls],
    }
}

/// `None` for a directory without the metadata log.
fn features(directory: &Path) -> Option<Finding> {
    let finding = |state, text: String| Finding::new(CHECK, state, text);
    let path = directory.display();
    directory.join(METADATA_LOG_DIRECTORY).is_dir().then(|| match has_own_features(&Disk::Real, directory) {
        Ok(false) => finding(
            State::Fine,
            format!("Apache Kafka can take over {path}: its metadata has no Milena-specific feature"),
        ),
        Ok(true) => finding(
            State::Skipped,
            format!("Apache Kafka cannot take over {path}: its metadata has a Milena-specific feature"),
        )
        .help("while this node runs: milena feature set --downgrade milena.diskless=0 milena.tiering=0; after links, also milena.linking=0"),
        Err(error) => finding(State::Skipped, format!("the metadata in {path} cannot be read: {error}")),
    })
}
