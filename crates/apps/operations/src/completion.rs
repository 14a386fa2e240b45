//! Completions for a shell: names of topics, groups and other things in the cluster, contexts, and keys.
//!
//! The shell runs this program each time the key is pressed (`COMPLETE=bash milena -- WORDS`, which `milena completions` sets
//! up). If the cluster does not answer quickly, there are no completions.

use std::ffi::OsStr;
use std::path::PathBuf;
use std::time::Duration;

use clap::ValueEnum;
use clap_complete::{ArgValueCandidates, ArgValueCompleter, CompletionCandidate};
use client::ClientError;
use client::admin::{Admin, FencedBrokers, ResourceType, TransactionsFilter};
use config::KeyScope;
use tokio::time::timeout;

use crate::arguments::ClusterArguments;
use crate::arguments::resource::{ALL, ResourceArgument, key_family};
use crate::connect;
use crate::fixed_completion::known_keys;

pub use crate::fixed_completion::{contexts, every_key, keys, words};

/// How long a completion may take.
const COMPLETION_TIMEOUT: Duration = Duration::from_millis(700);

/// The topics of the cluster that the preceding words name.
pub fn topics() -> ArgValueCandidates {
    ArgValueCandidates::new(|| candidates(topic_names))
}

/// Its topics, and after a colon their partitions.
pub fn topics_and_partitions() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| {
        let typed = typed.to_string_lossy();
        if typed.contains(':') {
            return candidates(async |admin| partition_names(admin, ':', "", &typed).await);
        }
        let mut known = candidates(topic_names);
        known.retain(|candidate| candidate.get_value().to_string_lossy().starts_with(&*typed));
        known
    })
}

/// Its partitions, such as orders-0; `suffix` is added to each, such as `=` before a value.
pub fn partitions(behind: &'static str) -> ArgValueCompleter {
    ArgValueCompleter::new(move |typed: &OsStr| {
        let typed = typed.to_string_lossy();
        candidates(async |admin| partition_names(admin, '-', behind, &typed).await)
    })
}

/// Its groups.
pub fn groups() -> ArgValueCandidates {
    ArgValueCandidates::new(|| candidates(group_names))
}

/// Its transactional ids.
pub fn transactional_ids() -> ArgValueCandidates {
    ArgValueCandidates::new(|| {
        candidates(async |admin| {
            let listed = admin.list_transactions(&TransactionsFilter::default()).await?;
            Ok(listed.into_iter().map(|it| it.transactional_id).collect())
        })
    })
}

/// Its brokers, including those that are not in service.
pub fn nodes() -> ArgValueCandidates {
    ArgValueCandidates::new(|| candidates(node_ids))
}

/// Its features, each followed by `=` for a level.
pub fn features() -> ArgValueCandidates {
    ArgValueCandidates::new(|| {
        candidates(async |admin| {
            let mut features = admin.describe_features().await?;
            features.extend(metadata::OWN_FEATURES.map(|name| (name.to_owned(), Default::default())));
            Ok(features.into_keys().map(|name| format!("{name}=")).collect())
        })
    })
}

/// Its teams.
pub fn teams() -> ArgValueCandidates {
    ArgValueCandidates::new(|| {
        candidates(async |admin| {
            let (teams, _) = admin.describe_teams().await?.unwrap_or_default();
            Ok(teams.iter().map(|team| team.name().to_owned()).filter(|name| !name.is_empty()).collect())
        })
    })
}

/// Its users with SCRAM credentials.
pub fn scram_users() -> ArgValueCandidates {
    ArgValueCandidates::new(|| {
        candidates(async |admin| Ok(admin.describe_scram_credentials(None).await?.into_keys().collect()))
    })
}

/// Its resources of the type in the preceding words, as in `config set topic`.
pub fn resources() -> ArgValueCandidates {
    ArgValueCandidates::new(|| match typed_kind() {
        Some(ResourceType::Topic) => candidates(topic_names),
        Some(ResourceType::Group) => candidates(group_names),
        Some(ResourceType::BrokerLogger) => candidates(node_ids),
        Some(ResourceType::Broker) => {
            let mut known = candidates(node_ids);
            known.push(CompletionCandidate::new(ALL));
            known
        }
        Some(ResourceType::ClientMetrics) => candidates(async |admin| {
            let subscriptions = admin.list_config_resources(&[ResourceType::ClientMetrics]).await?;
            Ok(subscriptions.into_iter().map(|it| it.name).collect())
        }),
        None => Vec::new(),
    })
}

/// The keys of resources of that type.
pub fn resource_keys() -> ArgValueCandidates {
    ArgValueCandidates::new(|| {
        let family = typed_kind().and_then(key_family);
        known_keys(|key| Some(key.family) == family, "")
    })
}

/// Those keys that can be changed; `suffix` is added to each, such as `=` before a value.
pub fn alterable_keys(behind: &'static str) -> ArgValueCandidates {
    ArgValueCandidates::new(move || {
        let family = typed_kind().and_then(key_family);
        known_keys(|key| Some(key.family) == family && key.scope() != KeyScope::ReadOnly, behind)
    })
}

