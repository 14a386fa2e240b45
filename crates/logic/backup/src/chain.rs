//! A *chain* is one copy of a partition in the archive: pieces from a log start on. Its id is the time at which it began. The catalog
//! says where each chain ends, so that the next leader goes on there.

use bytes::Bytes;
use protocol::private_messages::catalog::CatalogPartition;
use protocol::private_messages::chain::Chain;
use protocol::private_messages::tail_index::TailPiece;
use replication::LeaderEpochs;
use types::{LeaderEpoch, Offset};

use crate::history::{History, epoch_before};
use crate::invariants;

/// A compacted log is copied anew when its chain has this much more than twice its size.
const SURPLUS_BYTES: u64 = 16 << 20;
/// A very short `delete.retention.ms` must not cause a new chain in every round.
const TOMBSTONE_MS_MIN: i64 = 600_000;

/// A leader's log.
#[derive(Clone, Copy, Debug)]
pub struct ChainedLog<'a> {
    /// The log start offset.
    pub start: Offset,
    /// The log end offset.
    pub end: Offset,
    /// Its leader epochs.
    pub epochs: &'a LeaderEpochs,
    /// For a compacted log: its size, and `delete.retention.ms`.
    pub compaction: Option<(u64, i64)>,
    /// A chain that began before this time may be of another history, whatever its epochs say.
    pub chains_from_ms: i64,
}

/// The chains that a leader writes.
#[derive(Clone, Debug, PartialEq)]
pub struct Chains {
    /// Gets the newest records, and is named by catalogs.
    pub current: Chain,
    /// A smaller copy of a compacted log. It becomes the current chain when it has caught up.
    pub successor: Option<Chain>,
    /// The size of the current chain when its last successor was given up.
    given_up_bytes: u64,
}

impl From<Chain> for Chains {
    fn from(current: Chain) -> Self {
        Self { current, successor: None, given_up_bytes: 0 }
    }
}

impl Chains {
    /// Notes that a piece is in the store.
    pub fn add(&mut self, piece: &TailPiece) {
        let before = self.current.clone();
        for chain in self.successor.iter_mut().chain([&mut self.current]).filter(|it| it.id == piece.chain_id)
        {
            chain.end_offset = piece.end_offset;
            chain.last_epoch = piece.epochs.last().map_or(-1, |it| it.epoch);
            chain.bytes += i64::from(piece.length);
            // An earlier chain may have these records from before the damage.
            if piece.is_damaged && chain.complete_ms < 0 {
                chain.replaces_from = chain.id;
            }
        }
        let Chain { end_offset, complete_ms, has_positions, .. } = self.current;
        if let Some(successor) = self.successor.take_if(|it| it.end_offset >= end_offset) {
            *self = Chain { complete_ms, has_positions, ..successor }.into();
        }
        debug_assert_eq!(invariants::of_added_piece(&before, piece, &self.current), None);
    }
}

/// The chain in a field of a catalog or of a response; `None` if the partition has none.
pub fn chain_of(field: &Bytes) -> Option<Chain> {
    crate::decode(field.clone()).ok()
}

/// Whether a catalog describes a log with this `latest` epoch. A partition without a leader has the offsets of an earlier catalog, of an
/// unknown epoch.
pub fn describes(known: &CatalogPartition, latest: Option<LeaderEpoch>) -> bool {
    let epoch = if known.end_offset < 0 {
        chain_of(&known.chain).map(|it| it.last_epoch)
    } else {
        Some(known.leader_epoch)
    };
    latest.map(|it| it.0) <= epoch
}

