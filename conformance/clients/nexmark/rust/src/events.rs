//! Nexmark's events, which are the same in each run.
//!
//! An epoch of 5 ms has one person, 3 auctions and 46 bids. Events of different kinds never have the same time, and refer
//! only to earlier events, so the results of joins are determined.

use crate::model::{Auction, Bid, Person};

pub const AUCTIONS: i64 = 3;
pub const BIDS: i64 = 46;
pub const EVENTS: i64 = 1 + AUCTIONS + BIDS;
const EPOCH_MS: i64 = 5;
const START_MS: i64 = 1_436_918_400_000;
const ACTIVE_PERSONS: i64 = 1000;
const OPEN_AUCTIONS: i64 = 100;
/// Each hundredth person and auction is the favourite until the next one comes.
const HOT_EVERY: i64 = 100;
const STATES: [&str; 6] = ["AZ", "CA", "ID", "OR", "WA", "WY"];

#[derive(Default)]
pub struct Events {
    draws: i64,
}

impl Events {
    pub fn person(&mut self, epoch: i64) -> Person {
        let [name, email, card, city, extra] = [12, 16, 19, 9, 134].map(|length| self.text(length));
        let state = STATES[self.below(STATES.len() as i64) as usize].into();
        Person { id: epoch, name, email, card, city, state, time: START_MS + epoch * EPOCH_MS, extra }
    }

    pub fn auction(&mut self, epoch: i64, index: i64) -> Auction {
        let [item, description, extra] = [20, 100, 332].map(|length| self.text(length));
        let (time, initial) = (START_MS + epoch * EPOCH_MS + 1, self.price());
        Auction {
            id: epoch * AUCTIONS + index,
            item,
            description,
            initial,
            reserve: initial + self.price(),
            time,
            expires: time + 1 + self.below(2 * OPEN_AUCTIONS * EPOCH_MS / AUCTIONS),
            seller: self.recent(epoch, ACTIVE_PERSONS, 75),
            category: 10 + self.below(5),
            extra,
        }
    }

    pub fn bid(&mut self, epoch: i64, index: i64) -> Bid {
        Bid {
            auction: self.recent((epoch + 1) * AUCTIONS - 1, OPEN_AUCTIONS, 50),
            bidder: self.recent(epoch, ACTIVE_PERSONS, 75),
            price: self.price(),
            time: START_MS + epoch * EPOCH_MS + 2 + index * (EPOCH_MS - 2) / BIDS,
            extra: self.text(68),
        }
    }

    /// One of the `count` ids up to `last`.
    fn recent(&mut self, last: i64, count: i64, hot_percent: i64) -> i64 {
        let is_hot = self.below(100) < hot_percent;
        last - if is_hot { last % HOT_EVERY } else { self.below(count.min(last + 1)) }
    }

    fn price(&mut self) -> i64 {
        (100 + self.below(900)) * 10_i64.pow(self.below(6) as u32)
    }

    fn text(&mut self, length: usize) -> String {
        (0..length).map(|_| char::from(b'a' + self.below(26) as u8)).collect()
    }

    fn below(&mut self, end: i64) -> i64 {
        self.draws += 1;
        scramble(self.draws).rem_euclid(end)
    }
}

/// SplitMix64: different numbers give different results, in no order.
pub fn scramble(number: i64) -> i64 {
    let steps = [(0x9e37_79b9_7f4a_7c15, 30), (0xbf58_476d_1ce4_e5b9, 27), (0x94d0_49bb_1331_11eb, 31)];
    let mix = |bits: u64, (factor, shift)| {
        let product = bits.wrapping_mul(factor);
        product ^ (product >> shift)
    };
    steps.into_iter().fold(number as u64, mix) as i64
}
