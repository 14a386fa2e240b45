//! Detects lost batches.
//!
//! fjall cuts a damaged journal without an error, and then replays the next journal, whose checkpoints would hide the gap.
//! Each batch therefore adds a link with its number, and deletes the link before it: a gap leaves two links.
//!
//! The link also keeps a row of the latest batch alive. Without one, fjall would replay older batches over a bulk load.

use fjall::{Keyspace, Slice};

use crate::error::Fault;

/// The first byte of the key of a link.
const LINK: u8 = 0;
/// The first byte of all other keys.
pub(crate) const DATA: u8 = 1;

/// The writes with which the batch `number` begins. Their keys ascend.
pub(crate) fn link(keyspace: &Keyspace, number: u64) -> impl Iterator<Item = (Slice, Option<Slice>)> {
    let key = |number: u64| Slice::from([&[LINK][..], &number.to_be_bytes()].concat());
    let previous = number.checked_sub(1).map(|previous| (key(previous), None));
    previous.into_iter().chain([(key(number), Some(keyspace.name().as_bytes().into()))])
}

/// The number of batches in a keyspace. Fails if one is missing.
pub(crate) fn length(keyspace: &Keyspace) -> Result<u64, Fault> {
    let links = keyspace.prefix([LINK]).take(2).map(fjall::Guard::into_inner);
    let length = match &links.collect::<Result<Vec<_>, _>>()?[..] {
        [] if keyspace.is_empty()? => Some(0),
        [(key, owner)] if **owner == *keyspace.name().as_bytes() => {
            key.last_chunk().and_then(|number| u64::from_be_bytes(*number).checked_add(1))
        }
        _ => None,
    };
    length.ok_or_else(|| Fault::Damaged(format!("a batch of the task {} is missing", keyspace.name())))
}
