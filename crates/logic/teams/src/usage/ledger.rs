//! What one broker has counted: the current hour, and the earlier hours that are not saved.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Account, Entry, HOUR_MS, Tally};

/// Without a topic to save them in, the oldest hours are dropped beyond this number of entries.
const ENTRIES_MAX: usize = 100_000;

/// See the module's text.
#[derive(Debug)]
pub struct Ledger {
    writer: (i32, i64),
    /// It never decreases, even if the clock does.
    hour: i64,
    /// Each total, and whether it is saved.
    entries: BTreeMap<(i64, Arc<Account>), (Tally, bool)>,
    since_ms: i64,
}

impl Ledger {
    /// The ledger of the broker with this id and epoch, which starts now.
    pub fn new(writer: (i32, i64), now_ms: i64) -> Self {
        Self { writer, hour: i64::MIN, entries: BTreeMap::new(), since_ms: now_ms }
    }

    /// The time from which it has everything that is not saved.
    pub fn since_ms(&self) -> i64 {
        self.since_ms
    }

    /// Starts a new hour if one has begun. Each hour gets an entry, so that the first record of the topic shows where the history starts.
    pub fn advance(&mut self, now_ms: i64) {
        let hour = now_ms.div_euclid(HOUR_MS);
        if hour <= self.hour {
            return;
        }
        self.hour = hour;
        self.entries.retain(|_, (_, is_saved)| !*is_saved);
        while self.entries.len() > ENTRIES_MAX
            && let Some(((oldest, _), _)) = self.entries.pop_first()
        {
            self.since_ms = self.since_ms.max((oldest + 1) * HOUR_MS);
        }
        self.add(&Arc::default(), Tally { last_ms: now_ms, ..Tally::default() });
    }

    /// Counts for the hour of the last [`Self::advance`].
    pub fn add(&mut self, account: &Arc<Account>, tally: Tally) {
        let (total, is_saved) = self.entries.entry((self.hour, account.clone())).or_default();
        total.add(tally);
        *is_saved = false;
    }

    /// The entries that are not saved as they are now, oldest hour first.
    pub fn unsaved(&self) -> impl Iterator<Item = Entry> {
        let unsaved = self.entries.iter().filter(|(_, (_, is_saved))| !is_saved);
        unsaved.map(|((hour, account), (tally, _))| Entry {
            writer: self.writer,
            hour: *hour,
            account: Account::clone(account),
            tally: *tally,
        })
    }

    /// Notes that an entry is saved. One that has grown in the meantime stays unsaved.
    pub fn note_saved(&mut self, entry: Entry) {
        if let Some((tally, is_saved)) = self.entries.get_mut(&(entry.hour, Arc::new(entry.account))) {
            *is_saved = *tally == entry.tally;
        }
    }
}
