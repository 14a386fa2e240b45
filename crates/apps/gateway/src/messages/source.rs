//! Where a reader gets its records: from a tail whenever it can, and otherwise from a fetcher of its own.

use std::mem::take;
use std::sync::Arc;

use client::TopicMetadata;
use client::consumer::IsolationLevel;
use tokio::time::Instant;

use super::cursor::Cursor;
use super::fetcher::{Fetched, Fetcher};
use super::tail::{Subscription, Tails};
use super::turns::{Share, Turn};
use crate::polled::COPIED_BYTES_MAX;
use crate::user::User;

#[derive(Default)]
pub(super) enum Source {
    /// The next fetch chooses.
    #[default]
    Undecided,
    Own(Box<Fetcher>, Turn),
    Tail(Subscription),
}

impl Source {
    /// How much of a poll the reader may copy at one time. The readers of tails need no turn, so thousands can hold copies.
    pub(super) fn copied_bytes_max(&self) -> usize {
        if matches!(self, Self::Tail(_)) { COPIED_BYTES_MAX / 8 } else { COPIED_BYTES_MAX }
    }

    /// Waits for what follows the cursor, which is never `Quiet`. The future can be dropped without losing records.
    pub(super) async fn next(
        &mut self,
        user: &User,
        topic: &Arc<TopicMetadata>,
        cursor: &Cursor,
        isolation: IsolationLevel,
    ) -> Fetched {
        let join = |own: &mut Option<Box<Fetcher>>| {
            Tails::join(user, (topic.name.clone(), isolation), cursor, own).map(Self::Tail)
        };
        loop {
            *self = match take(self) {
                Self::Undecided => join(&mut None),
                Self::Own(fetcher, turn) => {
                    let mut own = Some(fetcher);
                    join(&mut own).or_else(|| {
                        own.filter(|_| !turn.is_over(Instant::now())).map(|own| Self::Own(own, turn))
                    })
                }
                tail @ Self::Tail(_) => Some(tail),
            }
            .unwrap_or_default();
            match self {
                Self::Undecided => {
                    let turn = Share::of(user).turn().await;
                    let alone =
                        || Self::Own(Box::new(Fetcher::new(user, topic.clone(), cursor, isolation)), turn);
                    *self = join(&mut None).unwrap_or_else(alone);
                }
                Self::Own(fetcher, _) => match fetcher.next().await {
                    Fetched::Quiet => {}
                    fetched => return fetched,
                },
                Self::Tail(tail) => match tail.next().await {
                    // The tail can be behind a reader that has just joined.
                    Some(Fetched::Records(mut records, epoch)) => {
                        records.position =
                            records.position.max(cursor.next[&records.partition.partition].offset);
                        if records.position < records.next_position {
                            return Fetched::Records(records, epoch);
                        }
                    }
                    Some(fetched) => return fetched,
                    None => *self = Self::Undecided,
                },
            }
        }
    }
}