async fn topic_names(admin: &Admin) -> Result<Vec<String>, ClientError> {
    let topics = admin.list_topics().await?.into_iter().filter(|topic| !topic.is_internal);
    Ok(topics.map(|topic| topic.name).collect())
}

/// The candidates that begin with the typed text.
async fn partition_names(
    admin: &Admin,
    between: char,
    behind: &str,
    typed: &str,
) -> Result<Vec<String>, ClientError> {
    let mut names = Vec::new();
    for topic in admin.list_topics().await?.iter().filter(|topic| !topic.is_internal) {
        names.extend(numbered(&format!("{}{between}", topic.name), topic.partitions, behind, typed));
    }
    Ok(names)
}

/// The names of a topic's partitions that begin with `typed`. A cluster may have very many partitions, so names are only built if
/// one can match.
fn numbered(stem: &str, count: usize, behind: &str, typed: &str) -> Vec<String> {
    if !stem.starts_with(typed) && !typed.starts_with(stem) {
        return Vec::new();
    }
    let names = (0..count).map(|index| format!("{stem}{index}{behind}"));
    names.filter(|name| name.starts_with(typed)).collect()
}

async fn group_names(admin: &Admin) -> Result<Vec<String>, ClientError> {
    Ok(admin.list_groups().await?.into_iter().map(|group| group.group).collect())
}

async fn node_ids(admin: &Admin) -> Result<Vec<String>, ClientError> {
    let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
    Ok(cluster.nodes.iter().map(|node| node.id.to_string()).collect())
}

/// The resource type in the words that were typed so far.
fn typed_kind() -> Option<ResourceType> {
    kind_among(&std::env::args().collect::<Vec<_>>())
}

/// A host or a context may have the name of a type, such as a container with the name broker.
fn kind_among(words: &[String]) -> Option<ResourceType> {
    let names_cluster = |word: &str| matches!(word, "-b" | "--bootstrap-server" | "--context");
    let mut others = words.windows(2).filter(|pair| !names_cluster(&pair[0])).map(|pair| &pair[1]);
    let kind = others.find_map(|word| ResourceArgument::from_str(word, false).ok())?;
    Some(kind.resource_type())
}

/// The cluster's answer; empty if there is none, because a completion cannot report errors.
fn candidates(
    question: impl AsyncFnOnce(&Admin) -> Result<Vec<String>, ClientError>,
) -> Vec<CompletionCandidate> {
    let words: Vec<String> = std::env::args().collect();
    let cluster = ClusterArguments {
        bootstrap_server: typed(&words, "-b", "--bootstrap-server")
            .map_or_else(Vec::new, |servers| servers.split(',').map(str::to_owned).collect()),
        context: typed(&words, "", "--context"),
        command_config: typed(&words, "", "--command-config").map(PathBuf::from),
        timeout: COMPLETION_TIMEOUT,
    };
    let Ok(client) = connect::client(&cluster, "milena-completion") else { return Vec::new() };
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() else {
        return Vec::new();
    };
    let names = connection::block_on(&runtime, async {
        timeout(COMPLETION_TIMEOUT, question(&Admin::new(client))).await
    });
    names.ok().and_then(Result::ok).unwrap_or_default().into_iter().map(CompletionCandidate::new).collect()
}

/// The value of an option in the words that were typed so far.
fn typed(words: &[String], short: &str, long: &str) -> Option<String> {
    words.iter().enumerate().rev().find_map(|(index, word)| {
        if word == long || (!short.is_empty() && word == short) {
            return words.get(index + 1).cloned();
        }
        word.strip_prefix(long)?.strip_prefix('=').map(str::to_owned)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_words_before_name_the_cluster() {
        let typed = |line: &str| {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            typed(&words, "-b", "--bootstrap-server")
        };
        assert_eq!(typed("milena -- milena topic describe -b a:1 ord").as_deref(), Some("a:1"));
        assert_eq!(typed("milena topic --bootstrap-server=a:1,b:2 describe").as_deref(), Some("a:1,b:2"));
        assert_eq!(typed("milena topic describe ord"), None);
    }

    #[test]
    fn partitions_are_named_where_they_may_be_meant() {
        assert_eq!(numbered("orders-", 2, "", "ord"), ["orders-0", "orders-1"]);
        assert_eq!(numbered("orders-", 12, "=", "orders-1"), ["orders-1=", "orders-10=", "orders-11="]);
        // More names would take too long.
        assert_eq!(numbered("stock-", usize::MAX, "", "ord"), [""; 0]);
    }

    #[test]
    fn a_host_is_not_a_resource_type() {
        for (line, expected) in [
            ("milena -- milena config describe -b broker topic ord", Some(ResourceType::Topic)),
            ("milena -- milena config describe broker topic", Some(ResourceType::Broker)),
            ("milena -- milena config describe --context topic", None),
        ] {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            assert_eq!(kind_among(&words), expected, "{line}");
        }
    }
}
