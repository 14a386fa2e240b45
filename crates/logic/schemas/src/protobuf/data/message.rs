//! Sorts the bytes of a message by field.

use std::collections::BTreeMap;

use super::DataError;
use crate::protobuf::pool::{Id, Pool, Slot};
use crate::protobuf::wire::{self, Item, WireType};

/// The items that count, by number, and the bytes of those that fit no field.
pub(super) fn sorted<'d>(
    pool: &Pool,
    id: Id,
    occurrences: &[Item<'d>],
) -> Result<(Vec<Item<'d>>, Vec<u8>), DataError> {
    let (mut items, mut unknown) = (wire::items(occurrences)?, Vec::new());
    let mut oneofs = BTreeMap::<usize, Vec<Item<'d>>>::new();
    items.retain(|item| {
        let fits = |slot: &&Slot| {
            item.wire_type == slot.empty().wire_type
                || (item.wire_type == WireType::Sized && slot.can_be_packed())
        };
        match pool.slot(id, item.number).filter(fits).map(|slot| slot.oneof) {
            None => item.write(&mut unknown),
            Some(None) => return true,
            // A field of a oneof replaces the other fields.
            Some(Some(oneof)) => {
                let chosen = oneofs.entry(oneof).or_default();
                if chosen.last().is_some_and(|earlier| earlier.number != item.number) {
                    chosen.clear();
                }
                chosen.push(*item);
            }
        }
        false
    });
    items.extend(oneofs.into_values().flatten());
    if !items.is_sorted_by_key(|item| item.number) {
        items.sort_by_key(|item| item.number);
    }
    Ok((items, unknown))
}

/// Visits each value of a repeated field, whether it is packed or not.
pub(super) fn each_value<'d>(
    slot: &Slot,
    items: &[Item<'d>],
    mut visit: impl FnMut(Item<'d>) -> Result<(), DataError>,
) -> Result<(), DataError> {
    for item in items {
        if item.wire_type == slot.empty().wire_type {
            visit(*item)?;
            continue;
        }
        let mut packed = item.bytes;
        while !packed.is_empty() {
            visit(slot.empty().read_value(&mut packed)?)?;
        }
    }
    Ok(())
}
