//! `-G`: the subscription, and what happens when partitions come and go.

use client::consumer::{Callback, Consumer, RebalanceListener};
use client::{AutoCreate, NetworkClient};
use record_formats::kcat::c_text::text;
use regex::Regex;
use types::{ErrorCode, TopicName, TopicPartition};

use super::progress::Progress;
use super::{named, partitions};
use crate::cluster::{self, Watch};
use crate::error_texts::{INVALID, of_code};
use crate::messages::{Outcome, fatal, tell};
use crate::options::{Options, Start};

/// A topic, or the pattern of a word that begins with `^`.
type Subscription = (String, Option<Regex>);

pub(super) async fn subscribe(
    consumer: &Consumer,
    client: &NetworkClient,
    options: &Options,
    progress: &Progress,
    watch: &mut Watch<'_>,
) -> Outcome {
    let refused =
        |reason: &str| fatal(format!("Failed to subscribe to {} topics: {reason}\n", options.operands.len()));
    if consumer.config().group_id.is_none() {
        return Err(refused("Local: Unknown group"));
    }
    let mut subscriptions: Vec<Subscription> = Vec::new();
    for word in options.operands.iter().map(|word| text(word)) {
        let pattern = word.starts_with('^').then(|| Regex::new(&word)).transpose();
        let pattern = pattern.inspect_err(|error| {
            tracing::warn!(word, reason = error.to_string().lines().last(), "the pattern is not understood")
        });
        subscriptions.push((word, pattern.map_err(|_| refused(INVALID))?));
    }
    if subscriptions.is_empty() || subscriptions.iter().any(|(word, _)| word.is_empty()) {
        return Err(refused(INVALID));
    }
    tell!(1, "Waiting for group rebalance");
    watch.look().await?;
    let topics: Option<Vec<TopicName>> =
        subscriptions.iter().map(|(word, pattern)| pattern.is_none().then(|| word.as_str().into())).collect();
    check_topics(client, options, &subscriptions, topics.as_deref()).await?;
    let start = options.start.unwrap_or(Start::Stored);
    let listener =
        Listener { progress: progress.clone(), start, is_cooperative: options.settings.is_cooperative() };
    consumer.set_rebalance_listener(listener).await;
    // The consumer has one pattern, for whole names.
    let alternatives = subscriptions.iter().map(|(word, pattern)| match pattern {
        Some(_) => format!(".*(?:{word}).*"),
        None => regex::escape(word),
    });
    let subscribed = match topics {
        Some(topics) => consumer.subscribe(topics),
        None => consumer.subscribe_pattern(&alternatives.collect::<Vec<_>>().join("|")),
    };
    subscribed.map_err(|error| refused(&error.to_string()))
}

/// kcat does not wait for a topic that is missing. `topics` is `None` if there are patterns.
async fn check_topics(
    client: &NetworkClient,
    options: &Options,
    subscriptions: &[Subscription],
    topics: Option<&[TopicName]>,
) -> Outcome {
    let auto_create = options.settings.auto_create(AutoCreate::Forbidden);
    // With -E, the cluster may come later.
    let Ok(listing) = cluster::metadata(client, options, topics, auto_create).await else { return Ok(()) };
    for (word, pattern) in subscriptions {
        let is_meant = |name: &str| pattern.as_ref().map_or(name == word, |pattern| pattern.is_match(name));
        let code = match listing.topics.iter().find(|topic| is_meant(&topic.name)).map(|topic| topic.error) {
            Some(None | Some(ErrorCode::LeaderNotAvailable)) => continue,
            Some(Some(ErrorCode::UnknownTopicOrPartition)) if auto_create == AutoCreate::Allowed => continue,
            None | Some(Some(ErrorCode::InvalidTopicException)) => ErrorCode::UnknownTopicOrPartition,
            Some(Some(code)) => code,
        };
        return Err(fatal(format!(
            "Topic {word} [0] error: Subscribed topic not available: {word}: {}",
            of_code(code)
        )));
    }
    Ok(())
}

/// A callback is repeated if its poll is dropped, so it prints and changes nothing before its last `await`.
struct Listener {
    progress: Progress,
    /// As in kcat, `-o` applies again after each rebalance.
    start: Start,
    is_cooperative: bool,
}

#[derive(Clone, Copy)]
enum Change {
    Assigned,
    Revoked,
    Lost,
}

impl RebalanceListener for Listener {
    fn assigned<'a>(&'a mut self, consumer: &'a Consumer, partitions: &'a [TopicPartition]) -> Callback<'a> {
        Box::pin(async move {
            let starts = partitions::starts(consumer, partitions, self.start).await;
            if let Err(error) = starts.and_then(|starts| partitions::seek(consumer, &starts)) {
                tracing::warn!(%error, "-o does not apply, reading from the offsets of the group");
            }
            self.progress.begin(partitions);
            self.report(consumer, Change::Assigned, partitions);
        })
    }

    fn revoked<'a>(&'a mut self, consumer: &'a Consumer, partitions: &'a [TopicPartition]) -> Callback<'a> {
        Box::pin(async move {
            self.progress.commit(consumer).await;
            self.progress.forget(partitions);
            self.report(consumer, Change::Revoked, partitions);
        })
    }

    fn lost<'a>(&'a mut self, consumer: &'a Consumer, partitions: &'a [TopicPartition]) -> Callback<'a> {
        self.progress.forget(partitions);
        self.report(consumer, Change::Lost, partitions);
        Box::pin(async {})
    }
}

impl Listener {
    fn report(&self, consumer: &Consumer, change: Change, partitions: &[TopicPartition]) {
        let Ok(member) = consumer.group_metadata() else { return };
        let (group, id, count) = (member.group_id, member.member_id, partitions.len());
        let list = partitions.iter().map(named).collect::<Vec<_>>().join(", ");
        let (verb, noun, remark) = match change {
            Change::Assigned => ("assigned", "assignment", ""),
            Change::Revoked => ("revoked", "revoke", ""),
            Change::Lost => ("revoked", "revoke", ", assignment lost"),
        };
        match self.is_cooperative {
            true => tell!(
                1,
                "Group {group} rebalanced: incremental {noun} of {count} partition(s) (memberid {id}{remark}, COOPERATIVE \
                 rebalance protocol): {list}"
            ),
            false => tell!(1, "Group {group} rebalanced (memberid {id}): {verb}: {list}"),
        }
    }
}
