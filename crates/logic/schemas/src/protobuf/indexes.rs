//! Which nested message the indexes of a payload mean. Serializers disagree on whether maps and groups count.

use super::data::{self, DataError, UNKNOWN};
use super::linker::Linked;
use super::pool::{Id, Kind, Pool};
use crate::data::Notes;

/// A record is decoded with at most this many other messages to rule them out.
const RIVALS_MAX: usize = 32;

/// The message that one index means among `messages`, whose parent also has `implied` maps and groups.
pub(super) fn pick(pool: &Pool, messages: &[Id], implied: usize, index: i32) -> Option<Id> {
    let index = usize::try_from(index).ok()?;
    let is_record = |id: &Id| pool[*id].kind != Kind::MapEntry;
    match (messages.get(index), messages.get(index.saturating_sub(implied)..)) {
        (Some(id), _) if is_record(id) => Some(*id),
        // JavaScript's serializer registers the entries of maps as messages, but does not count them.
        (Some(_), _) => messages.iter().copied().filter(is_record).nth(index),
        // Those of Go and Python count maps and groups. The stored text has lost their places, so only one candidate may remain.
        (None, Some([only])) => Some(*only),
        (None, _) => None,
    }
}

/// Fails if another serializer could mean another message than `picked` by `indexes`, and that message has all fields of `data`.
pub(super) fn check_unambiguous(
    linked: &Linked,
    indexes: &[i32],
    picked: Id,
    data: &[u8],
) -> Result<(), DataError> {
    let ([first, inner @ ..], pool) = (indexes, &linked.pool) else { return Ok(()) };
    if inner.is_empty() {
        return Ok(());
    }
    let mut rivals = Vec::from_iter(pick(pool, &linked.top_level, 0, *first));
    for index in inner {
        rivals = rivals.into_iter().flat_map(|parent| candidates(pool, parent, *index)).collect();
    }
    rivals.retain(|rival| *rival != picked);
    let fits = |message: Id| {
        let mut json = String::new();
        data::decode(pool, message, data, &mut json, &Notes::default()).is_ok()
            && !json.contains(&format!("\"{UNKNOWN}\":"))
    };
    let Some(rival) = rivals.iter().find(|rival| rivals.len() > RIVALS_MAX || fits(**rival)) else {
        return Ok(());
    };
    let [picked, rival] = [picked, *rival].map(|id| pool.full_name(id));
    Err(format!(
        "the indexes {indexes:?} can mean {picked} or {rival}, because serializers count maps and groups differently; use a \
         top-level message for records"
    )
    .into())
}

/// The messages in `parent` that `index` means to any serializer.
fn candidates(pool: &Pool, parent: Id, index: i32) -> Vec<Id> {
    let Ok(index) = usize::try_from(index) else { return Vec::new() };
    let positions = index.saturating_sub(pool[parent].implied)..=index;
    let records = pool[parent].nested.iter().enumerate().filter(|(_, id)| pool[**id].kind != Kind::MapEntry);
    let meant =
        records.enumerate().filter(|(rank, (position, _))| *rank == index || positions.contains(position));
    meant.map(|(_, (_, id))| *id).collect()
}
