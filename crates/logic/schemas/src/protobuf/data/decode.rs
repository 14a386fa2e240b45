//! Prints the bytes of a message as JSON.

use core::fmt::NumBuffer;
use std::collections::BTreeMap;

use types::base64;

use super::message::{each_value, sorted};
use super::well_known::{Form, form, has_null};
use super::{DataError, TYPE, UNKNOWN, below, packed_type};
use crate::data::{Datum, Note, Notes};
use crate::json::{Quoted, push_float};
use crate::protobuf::pool::{Id, Pool, Slot, Type};
use crate::protobuf::scalar::Scalar;
use crate::protobuf::wire::{self, Item, WireType};

/// One byte of data can stand for a long name, so the JSON may have 16 MiB, and 16 bytes more for each byte of data.
const JSON_BYTES_MAX: usize = 16 << 20;
const JSON_BYTES_PER_BYTE: usize = 16;

type Printed = Result<(), DataError>;

pub(in crate::protobuf) fn decode(
    pool: &Pool,
    message: Id,
    data: &[u8],
    json: &mut String,
    notes: &Notes<'_>,
) -> Printed {
    json.reserve(4 * data.len());
    let start = json.len();
    let end_max = start + JSON_BYTES_MAX + JSON_BYTES_PER_BYTE * data.len();
    Decoder { pool, notes, depth: 0, end_max }
        .message(message, &[Item::sized(0, data)], json)
        .inspect_err(|_| json.truncate(start))
}