impl ChainedLog<'_> {
    /// Whether the log has had the last record of a chain.
    pub fn continues(&self, chain: &Chain) -> bool {
        let epoch = self.epochs.epoch_at(Offset(chain.end_offset - 1)).filter(|_| chain.last_epoch >= 0);
        chain.end_offset <= self.end.0 && epoch.is_none_or(|epoch| epoch.0 == chain.last_epoch)
    }

    /// The chains that get the log's next records: the `known` ones, or new ones.
    pub fn chains(&self, known: Option<&Chains>, now_ms: i64) -> Chains {
        let Some(mut chains) = known.cloned() else { return self.new_chain(None, now_ms).into() };
        let current = &chains.current;
        let compaction = self.compaction.filter(|_| current.complete_ms >= 0);
        // Compaction may have removed a tombstone that a chain lacks.
        let is_late = |since_ms: i64| {
            compaction.is_some_and(|(_, tombstone_ms)| {
                now_ms.saturating_sub(since_ms) > tombstone_ms.max(TOMBSTONE_MS_MIN)
            })
        };
        if current.end_offset < self.end.0 && is_late(current.complete_ms) || !self.is_own(current) {
            return self.new_chain(Some(current), now_ms).into();
        }
        let chain_bytes = current.bytes.unsigned_abs();
        if chains.successor.take_if(|it| is_late(it.id)).is_some() {
            chains.given_up_bytes = chain_bytes;
        }
        if compaction
            .is_some_and(|(bytes, _)| chain_bytes > 2 * bytes.max(chains.given_up_bytes) + SURPLUS_BYTES)
        {
            chains.successor.get_or_insert_with(|| self.new_chain(Some(current), now_ms));
        }
        chains
    }

    fn is_own(&self, chain: &Chain) -> bool {
        chain.id >= self.chains_from_ms && self.continues(chain)
    }

    /// An empty chain. Once it is complete, it replaces the `previous` one, unless the log has lost records of that.
    pub fn new_chain(&self, previous: Option<&Chain>, now_ms: i64) -> Chain {
        let id = now_ms.max(self.chains_from_ms).max(previous.map_or(0, |it| it.id).saturating_add(1));
        let replaces_from = previous.filter(|it| self.is_own(it)).map_or(id, |it| it.replaces_from);
        let chain = Chain { id, replaces_from, end_offset: self.start.0, ..Default::default() };
        debug_assert_eq!(
            invariants::of_new_chain(&chain, self.start, previous.is_some_and(|it| self.continues(it))),
            None
        );
        chain
    }
}

/// The chain from which a partition is restored as of `until_ms`; `None` if no piece is of a pack. A chain that has all that the catalog
/// calls saved comes first, then the one with the latest records, and then one without damage.
pub fn choose_chain(pieces: &[&TailPiece], known: &CatalogPartition, until_ms: i64) -> Option<i64> {
    let mut packed: Vec<&TailPiece> = pieces.iter().copied().filter(|it| it.chain_id > 0).collect();
    packed.sort_by_key(|it| it.chain_id);
    let saved = chain_of(&known.chain).filter(|it| it.end_offset > known.start_offset);
    // Earlier chains may have other records in the same epochs.
    let own_from = saved.as_ref().filter(|it| it.complete_ms >= 0).map_or(0, |it| it.replaces_from);
    let rank = |chain: &&[&TailPiece]| {
        let earlier = || chain.iter().filter(|it| it.saved_ms <= until_ms);
        let start = earlier().map(|it| it.log_start).fold(known.start_offset.max(0), i64::max);
        let has_saved = saved.as_ref().is_none_or(|saved| {
            let mut reached =
                History::empty_at(Offset(start)).tail(chain).into_iter().map(|index| chain[index]);
            let last = reached.find(|it| it.end_offset >= saved.end_offset);
            start >= saved.end_offset
                || last.is_some_and(|it| epoch_before(it, saved.end_offset).unwrap_or(-1) == saved.last_epoch)
        });
        let reach = earlier().map(|it| (epoch_before(it, it.end_offset), it.end_offset)).max();
        // Among the chains that began later, the first has had the least compaction.
        (
            has_saved,
            chain[0].chain_id >= own_from,
            reach,
            chain.iter().all(|it| !it.is_damaged),
            if reach.is_some() { chain[0].chain_id } else { -chain[0].chain_id },
        )
    };
    packed.chunk_by(|a, b| a.chain_id == b.chain_id).max_by_key(rank).map(|chain| chain[0].chain_id)
}

