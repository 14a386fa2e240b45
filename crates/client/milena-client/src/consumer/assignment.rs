//! Subscriptions and manual assignment of partitions.

use std::collections::BTreeSet;

use regex::Regex;
use tokio::time::Instant;
use types::{Offset, TopicName, TopicPartition};

use crate::consumer::listener::NoListener;
use crate::consumer::machine::Position;
use crate::consumer::{Consumer, GroupProtocol, RebalanceListener};
use crate::error::ClientError;

impl Consumer {
    /// Subscribes to these topics as a member of the group `group.id`. This replaces earlier subscriptions.
    ///
    /// # Errors
    /// `NoGroup` if `group.id` is not set; `OtherSubscription` if partitions are assigned manually.
    pub fn subscribe<T: Into<TopicName>>(
        &self,
        topics: impl IntoIterator<Item = T>,
    ) -> Result<(), ClientError> {
        let topics = topics.into_iter().map(Into::into).collect();
        self.changed(|consumer| consumer.shared.machine().subscribe(topics))
    }

    /// Subscribes to these topics as [`Self::subscribe`] does, and replaces the rebalance listener.
    ///
    /// # Errors
    /// The errors of [`Self::subscribe`].
    pub async fn subscribe_with<T: Into<TopicName>>(
        &self,
        topics: impl IntoIterator<Item = T>,
        listener: impl RebalanceListener + 'static,
    ) -> Result<(), ClientError> {
        *self.listener.lock().await = Box::new(listener);
        self.subscribe(topics)
    }

    /// Subscribes to all topics whose whole name matches `pattern`, except Kafka's internal topics. New
    /// topics are found within `metadata.max.age.ms`. With `group.protocol=consumer`, the group coordinator
    /// evaluates `pattern`, which must have the syntax of RE2.
    ///
    /// # Errors
    /// The errors of [`Self::subscribe`]; `Pattern` if `pattern` is not a valid regular expression. If the
    /// group coordinator rejects it, the next [`poll`](Self::poll) returns the error.
    pub fn subscribe_pattern(&self, pattern: &str) -> Result<(), ClientError> {
        if self.config.group_protocol == GroupProtocol::Consumer {
            let pattern = pattern.to_owned();
            return self.changed(|consumer| consumer.shared.machine().subscribe_pattern_for_brokers(pattern));
        }
        let compiled = Regex::new(&format!("^(?:{pattern})$"));
        let pattern = compiled.map_err(|error| ClientError::Pattern {
            pattern: pattern.to_owned(),
            reason: error.to_string(),
        })?;
        self.subscribe_matching(move |name| pattern.is_match(name))
    }

    /// Subscribes to all topics for whose names `matches` returns true, except Kafka's internal topics. The
    /// consumer asks it with both protocols of groups; it must return quickly, and must not use the consumer.
    /// New topics are found within `metadata.max.age.ms`.
    ///
    /// # Errors
    /// The errors of [`Self::subscribe`].
    pub fn subscribe_matching(
        &self,
        matches: impl Fn(&str) -> bool + Send + Sync + 'static,
    ) -> Result<(), ClientError> {
        self.changed(|consumer| consumer.shared.machine().subscribe_pattern(matches))
    }

    /// Replaces the listener that is called when partitions are assigned or revoked.
    pub async fn set_rebalance_listener(&self, listener: impl RebalanceListener + 'static) {
        *self.listener.lock().await = Box::new(listener);
    }

    /// Assigns these partitions manually; the group does not assign any. Other consumers may read the same
    /// partitions. Partitions that were assigned before keep their positions. With `enable.auto.commit`, the
    /// positions of the others are committed first, if `auto.commit.interval.ms` has passed since the last
    /// commit.
    ///
    /// # Errors
    /// `OtherSubscription` if the consumer is subscribed to topics.
    pub fn assign(&self, partitions: impl IntoIterator<Item = TopicPartition>) -> Result<(), ClientError> {
        let partitions: Vec<TopicPartition> = partitions.into_iter().collect();
        self.changed(|consumer| consumer.assign_now(&partitions))
    }

    /// Assigns partitions as [`Self::assign`] does, and starts to read each at the given offset.
    ///
    /// # Errors
    /// The errors of [`Self::assign`].
    pub fn assign_at(
        &self,
        positions: impl IntoIterator<Item = (TopicPartition, Offset)>,
    ) -> Result<(), ClientError> {
        let positions: Vec<(TopicPartition, Offset)> = positions.into_iter().collect();
        let partitions: Vec<TopicPartition> =
            positions.iter().map(|(partition, _)| partition.clone()).collect();
        self.changed(|consumer| {
            consumer.assign_now(&partitions)?;
            let mut machine = consumer.shared.machine();
            positions
                .iter()
                .try_for_each(|(partition, offset)| machine.seek(partition, Position::at(*offset)))
        })
    }

    fn assign_now(&self, partitions: &[TopicPartition]) -> Result<(), ClientError> {
        let mut machine = self.shared.machine();
        machine.commit_before_assignment(Instant::now());
        machine.assign(partitions)
    }

    /// Removes the subscription or assignment, and leaves the group. The rebalance listener is called and
    /// then removed.
    #[io::boxed]
    pub async fn unsubscribe(&self) {
        self.give_everything_up("the consumer unsubscribed").await;
        *self.listener.lock().await = Box::new(NoListener);
    }

    /// The topics of the current subscription.
    pub fn subscription(&self) -> BTreeSet<TopicName> {
        self.shared.machine().subscribed_topics().into_iter().collect()
    }

    /// The partitions that are currently assigned.
    pub fn assignment(&self) -> Vec<TopicPartition> {
        self.shared.machine().assignment()
    }

    /// Makes a change and wakes the consumer's task.
    pub(super) fn changed<T>(&self, change: impl FnOnce(&Self) -> T) -> T {
        let changed = change(self);
        self.shared.for_driver.notify_one();
        // A waiting `poll` must check for the change, too.
        self.shared.for_application.send_replace(());
        changed
    }
}
