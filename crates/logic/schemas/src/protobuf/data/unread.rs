//! The fields of a record, for programs that have values of their own. What has no simple form is available as JSON.

use super::decode::decode_field;
use super::message::{each_value, sorted};
use super::well_known::{form, has_null};
use super::{DataError, below};
use crate::data::Datum;
use crate::protobuf::pool::{Id, Pool, Slot, Type};
use crate::protobuf::scalar::Scalar;
use crate::protobuf::wire::Item;

/// A message that has only the fields of its schema, and no extensions.
pub struct Message<'a> {
    pool: &'a Pool,
    id: Id,
    depth: usize,
    /// By number.
    items: Vec<Item<'a>>,
}

/// The value of a field, or one value of a repeated field. Each form is `None` if the data is corrupt; [`Self::json`] says why.
#[derive(Clone, Copy)]
pub struct Unread<'a> {
    pool: &'a Pool,
    slot: &'a Slot,
    depth: usize,
    is_repeated: bool,
    occurrences: &'a [Item<'a>],
}

/// The values of a repeated field.
pub struct List<'a> {
    field: Unread<'a>,
    items: Vec<Item<'a>>,
}

impl<'a> Message<'a> {
    pub(in crate::protobuf) fn of(
        pool: &'a Pool,
        id: Id,
        depth: usize,
        occurrences: &[Item<'a>],
    ) -> Option<Self> {
        let (items, unknown) = sorted(pool, id, occurrences).ok()?;
        let is_own =
            |item: &Item<'_>| pool.slot(id, item.number).is_some_and(|slot| slot.extension.is_none());
        let is_simple = unknown.is_empty() && form(pool, id).is_none() && items.iter().all(is_own);
        is_simple.then_some(Self { pool, id, depth: below(depth).ok()?, items })
    }

    /// The field with this number; `None` if the data has no bytes for it.
    #[inline]
    pub fn field(&self, number: i32) -> Option<Unread<'_>> {
        let rest = &self.items[self.items.partition_point(|item| item.number < number)..];
        let count = rest.iter().take_while(|item| item.number == number).count();
        let slot = self.pool.slot(self.id, number).filter(|_| count > 0)?;
        let Self { pool, depth, .. } = *self;
        Some(Unread { pool, slot, depth, is_repeated: slot.is_repeated(), occurrences: &rest[..count] })
    }
}

impl<'a> Unread<'a> {
    /// A single scalar, or the name of a constant. `None` also for a constant without a name, and for an integer above `i64::MAX`.
    #[inline]
    pub fn datum(self) -> Option<Datum<'a>> {
        let item = self.occurrences.last().filter(|_| !self.is_repeated)?;
        match self.slot.holds {
            Type::Scalar(Scalar::String) => item.text().ok().map(Datum::Text),
            Type::Scalar(Scalar::Bytes) => Some(Datum::Bytes(item.bytes)),
            Type::Scalar(scalar) => scalar.datum(item.bits),
            Type::Enum(id) if !has_null(self.pool, self.slot.holds) => {
                self.pool.constants.get(&(id, item.bits as i32)).map(|name| Datum::Text(name))
            }
            Type::Enum(_) | Type::Message(_) | Type::Group(_) => None,
        }
    }

    /// A single message. `None` also for a well-known type that has its own form in JSON.
    pub fn message(self) -> Option<Message<'a>> {
        let id = self.slot.holds.message().filter(|_| !self.is_repeated)?;
        Message::of(self.pool, id, self.depth, self.occurrences)
    }

    /// A repeated field that is not a map.
    pub fn list(self) -> Option<List<'a>> {
        if !self.is_repeated || self.pool.map(self.slot).is_some() {
            return None;
        }
        let mut items = Vec::new();
        let read = each_value(self.slot, self.occurrences, |item| {
            items.push(item);
            Ok(())
        });
        read.is_ok().then_some(List { field: self, items })
    }

    /// The value as JSON.
    ///
    /// # Errors
    /// If the data is corrupt, or exceeds a limit.
    pub fn json(self) -> Result<String, DataError> {
        decode_field(self.pool, self.depth, self.slot, self.is_repeated, self.occurrences)
    }
}

impl List<'_> {
    /// The values in their order.
    pub fn values(&self) -> impl Iterator<Item = Unread<'_>> {
        self.items.chunks(1).map(|occurrences| Unread { is_repeated: false, occurrences, ..self.field })
    }
}