/// Whether a `later` piece is of a log that has lost the last record of an `earlier` one.
pub fn contradicts(later: &TailPiece, earlier: &TailPiece) -> bool {
    epoch_before(later, earlier.end_offset) > epoch_before(earlier, earlier.end_offset)
}

#[cfg(test)]
mod tests {
    use protocol::private_messages::tail_index::TailEpoch;

    use super::*;

    fn saved() -> Chain {
        Chain {
            id: 5,
            replaces_from: 3,
            end_offset: 20,
            last_epoch: 1,
            bytes: 100 << 20,
            complete_ms: 9,
            ..Default::default()
        }
    }

    #[test]
    fn a_new_chain_replaces_only_one_whose_records_the_log_has_had() {
        const DAY_MS: i64 = 86_400_000;
        for (epoch, end, compaction, expected) in [
            (1, 30, None, (5, 3)),
            (1, 19, None, (DAY_MS, DAY_MS)),
            (2, 30, None, (DAY_MS, DAY_MS)),
            (1, 30, Some((50 << 20, DAY_MS)), (5, 3)),
            (1, 30, Some((50 << 20, 1000)), (DAY_MS, 3)),
        ] {
            let epochs = &LeaderEpochs::from_entries([(LeaderEpoch(epoch), Offset(0))]);
            let log =
                ChainedLog { start: Offset(0), end: Offset(end), epochs, compaction, chains_from_ms: 5 };
            let chain = log.chains(Some(&saved().into()), DAY_MS).current;
            assert_eq!((chain.id, chain.replaces_from), expected, "{log:?}");
            let taken_over =
                ChainedLog { chains_from_ms: 70, ..log }.chains(Some(&saved().into()), 60).current;
            assert_eq!((taken_over.id, taken_over.replaces_from), (70, 70));
        }
    }

    #[test]
    fn the_newest_records_are_saved_while_a_compacted_log_is_copied_anew() {
        let epochs = &LeaderEpochs::from_entries([(LeaderEpoch(1), Offset(0))]);
        let log = ChainedLog {
            start: Offset(0),
            end: Offset(30),
            epochs,
            compaction: Some((1 << 20, 1000)),
            chains_from_ms: 0,
        };
        let mut slow = log.chains(Some(&saved().into()), 10);
        slow.current.complete_ms = TOMBSTONE_MS_MIN;
        assert_eq!(log.chains(Some(&slow), TOMBSTONE_MS_MIN + 11).successor, None);
        for (is_damaged, replaces_from) in [(false, 3), (true, 10)] {
            let mut chains = log.chains(Some(&saved().into()), 10);
            for (chain_id, end_offset, current) in
                [(5, 25, (5, 25)), (10, 20, (5, 25)), (10, 26, (10, 26)), (5, 30, (10, 26))]
            {
                chains.add(&TailPiece { chain_id, end_offset, is_damaged, ..Default::default() });
                chains = log.chains(Some(&chains), 11);
                assert_eq!((chains.current.id, chains.current.end_offset), current);
            }
            assert_eq!(
                (chains.current.replaces_from, chains.current.complete_ms, chains.successor),
                (replaces_from, 9, None)
            );
        }
    }

    #[test]
    fn a_restore_takes_the_chain_with_the_saved_records_even_if_it_is_older_or_newer() {
        let piece = |chain_id, start_offset, end_offset, epoch| {
            let epochs = vec![TailEpoch { epoch, ..Default::default() }];
            TailPiece { chain_id, saved_ms: chain_id, start_offset, end_offset, epochs, ..Default::default() }
        };
        let known = CatalogPartition {
            start_offset: 0,
            chain: crate::encode(&saved()).unwrap(),
            ..Default::default()
        };
        let (first, second, again, diverged) =
            (piece(5, 0, 10, 1), piece(5, 10, 20, 1), piece(7, 0, 20, 1), piece(8, 0, 30, 2));
        assert_eq!(choose_chain(&[&first, &second, &again, &diverged], &known, 6), Some(5));
        assert_eq!(choose_chain(&[&second, &again, &diverged], &known, 6), Some(7));
        assert_eq!(choose_chain(&[&first, &second, &piece(7, 0, 10, 1)], &known, 9), Some(5));
    }
}
