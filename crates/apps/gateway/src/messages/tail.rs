//! One fetcher for all readers of a login that wait at the same place. A waiting reader then needs no connection to a broker.
//!
//! A tail waits for nobody. A reader that falls behind leaves the tail, and continues at its cursor with a fetcher of its own.
//!
//! *Invariant:* a reader joins only at exactly the cursor of the tail, so it gets what its own fetcher would get.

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
    /// Joins the tail at this cursor. If there is none, `own` becomes that tail.
    pub(super) fn join(
        user: &User,
        reads: (TopicName, IsolationLevel),
        cursor: &Cursor,
        own: Option<Box<Fetcher>>,
    ) -> Option<Subscription> {
        let tails = user.own(Self::default);
        let mut tails = tails.0.lock();
        tails.retain(|tail| tail.strong_count() > 0);
        for tail in tails.iter().filter_map(Weak::upgrade).filter(|tail| tail.reads == reads) {
            let place = tail.cursor.lock();
            if *place == *cursor {
                return Some(tail.sender.subscribe());
            }
        }
        let (fetcher, (sender, subscription)) = (own?, broadcast::channel(BACKLOG_MAX));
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
