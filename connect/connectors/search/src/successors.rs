//! The server refuses a record whose offset is below the version of its document. That is harmless if the record's partition has a
//! change of the same document at that version. Otherwise the key has come from another partition, and the record may be the newer one.

use std::collections::{BTreeMap, VecDeque};

use connect_model::Record;
use connector::{Fault, Lookup, Origin, SinkRecord};
use types::Offset;

use crate::action::Action;
use crate::outcome::Outcome;
use crate::rules::Rules;

/// Changes [`Outcome::Behind`] to [`Outcome::Written`] where a later record replaces the refused one, or Kafka has deleted it.
pub(crate) async fn recognise(
    lookup: &dyn Lookup,
    rules: &Rules,
    records: &VecDeque<SinkRecord>,
    actions: &[Action],
    outcomes: &mut [Outcome],
) -> Result<(), Fault> {
    let mut refused = BTreeMap::<_, BTreeMap<Offset, Vec<usize>>>::new();
    for (at, outcome) in outcomes.iter().enumerate() {
        if let Outcome::Behind(Some(version)) = outcome {
            refused.entry(&records[at].origin.partition).or_default().entry(*version).or_default().push(at);
        }
    }
    for (partition, versions) in refused {
        let mut compare = |origin: Origin, record: Option<Record>| {
            let earlier = &versions[&origin.offset];
            let later = record.map(|record| Action::of(rules, &SinkRecord { record, origin: origin.into() }));
            let Some(Ok(Some(later))) = later else { return };
            for &at in earlier {
                if (&actions[at].index, &actions[at].id) == (&later.index, &later.id) {
                    outcomes[at] = Outcome::Written;
                }
            }
        };
        let end = lookup.read(partition, versions.keys().copied().collect(), &mut compare).await?;
        // While a record waited in the task, compaction or retention may have deleted both it and its successor.
        let mut deleted: BTreeMap<_, _> = versions
            .range(..end)
            .flat_map(|(_, earlier)| earlier)
            .filter(|at| matches!(outcomes[**at], Outcome::Behind(_)))
            .map(|&at| (records[at].origin.offset, at))
            .collect();
        if !deleted.is_empty() {
            let offsets = deleted.keys().copied().collect();
            lookup.read(partition, offsets, &mut |kept, _| _ = deleted.remove(&kept.offset)).await?;
            deleted.into_values().for_each(|at| outcomes[at] = Outcome::Written);
        }
    }
    Ok(())
}
