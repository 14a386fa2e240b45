//! `kafka-streams-groups --delete`, and the deletion of internal topics.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::{Admin, StreamsTopology};
use types::ErrorCode;

use super::super::{delete, print_error, print_failure};
use super::{ALL_INTERNAL, NAMED_INTERNAL, STREAMS, described};
use crate::exception::{Exception, Outcome};
use crate::print::joined;
use crate::say;
use crate::syntax::Options;
use crate::tools::streams_application_reset::INTERNAL;
use crate::topic_filter::TopicFilter;

pub(super) async fn groups(admin: &Admin, options: &Options) -> Outcome {
    let (doomed, mut topics) = (STREAMS.doomed(admin, options).await?, BTreeMap::new());
    for group in doomed.empty.iter().filter(|_| options.has(ALL_INTERNAL)) {
        // Kafka's goes on after a failure, and deletes the only list of the topics with the group.
        let (_, topology) = described(admin, options, group).await?;
        topics.insert(group.clone(), internal_topics(group, &topology)?);
    }
    let results = doomed.delete(admin).await?;
    topics.retain(|group, names| !names.is_empty() && results.get(group).is_some_and(Result::is_ok));
    let mut failures = Vec::new();
    for (group, names) in &topics {
        let refused = delete_topics(admin, names).await;
        refused.keys().for_each(|name| say!("Failed to delete internal topic: {name}"));
        failures.extend(refused.into_values().next().map(|error| (group, error)));
    }
    match results.is_empty() {
        true => say!("Deletion of requested streams groups ('') was successful."),
        false => delete::print("streams", &results, "."),
    }
    if !failures.is_empty() {
        say!("Deletion of some associated internal topics failed:");
        for (group, error) in failures {
            say!("* Internal topics of the streams group '{group}' could not be deleted due to: {error}");
        }
    } else if !topics.is_empty() {
        let groups = joined(topics.keys(), "', '");
        say!("Deletion of associated internal topics of the streams groups ('{groups}') was successful.");
    }
    Ok(())
}

/// Deletes the topics that the options name, and prints a failure.
pub(super) async fn topics_after_reset(
    admin: &Admin,
    options: &Options,
    group: &str,
    topology: &StreamsTopology,
) -> Outcome {
    let names = match options.has(ALL_INTERNAL) {
        true => internal_topics(group, topology)?,
        false => options.all(NAMED_INTERNAL).into_iter().map(str::to_owned).collect(),
    };
    let action = format!("Deleting internal topics for group '{group}'");
    match delete_topics(admin, &names).await.into_values().next() {
        Some(error) if error.code == Some(ErrorCode::UnknownTopicOrPartition) => {
            print_error(format!("{action} failed because the topics do not exist."));
        }
        Some(error) => print_failure(&action, &error.of_call()),
        None => {}
    }
    Ok(())
}

/// Changelogs and repartition topics. A member can declare any topic as one, so only the names that Kafka Streams gives count.
fn internal_topics(group: &str, topology: &StreamsTopology) -> Outcome<BTreeSet<String>> {
    let (prefix, pattern) = (format!("{group}-"), TopicFilter::verbatim(INTERNAL)?);
    let parts = || topology.subtopologies.iter();
    let sources: BTreeSet<_> = parts().flat_map(|it| &it.source_topics).collect();
    let (internal, others): (BTreeSet<_>, _) = parts()
        .flat_map(|it| it.repartition_source_topics.iter().chain(&it.changelog_topics))
        .map(|topic| topic.name.clone())
        .filter(|name| !sources.contains(name))
        .partition(|name| name.starts_with(&prefix) && pattern.allows(name));
    for name in others {
        print_error(format!(
            "The internal topic '{name}' is not inferred as internal and thus will not be deleted with the group '{group}'."
        ));
    }
    Ok(internal)
}

/// Returns the errors, by topic.
async fn delete_topics(admin: &Admin, names: &BTreeSet<String>) -> BTreeMap<String, Exception> {
    if names.is_empty() {
        return BTreeMap::new();
    }
    let deleted = admin.delete_topics(&Vec::from_iter(names.clone())).await;
    let error_of = |name| deleted.as_ref().map_or_else(Some, |results| results.get(name)?.as_ref().err());
    names.iter().filter_map(|name| Some((name.clone(), error_of(name)?.into()))).collect()
}

#[cfg(test)]
mod tests {
    use client::admin::{StreamsInternalTopic, Subtopology};

    use super::*;

    #[test]
    fn sources_and_topics_with_other_names_are_not_deleted() {
        let topic = |name: &str| StreamsInternalTopic {
            name: name.to_owned(),
            partitions: None,
            replication_factor: None,
            configs: BTreeMap::new(),
        };
        let subtopologies = vec![Subtopology {
            id: "0".to_owned(),
            source_topics: vec!["app-read-changelog".to_owned()],
            repartition_sink_topics: Vec::new(),
            repartition_source_topics: ["app-a-repartition", "app-orders"].map(topic).into(),
            changelog_topics: ["app-a-changelog", "app-read-changelog", "apple-a-changelog"]
                .map(topic)
                .into(),
        }];
        let names = internal_topics("app", &StreamsTopology { epoch: 0, subtopologies }).unwrap();
        assert_eq!(Vec::from_iter(names), ["app-a-changelog", "app-a-repartition"]);
    }
}
