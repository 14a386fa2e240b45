//! The invariants of chains, catalogs and restored logs. Debug builds check them after each step.
//!
//! A store may return anything, so each invariant holds for any input. A check returns the name of the first one that is broken.

use std::collections::BTreeSet;
use std::sync::Arc;

use protocol::private_messages::catalog::Catalog;
use protocol::private_messages::chain::Chain;
use protocol::private_messages::tail_index::TailPiece;
use tiering::RemoteSegment;
use types::Offset;

fn first_breach<const N: usize>(rules: [(bool, &'static str); N]) -> Option<&'static str> {
    rules.into_iter().find(|(holds, _)| !holds).map(|(_, name)| name)
}

/// Checks a new chain of a log. `continues_previous` says whether the log has had the last record of the previous chain.
pub(crate) fn of_new_chain(
    chain: &Chain,
    log_start: Offset,
    continues_previous: bool,
) -> Option<&'static str> {
    first_breach([
        (
            chain.end_offset == log_start.0 && chain.complete_ms < 0,
            "a new chain is incomplete and begins at the log start",
        ),
        (
            chain.replaces_from == chain.id || continues_previous,
            "a chain replaces only chains whose records the log has had",
        ),
    ])
}

/// Checks the current chain before and after `piece` was added to it or to its successor.
pub(crate) fn of_added_piece(before: &Chain, piece: &TailPiece, after: &Chain) -> Option<&'static str> {
    let saved_end = if piece.chain_id == before.id { piece.end_offset } else { before.end_offset };
    first_breach([(after.end_offset >= saved_end, "a successor takes over only after it has caught up")])
}

/// Checks a catalog against the previous one. Its deletions are the grounds on which packs are deleted later.
pub(crate) fn of_catalog(catalog: &Catalog, previous: &Catalog) -> Option<&'static str> {
    let live = BTreeSet::from_iter(catalog.topics.iter().map(|it| (&it.name, it.topic_id)));
    let deleted = BTreeSet::from_iter(catalog.deleted.iter().map(|it| (&it.name, it.topic_id)));
    let mut known = previous.topics.iter().map(|it| (&it.name, it.topic_id));
    first_breach([
        (live.is_disjoint(&deleted), "a topic that exists is never recorded as deleted"),
        (
            known.all(|it| live.contains(&it) || deleted.contains(&it)),
            "a topic leaves the catalog only as a recorded deletion",
        ),
        (catalog.has_archive || !previous.has_archive, "a catalog never forgets the archive"),
    ])
}

/// Checks the segments from which a log is restored up to `end`.
pub(crate) fn of_segments(segments: &[Arc<RemoteSegment>], end: Offset) -> Option<&'static str> {
    // A malformed segment, with an epoch beyond its end, seems to reach up to that epoch.
    let reach = |it: &RemoteSegment| it.epochs.iter().map(|(_, start)| *start).fold(it.end, Offset::max);
    first_breach([
        (
            segments.array_windows().all(|[first, next]| next.start <= reach(first)),
            "restored segments leave no gap",
        ),
        (segments.last().is_none_or(|it| it.end == end), "a restored log ends with a whole segment"),
    ])
}

/// Checks the pieces that continue a restored log from `end`.
pub(crate) fn of_tail<'a>(
    mut end: Offset,
    mut tail: impl Iterator<Item = &'a TailPiece>,
) -> Option<&'static str> {
    let is_consecutive = tail.all(|piece| {
        let previous = std::mem::replace(&mut end, Offset(piece.end_offset));
        (piece.start_offset..piece.end_offset).contains(&previous.0)
    });
    first_breach([(is_consecutive, "each restored piece continues the log")])
}
