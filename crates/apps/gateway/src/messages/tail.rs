//! One fetcher for all readers of a login that have caught up in the same partitions. Such a reader needs no connection to a broker.
//!
//! A tail waits for nobody. A reader that falls behind leaves the tail, and continues at its cursor with a fetcher of its own.
//!
//! *Invariant:* a reader joins only if the tail is ahead of it in no partition, so the tail sends every record that the reader lacks.

use std::sync::{Arc, Weak};

use client::consumer::IsolationLevel;
use tokio::sync::broadcast;
use types::{Mutex, TopicName};

use super::cursor::Cursor;
use super::fetcher::{Fetched, Fetcher};
use crate::user::User;

/// The number of polls that a reader can be behind its tail.
const BACKLOG_MAX: usize = 16;

pub(super) type Subscription = broadcast::Receiver<Arc<Fetched>>;

/// Only its task owns a tail. However the task ends, the channel closes, and the readers continue alone.
struct Tail {
    reads: (TopicName, IsolationLevel),
    /// The place after all that was sent. It is locked while the channel sends or gets a receiver.
    cursor: Mutex<Cursor>,
    sender: broadcast::Sender<Arc<Fetched>>,
}

/// The tails of a login.
#[derive(Default)]
pub(super) struct Tails(Mutex<Vec<Weak<Tail>>>);

impl Tails {
    /// Joins the tail of the cursor's partitions, if that is possible now. If there is none and `own` has caught up, `own` is taken
    /// and becomes that tail.
    pub(super) fn join(
        user: &User,
        reads: (TopicName, IsolationLevel),
        cursor: &Cursor,
        own: &mut Option<Box<Fetcher>>,
    ) -> Option<Subscription> {
        let tails = user.own(Self::default);
        let mut tails = tails.0.lock();
        tails.retain(|tail| tail.strong_count() > 0);
        for tail in tails.iter().filter_map(Weak::upgrade).filter(|tail| tail.reads == reads) {
            let place = tail.cursor.lock();
            if place.topic_id == cursor.topic_id && place.next.keys().eq(cursor.next.keys()) {
                // The cursor of a client can be beyond the end of a log. Only the reader's own fetcher would notice that.
                let can_join = *place == *cursor
                    || (place
                        .next
                        .values()
                        .zip(cursor.next.values())
                        .all(|(of_tail, of_reader)| of_tail <= of_reader)
                        && own.as_ref().is_some_and(|own| own.is_in_logs(cursor)));
                return can_join.then(|| tail.sender.subscribe());
            }
        }
        let fetcher = own.take_if(|own| own.has_caught_up(cursor))?;
        let (sender, subscription) = broadcast::channel(BACKLOG_MAX);
        let tail = Arc::new(Tail { reads, cursor: Mutex::new(cursor.clone()), sender });
        tails.push(Arc::downgrade(&tail));
        io::spawn(tail.run(fetcher));
        Some(subscription)
    }
}

impl Tail {
    async fn run(self: Arc<Self>, mut fetcher: Box<Fetcher>) {
        while self.sender.receiver_count() > 0 && self.pass_on(fetcher.next().await) {
            // Polls of a large response do not wait, and would leave all readers behind.
            tokio::task::yield_now().await;
        }
    }

    /// Returns whether the fetcher can continue.
    fn pass_on(&self, fetched: Fetched) -> bool {
        let mut cursor = self.cursor.lock();
        match &fetched {
            Fetched::Quiet => return true,
            Fetched::Records(records) => {
                cursor.next.insert(records.partition.partition, records.next_position);
            }
            // No reader has an empty cursor, so nobody joins any more.
            Fetched::Changed(_) | Fetched::Failed(_) => cursor.next.clear(),
        }
        self.sender.send(Arc::new(fetched)).is_ok() && !cursor.next.is_empty()
    }
}
