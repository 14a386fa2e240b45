//! Writes a value as the bytes of a message, with the fields in the order of their numbers.

mod from_json;
mod members;

use super::well_known::form;
use super::{DataError, below};
use crate::data::{Checked, Datum, Fault, Named, Source, Writer, in_base64};
use crate::json::{Comments, Json};
use crate::protobuf::pool::{Id, Pool, Slot, Type};
use crate::protobuf::scalar::Scalar;
use crate::protobuf::wire::Item;

pub(in crate::protobuf) fn encode(
    pool: &Pool,
    message: Id,
    json: &str,
    data: &mut Vec<u8>,
) -> Result<(), DataError> {
    let (json, start) =
        (Json::parse(json, Comments::Refused).map_err(|error| error.to_string())?, data.len());
    let (mut encoder, place) = Encoder::new(pool, message, data);
    encoder.json(place, &json).map_err(DataError::from).inspect_err(|_| data.truncate(start))
}

/// `None` for a well-known type, whose JSON is not an object of its fields. An error can leave a part of the bytes in `data`.
pub(in crate::protobuf) fn encode_from(
    pool: &Pool,
    message: Id,
    source: &impl Source,
    data: &mut Vec<u8>,
) -> Option<Result<(), DataError>> {
    let (mut encoder, place) = Encoder::new(pool, message, data);
    form(pool, message).is_none().then(|| source.write(&mut encoder, place).map_err(DataError::from))
}

struct Encoder<'a> {
    out: &'a mut Vec<u8>,
}

#[derive(Clone, Copy)]
struct Place<'a> {
    pool: &'a Pool,
    /// The messages around the value.
    depth: usize,
    holds: Type,
    role: Role<'a>,
}