/// The JSON of a field in a message at this depth, or of one of its values.
pub(super) fn decode_field(
    pool: &Pool,
    depth: usize,
    slot: &Slot,
    is_repeated: bool,
    items: &[Item<'_>],
) -> Result<String, DataError> {
    // An item has a tag, and a length or a number.
    let size_bytes: usize = items.iter().map(|item| 2 + item.bytes.len()).sum();
    let end_max = JSON_BYTES_MAX + JSON_BYTES_PER_BYTE * size_bytes;
    let (decoder, mut json) = (Decoder { pool, notes: &Notes::default(), depth, end_max }, String::new());
    let print = if is_repeated { Decoder::field } else { Decoder::value };
    print(decoder, slot, items, &mut json).map(|()| json)
}

#[derive(Clone, Copy)]
struct Decoder<'a, 'n> {
    pool: &'a Pool,
    notes: &'a Notes<'n>,
    depth: usize,
    end_max: usize,
}

impl Decoder<'_, '_> {
    fn message(mut self, id: Id, occurrences: &[Item<'_>], out: &mut String) -> Printed {
        self.depth = below(self.depth)?;
        let Some(form) = form(self.pool, id) else {
            out.push('{');
            return self.members(id, occurrences, out);
        };
        let items = self.only_known(id, occurrences)?;
        let slot = |number| self.pool.slots.get(&(id, number)).ok_or("a well-known type has lost its field");
        match (form, items.first()) {
            (Form::Any, _) => return self.any(&items, out),
            (Form::Wrapper, _) => return self.field(slot(1)?, &wire::all(&items, 1), out),
            (Form::Value, Some(first)) => {
                return self.field(slot(first.number)?, &wire::all(&items, first.number), out);
            }
            (Form::Value | Form::Null, _) => out.push_str("null"),
            (Form::Text(form), _) => {
                Quoted(&form.print(&items).ok_or_else(|| format!("expected {}", form.description()))?)
                    .append_to(out);
            }
        }
        Ok(())
    }

    /// Prints the rest of an object that has begun.
    fn members(self, id: Id, occurrences: &[Item<'_>], out: &mut String) -> Printed {
        let (items, unknown) = sorted(self.pool, id, occurrences)?;
        let mut written = items.chunk_by(|first, second| first.number == second.number).peekable();
        let mut never_absent = self.pool[id].never_absent.iter().copied().peekable();
        loop {
            let number = match (written.peek().map(|own| own[0].number), never_absent.peek().copied()) {
                (Some(written), Some(never_absent)) => written.min(never_absent),
                (Some(number), None) | (None, Some(number)) => number,
                (None, None) => break,
            };
            never_absent.next_if_eq(&number);
            let own = written.next_if(|own| own[0].number == number).unwrap_or_default();
            let slot = self.pool.slot(id, number).expect("each number is that of a field");
            let is_empty_list = |item: &Item<'_>| item.wire_type == WireType::Sized && item.is_empty();
            match slot.extension {
                Some(_) if slot.can_be_packed() && own.iter().all(is_empty_list) => continue,
                Some(extension) => key(out, &format!("[{}]", self.pool.full_name(extension))),
                None => key(out, &slot.json_name),
            }
            if own.is_empty() {
                self.notes.add(out, || Note::Unset);
            }
            self.field(slot, own, out).map_err(|error| error.inside(&slot.name))?;
        }
        end_object(out, &unknown);
        Ok(())
    }

    /// The items of a message whose form in JSON has no place for unknown fields.
    fn only_known<'d>(self, id: Id, occurrences: &[Item<'d>]) -> Result<Vec<Item<'d>>, DataError> {
        let (items, unknown) = sorted(self.pool, id, occurrences)?;
        if unknown.is_empty() {
            Ok(items)
        } else {
            Err(format!("the data has a field that {} lacks", self.pool.full_name(id)).into())
        }
    }

    fn field(self, slot: &Slot, items: &[Item<'_>], out: &mut String) -> Printed {
        if !slot.is_repeated() {
            return self.value(slot, items, out);
        }
        if let Some(map) = self.pool.map(slot) {
            return self.map(map, items, out);
        }
        out.push('[');
        each_value(slot, items, |item| {
            comma(out);
            self.value(slot, &[item], out)
        })?;
        out.push(']');
        Ok(())
    }

    /// Of two entries with one key, the last counts.
    fn map(
        self,
        (entry, key_slot, value_slot): (Id, &Slot, &Slot),
        items: &[Item<'_>],
        out: &mut String,
    ) -> Printed {
        let mut entries = BTreeMap::new();
        for item in items.chunks(1) {
            let items = self.only_known(entry, item)?;
            let name = match key_slot.holds.scalar() {
                Some(scalar) if scalar.wire_type() != WireType::Sized => {
                    scalar.text(wire::last(&items, 1).bits)
                }
                _ => wire::last(&items, 1).text()?.to_owned(),
            };
            entries.insert(name, wire::all(&items, 2));
        }
        out.push('{');
        for (name, value) in entries {
            key(out, &name);
            self.value(value_slot, &value, out)?;
        }
        out.push('}');
        Ok(())
    }

    fn value(self, slot: &Slot, occurrences: &[Item<'_>], out: &mut String) -> Printed {
        if out.len() > self.end_max {
            return Err("the record is too large as JSON".into());
        }
        let item = wire::last(occurrences, slot.number);
        match slot.holds {
            Type::Message(id) | Type::Group(id) => return self.message(id, occurrences, out),
            Type::Enum(_) if has_null(self.pool, slot.holds) => out.push_str("null"),
            Type::Enum(id) => match self.pool.constants.get(&(id, item.bits as i32)) {
                Some(name) => {
                    self.notes.add(out, || Note::Integer((item.bits as i32).into()));
                    Quoted(name).append_to(out);
                }
                None => self.number(Scalar::Int32, item.bits, out),
            },
            Type::Scalar(Scalar::String) => Quoted(item.text()?).append_to(out),
            Type::Scalar(Scalar::Bytes) => {
                self.notes.add(out, || Note::Bytes(item.bytes.to_vec()));
                Quoted(&base64::encode(item.bytes)).append_to(out);
            }
            Type::Scalar(scalar) => self.number(scalar, item.bits, out),
        }
        Ok(())
    }

    /// Also prints a truth value.
    #[inline]
    fn number(self, scalar: Scalar, bits: u64, out: &mut String) {
        match scalar.datum(bits) {
            Some(Datum::Boolean(truth)) => out.push_str(if truth { "true" } else { "false" }),
            Some(Datum::Integer(number)) if scalar.is_long() => {
                self.quoted_number(number.format_into(&mut NumBuffer::new()), out);
            }
            Some(Datum::Integer(number)) => out.push_str(number.format_into(&mut NumBuffer::new())),
            Some(Datum::Float(number)) if number.is_finite() => push_float(number, out),
            Some(Datum::Double(number)) if number.is_finite() => push_float(number, out),
            _ => self.quoted_number(&scalar.text(bits).replace("inf", "Infinity"), out),
        }
    }

    fn quoted_number(self, text: &str, out: &mut String) {
        self.notes.add(out, || Note::Quoted);
        Quoted(text).append_to(out);
    }

    fn any(self, items: &[Item<'_>], out: &mut String) -> Printed {
        let (url, content) = (wire::last(items, 1).text()?, wire::last(items, 2));
        out.push('{');
        if !url.is_empty() {
            key(out, TYPE);
            Quoted(url).append_to(out);
        }
        match packed_type(self.pool, url) {
            Some((pool, id)) if form(pool, id).is_none() => {
                return Self { pool, ..self }.members(id, &[content], out);
            }
            Some((pool, id)) => {
                key(out, "value");
                Self { pool, ..self }.message(id, &[content], out)?;
                out.push('}');
            }
            None => end_object(out, content.bytes),
        }
        Ok(())
    }
}

fn end_object(out: &mut String, unknown: &[u8]) {
    if !unknown.is_empty() {
        key(out, UNKNOWN);
        Quoted(&base64::encode(unknown)).append_to(out);
    }
    out.push('}');
}

fn key(out: &mut String, name: &str) {
    comma(out);
    Quoted(name).append_to(out);
    out.push(':');
}

fn comma(out: &mut String) {
    if !matches!(out.as_bytes().last(), Some(b'{' | b'[')) {
        out.push(',');
    }
}
