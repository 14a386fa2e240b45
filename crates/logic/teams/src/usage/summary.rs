//! Adds up entries, with memory for each account but not for each hour.

use std::collections::BTreeMap;

use super::{Account, Entry, Tally};

/// The usage since a point in time. An hour counts whole if its account was used after that time.
#[derive(Debug, Default)]
pub struct Summary {
    since_ms: i64,
    /// The latest hour of each account on each broker, which a later copy may still replace.
    open: BTreeMap<(Account, (i32, i64)), (i64, Tally)>,
    closed: BTreeMap<Account, Tally>,
}

impl Summary {
    /// An empty summary of the time from `since_ms` on.
    pub fn since(since_ms: i64) -> Self {
        Self { since_ms, ..Self::default() }
    }

    /// Takes an entry. Those of one broker have to come in the order of their hours; repeated and outdated ones are ignored.
    pub fn add(&mut self, Entry { writer, hour, account, tally }: Entry) {
        if tally.last_ms < self.since_ms || account.topic.is_empty() {
            return;
        }
        let key = (account, writer);
        let Some((open_hour, open)) = self.open.get_mut(&key) else {
            self.open.insert(key, (hour, tally));
            return;
        };
        if hour > *open_hour {
            self.closed.entry(key.0).or_default().add(*open);
            (*open_hour, *open) = (hour, tally);
        } else if hour == *open_hour {
            let Tally { written, read, last_ms } = *open;
            *open = Tally {
                written: written.max(tally.written),
                read: read.max(tally.read),
                last_ms: last_ms.max(tally.last_ms),
            };
        }
    }

    /// The total of each account.
    pub fn totals(mut self) -> BTreeMap<Account, Tally> {
        for ((account, _), (_, tally)) in self.open {
            self.closed.entry(account).or_default().add(tally);
        }
        self.closed
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::usage::{HOUR_MS, Ledger};

    #[test]
    fn retried_writes_and_unsaved_entries_count_once() {
        let account = Arc::new(Account { topic: "t".to_owned(), ..Account::default() });
        let (mut ledger, mut topic) = (Ledger::new((1, 7), 0), Vec::new());
        for minute in 0..200 {
            let last_ms = minute * 60_000;
            ledger.advance(last_ms);
            ledger.add(&account, Tally { written: 1, read: 2, last_ms });
            if minute % 7 != 0 && !(50..130).contains(&minute) && minute < 195 {
                let entries = Vec::from_iter(ledger.unsaved());
                topic.extend(entries.iter().map(|it| it.encode().unwrap()));
                // The others are written, but not acknowledged.
                entries.into_iter().filter(|_| minute % 3 == 0).for_each(|it| ledger.note_saved(it));
            }
        }
        let total = |since_ms| {
            let mut summary = Summary::since(since_ms);
            let saved = topic.iter().map(|(key, value)| Entry::decode(key, value).unwrap());
            saved.chain(ledger.unsaved()).for_each(|entry| summary.add(entry));
            Vec::from_iter(summary.totals().into_values().map(|it| (it.written, it.read)))
        };
        assert_eq!(total(0), [(200, 400)]);
        assert_eq!(total(2 * HOUR_MS + 5), [(80, 160)]);
        assert_eq!(total(4 * HOUR_MS), []);
    }
}