/// What stands around a value on the wire.
#[derive(Clone, Copy)]
enum Role<'a> {
    /// Nothing: it is the record, or the content of an `Any`.
    Bare,
    /// A whole field. Without presence, an empty value is left out.
    Field(&'a Slot),
    /// A value of a repeated field, or a part of a map's entry. It always has a tag.
    Item(&'a Slot),
    /// A value of a packed field. It has no tag.
    Packed(&'a Slot),
    /// The bytes of fields that the schema lacks.
    Unknown,
}

impl<'a> Place<'a> {
    #[inline]
    fn at(self, role: fn(&'a Slot) -> Role<'a>, slot: &'a Slot) -> Self {
        Self { holds: slot.holds, role: role(slot), ..self }
    }

    /// The place inside the message that is here.
    fn inside(self) -> Checked<Self> {
        Ok(Self { depth: below(self.depth).map_err(|error| Fault::invalid(error.reason))?, ..self })
    }

    /// The field, if a list or a map is due.
    #[inline]
    fn repeated(self) -> Option<&'a Slot> {
        if let Role::Field(slot) = self.role { slot.is_repeated().then_some(slot) } else { None }
    }
}

impl<'a> Encoder<'a> {
    fn new(pool: &'a Pool, message: Id, out: &'a mut Vec<u8>) -> (Self, Place<'a>) {
        (Self { out }, Place { pool, depth: 0, holds: Type::Message(message), role: Role::Bare })
    }

    #[inline]
    fn put(&mut self, place: Place<'_>, bits: u64, bytes: &[u8]) {
        let item = |slot: &Slot| Item { bits, bytes, ..slot.empty() };
        match place.role {
            Role::Bare | Role::Unknown => self.out.extend_from_slice(bytes),
            Role::Field(slot) if !slot.has_presence && item(slot).is_empty() => {}
            Role::Field(slot) | Role::Item(slot) => item(slot).write(self.out),
            Role::Packed(slot) => item(slot).write_value(self.out),
        }
    }

    /// The bytes that `write` produces. Their length has to be written first.
    fn apart(&mut self, write: impl FnOnce(&mut Self) -> Checked) -> Checked<Vec<u8>> {
        let start = self.out.len();
        write(self).map(|()| self.out.split_off(start))
    }

    /// Writes a message whose fields `write` produces.
    fn message(&mut self, place: Place<'a>, write: impl FnOnce(&mut Self, Place<'a>) -> Checked) -> Checked {
        let inside = place.inside()?;
        if let Role::Bare = place.role {
            return write(self, inside);
        }
        self.apart(|this| write(this, inside)).map(|bytes| self.put(place, 0, &bytes))
    }

    fn map<T: Named>(
        &mut self,
        place: Place<'a>,
        [map, keys, values]: [&'a Slot; 3],
        entries: &[T],
        mut write: impl FnMut(&mut Self, Place<'a>, &T) -> Checked,
    ) -> Checked {
        for entry in entries {
            let name = entry.name();
            let flag = name.parse().ok().filter(|_| keys.holds == Type::Scalar(Scalar::Bool));
            let bytes = self.apart(|this| {
                this.scalar(place.at(Role::Item, keys), flag.map_or(Datum::Text(name), Datum::Boolean))?;
                write(this, place.at(Role::Item, values), entry).map_err(|fault| fault.inside(name))
            })?;
            Item::sized(map.number, &bytes).write(self.out);
        }
        Ok(())
    }
}

impl<'a> Writer for Encoder<'a> {
    type Place = Place<'a>;

    #[inline]
    fn scalar(&mut self, place: Place<'a>, datum: Datum<'_>) -> Checked {
        let is_single = place.repeated().is_none() && !matches!(place.role, Role::Unknown);
        let wire: Option<(u64, &[u8])> = match (place.holds, datum) {
            (Type::Scalar(Scalar::String), Datum::Text(text)) => Some((0, text.as_bytes())),
            (Type::Scalar(Scalar::Bytes), Datum::Bytes(bytes)) => Some((0, bytes)),
            (Type::Scalar(scalar), _) => scalar.bits_of(datum).map(|bits| (bits, &[][..])),
            _ => None,
        };
        match wire.filter(|_| is_single) {
            Some((bits, bytes)) => self.put(place, bits, bytes),
            None => self.json(place, &datum.to_json(in_base64))?,
        }
        Ok(())
    }

    fn json(&mut self, place: Place<'a>, json: &Json) -> Checked {
        self.any_json(place, json)
    }

    fn array<T>(
        &mut self,
        place: Place<'a>,
        items: &[T],
        mut write: impl FnMut(&mut Self, Place<'a>, &T) -> Checked,
    ) -> Checked {
        let Some(slot) = place.repeated().filter(|slot| place.pool.map(slot).is_none()) else {
            return Err(Fault::invalid("the schema has no repeated field here"));
        };
        let mut write_all = |this: &mut Self, place: Place<'a>| {
            items
                .iter()
                .enumerate()
                .try_for_each(|(at, item)| write(this, place, item).map_err(|fault| fault.in_item(at)))
        };
        if !(slot.is_packed && slot.can_be_packed()) {
            return write_all(self, place.at(Role::Item, slot));
        }
        let packed = self.apart(|this| write_all(this, place.at(Role::Packed, slot)))?;
        if !packed.is_empty() {
            Item::sized(slot.number, &packed).write(self.out);
        }
        Ok(())
    }

    fn object<T: Named>(
        &mut self,
        place: Place<'a>,
        members: &[T],
        write: impl FnMut(&mut Self, Place<'a>, &T) -> Checked,
    ) -> Checked {
        match (place.repeated(), place.holds.message().filter(|id| form(place.pool, *id).is_none())) {
            (Some(slot), _) if let Some((_, keys, values)) = place.pool.map(slot) => {
                self.map(place, [slot, keys, values], members, write)
            }
            (None, Some(id)) => self.message(place, |this, inside| this.members(inside, id, members, write)),
            _ => Err(Fault::invalid("the schema has neither a map nor a message with fields here")),
        }
    }
}
