//! One fetcher for all readers of a login that have caught up in the same partitions. Such a reader needs no connection to a broker.
//!
//! A tail waits for nobody. A reader that falls behind leaves the tail, and continues at its cursor with a fetcher of its own. Readers
//! do the same if the server has too many tails, or if tails keep too many bytes for slow readers.
//!
//! *Invariant:* a reader joins only if the tail is ahead of it in no partition, so the tail sends every record that the reader lacks.

use std::sync::{Arc, Weak};

use client::consumer::IsolationLevel;
use tokio::sync::broadcast;
use types::{Mutex, TopicName};

use super::cursor::{Cursor, Position};
use super::fetcher::{Fetched, Fetcher};
use super::turns::{Permits, Share};
use crate::user::User;

/// The number of polls that a reader can be behind its tail.
const BACKLOG_MAX: usize = 16;

/// A poll, and its part of the memory of all tails.
struct Sent {
    fetched: Fetched,
    _bytes: Option<Permits>,
}

pub(super) struct Subscription {
    receiver: broadcast::Receiver<Arc<Sent>>,
    /// The poll that the reader is writing. Its bytes count until the reader asks for the next one.
    current: Option<Arc<Sent>>,
}

/// Only its task owns a tail. However the task ends, the channel closes, and the readers continue alone.
struct Tail {
    reads: (TopicName, IsolationLevel),
    /// The place after all that was sent. It is locked while the channel sends or gets a receiver.
    cursor: Mutex<Cursor>,
    sender: broadcast::Sender<Arc<Sent>>,
    share: Arc<Share>,
    _place: Permits,
}

/// The tails of a login.
#[derive(Default)]
pub(super) struct Tails(Mutex<Vec<Weak<Tail>>>);

impl Tails {
    /// Joins the tail of the cursor's partitions, if that is possible now. If there is none and `own` has caught up, `own` is taken
    /// and becomes that tail, if the limit allows another tail.
    pub(super) fn join(
        user: &User,
        reads: (TopicName, IsolationLevel),
        cursor: &Cursor,
        own: &mut Option<Box<Fetcher>>,
    ) -> Option<Subscription> {
        let (tails, share) = (user.own(Self::default), Share::of(user));
        let mut tails = tails.0.lock();
        tails.retain(|tail| tail.strong_count() > 0);
        for tail in tails.iter().filter_map(Weak::upgrade).filter(|tail| tail.reads == reads) {
            let place = tail.cursor.lock();
            if place.topic_id == cursor.topic_id && place.next.keys().eq(cursor.next.keys()) {
                // The cursor of a client can point into a truncated part of a log. Only the reader's own fetcher would notice that.
                let pairs = || place.next.values().zip(cursor.next.values());
                let can_join = pairs().all(|(of_tail, of_reader)| of_tail.vouches_for(*of_reader))
                    || (pairs().all(|(of_tail, of_reader)| of_tail.offset <= of_reader.offset)
                        && own.as_ref().is_some_and(|own| own.is_in_logs(cursor)));
                return can_join.then(|| tail.subscribe());
            }
        }
        own.as_ref().filter(|own| own.has_caught_up(cursor))?;
        let (place, fetcher) = (share.tails.take(1)?, own.take()?);
        let sender = broadcast::Sender::new(BACKLOG_MAX);
        let tail = Arc::new(Tail { reads, cursor: Mutex::new(cursor.clone()), sender, share, _place: place });
        let subscription = tail.subscribe();
        tails.push(Arc::downgrade(&tail));
        io::spawn(tail.run(fetcher));
        Some(subscription)
    }
}

impl Subscription {
    /// `None` if the tail has ended, or has left the reader behind. The future can be dropped without losing records.
    pub(super) async fn next(&mut self) -> Option<Fetched> {
        self.current = None;
        self.current = self.receiver.recv().await.ok();
        self.current.as_ref().map(|sent| sent.fetched.clone())
    }
}

impl Tail {
    fn subscribe(&self) -> Subscription {
        Subscription { receiver: self.sender.subscribe(), current: None }
    }

    async fn run(self: Arc<Self>, mut fetcher: Box<Fetcher>) {
        while self.sender.receiver_count() > 0 && self.pass_on(fetcher.next().await) {
            // Polls of a large response do not wait, and would leave all readers behind.
            tokio::task::yield_now().await;
        }
    }

    /// Returns whether the fetcher can continue. If not, the cursor becomes empty, unlike that of any reader, so nobody joins any more.
    fn pass_on(&self, fetched: Fetched) -> bool {
        let mut cursor = self.cursor.lock();
        let mut bytes = None;
        match &fetched {
            Fetched::Quiet => return true,
            Fetched::Records(records, epoch) => {
                bytes = self.share.tail_bytes.take(records.batch_bytes());
                if bytes.is_none() {
                    cursor.next.clear();
                    return false;
                }
                cursor.next.insert(records.partition.partition, Position::new(records.next_position, *epoch));
            }
            Fetched::Changed(_) | Fetched::Failed(_) => cursor.next.clear(),
        }
        self.sender.send(Arc::new(Sent { fetched, _bytes: bytes })).is_ok() && !cursor.next.is_empty()
    }
}
