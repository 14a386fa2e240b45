//! The listener for changes of the assigned partitions.

use std::future::Future;
use std::pin::Pin;

use types::TopicPartition;

use crate::consumer::Consumer;

/// The future of a callback. The rebalance continues when it is complete.
///
/// Example: [`RebalanceListener`].
pub type Callback<'a> = Pin<Box<dyn Future<Output = ()> + Send + 'a>>;

/// A listener for rebalances. Its methods are called by [`Consumer::poll`], [`Consumer::unsubscribe`] and
/// [`Consumer::close`], and never while the application processes records in the same task.
///
/// A callback may use the consumer to commit, seek and pause. It must not poll, unsubscribe or change the
/// listener, because this would wait for the callback itself. If the future of `poll` is dropped while a
/// callback runs, the next poll calls it again from the beginning. If a callback takes longer than
/// `max.poll.interval.ms`, the member loses its partitions, and joins the group again after the callback.
///
/// ```
/// use milena_client::TopicPartition;
/// use milena_client::consumer::{Callback, Consumer, RebalanceListener};
///
/// /// Commits before another member gets the partitions.
/// struct CommitFirst;
///
/// impl RebalanceListener for CommitFirst {
///     fn revoked<'a>(&'a mut self, consumer: &'a Consumer, _: &'a [TopicPartition]) -> Callback<'a> {
///         Box::pin(async {
///             if let Err(error) = consumer.commit_sync(consumer.positions()).await {
///                 eprintln!("{error}");
///             }
///         })
///     }
/// }
/// ```
pub trait RebalanceListener: Send {
    /// These partitions were added to those that the consumer already has (KIP-429). The callback can change
    /// their positions before the first record is returned.
    fn assigned<'a>(&'a mut self, consumer: &'a Consumer, partitions: &'a [TopicPartition]) -> Callback<'a> {
        let _ = (consumer, partitions);
        Box::pin(async {})
    }

    /// These partitions will be revoked when the callback is complete. Until then, the consumer can commit
    /// the offsets of processed records.
    fn revoked<'a>(&'a mut self, consumer: &'a Consumer, partitions: &'a [TopicPartition]) -> Callback<'a> {
        let _ = (consumer, partitions);
        Box::pin(async {})
    }

    /// These partitions were lost without a regular rebalance, for example after the session has expired.
    /// Other members may already read them, and their offsets can no longer be committed. By default, this
    /// calls [`Self::revoked`].
    fn lost<'a>(&'a mut self, consumer: &'a Consumer, partitions: &'a [TopicPartition]) -> Callback<'a> {
        self.revoked(consumer, partitions)
    }
}

/// The default listener, which does nothing.
pub(super) struct NoListener;

impl RebalanceListener for NoListener {}
