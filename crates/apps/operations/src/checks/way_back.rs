//! Whether Milena's own features keep Apache Kafka from taking over. To use them is no problem, so only `--all` shows this check.

use client::admin::NodeDescription;
use config::StorageMode;

use super::finding::{Finding, State};
use crate::first_few::named;
use crate::tiering::reports::{Facts, StorageReports};

pub(super) const CHECK: &str = "kafka";

/// `None` if no broker has answered as one of Milena.
pub(super) fn check(
    brokers: &Facts,
    reports: &StorageReports,
    registered: &[NodeDescription],
) -> Option<Finding> {
    registered.iter().find(|it| brokers.has_answer_of(it.id))?;
    let features = brokers.texts("features of Milena");
    if !features.is_empty() {
        let compacted = reports.brokers.texts("compacted in the tier");
        let mut steps: Vec<_> = compacted
            .iter()
            .map(|name| format!("{name} is compacted in remote storage: milena topic storage {name} local"))
            .collect();
        for (name, facts) in reports.topics.iter().filter(|(name, _)| !compacted.contains(name)) {
            let target = if facts.has_mode(StorageMode::Diskless) { " tiered" } else { "" };
            steps.push(format!(
                "{name} is {}: milena topic storage {name}{target}",
                facts.texts("storage mode").concat()
            ));
        }
        if features.iter().any(|it| it == metadata::LINKING_FEATURE) {
            steps.push("links have to be deleted, and producer.id.expiration.ms must have passed since the last promotion".to_owned());
        }
        let order = if steps.is_empty() { "" } else { "after these switches: " };
        let text = format!("Apache Kafka cannot take over, because of {}", features.join(" and "));
        let help = format!("{order}milena feature set --downgrade {}=0", features.join("=0 "));
        return Some(Finding::new(CHECK, State::Skipped, text).seen(named(&steps)).help(help));
    }
    let purging = brokers.numbers("purges of the metadata log").into_iter();
    let mut unready: Vec<_> =
        purging.map(|(id, _)| format!("node {id} still has the records of a lowered feature")).collect();
    let silent = registered.iter().filter(|it| !brokers.has_answer_of(it.id));
    unready.extend(silent.map(|it| format!("node {} has not responded as a Milena node", it.id)));
    if !unready.is_empty() {
        let finding =
            Finding::new(CHECK, State::Skipped, "not every broker is known to be ready for Apache Kafka")
                .seen(unready);
        return Some(
            finding
                .help("a node removes such records within seconds, once it runs; if not, its log says why"),
        );
    }
    let controllers = brokers.texts("controllers").iter().filter_map(|it| it.split(' ').next());
    let apart: Vec<_> =
        controllers.filter(|id| registered.iter().all(|it| it.id.to_string() != *id)).collect();
    let finding = Finding::new(
        CHECK,
        State::Fine,
        "Apache Kafka can take over the brokers: their metadata has no Milena-specific feature",
    );
    Some(match apart.is_empty() {
        true => finding,
        false => finding.help(format!(
            "controller {} cannot be asked from here: run milena doctor --offline --all there",
            apart.join(", ")
        )),
    })
}
