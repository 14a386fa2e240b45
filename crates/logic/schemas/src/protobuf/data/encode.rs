//! Writes JSON as the bytes of a message, with the fields in the order of their numbers.

use std::collections::BTreeMap;

use types::base64;

use super::well_known::{Form, form, has_null};
use super::{DataError, TYPE, UNKNOWN, below, packed_type};
use crate::data::byte_array;
use crate::json::{Comments, Json};
use crate::protobuf::pool::{Id, Kind, Pool, ROOT, Slot, Type};
use crate::protobuf::scalar::Scalar;
use crate::protobuf::wire::{self, Item};

type Written = Result<(), DataError>;

pub(in crate::protobuf) fn encode(pool: &Pool, message: Id, json: &str, data: &mut Vec<u8>) -> Written {
    let (json, start) =
        (Json::parse(json, Comments::Refused).map_err(|error| error.to_string())?, data.len());
    Encoder { pool, depth: 0 }.message(message, &json, data).inspect_err(|_| data.truncate(start))
}

#[derive(Clone, Copy)]
struct Encoder<'a> {
    pool: &'a Pool,
    depth: usize,
}

impl Encoder<'_> {
    fn message(mut self, id: Id, json: &Json, out: &mut Vec<u8>) -> Written {
        self.depth = below(self.depth)?;
        let number = match (form(self.pool, id), json) {
            (None, _) => return self.members(id, &Vec::from_iter(object(json)?), out),
            (Some(Form::Any), _) => return self.any(json, out),
            (Some(Form::Text(form)), _) => {
                return json
                    .as_str()
                    .and_then(|text| form.parse(text, out))
                    .ok_or_else(|| expected(form.description(), json));
            }
            (Some(Form::Wrapper | Form::Null), _) | (Some(Form::Value), Json::Null) => 1,
            (Some(Form::Value), Json::Number(_)) => 2,
            (Some(Form::Value), Json::String(_)) => 3,
            (Some(Form::Value), Json::Bool(_)) => 4,
            (Some(Form::Value), Json::Object(_)) => 5,
            (Some(Form::Value), Json::Array(_)) => 6,
        };
        self.field(
            self.pool.slots.get(&(id, number)).ok_or("a well-known type has lost its field")?,
            json,
            out,
        )
    }

    fn members(self, id: Id, members: &[&(String, Json)], out: &mut Vec<u8>) -> Written {
        let (mut fields, mut oneofs, mut unknown) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
        for (name, value) in members {
            if name == UNKNOWN {
                unknown = bytes(value)?;
                wire::items(&[Item::sized(0, &unknown)])
                    .map_err(|reason| DataError::from(reason).inside(name))?;
                continue;
            }
            let slot = self
                .pool
                .member(id, ROOT, name)
                .ok_or_else(|| format!("{} has no field '{name:.100}'", self.pool.full_name(id)))?;
            if *value == Json::Null && (slot.is_repeated() || !has_null(self.pool, slot.holds)) {
                continue;
            }
            if fields.insert(slot.number, (slot, name, value)).is_some() {
                return Err(format!("the field '{}' is given twice", slot.name).into());
            }
            if let Some(other) = slot.oneof.and_then(|oneof| oneofs.insert(oneof, name)) {
                return Err(format!(
                    "only one of '{other}' and '{name}' can be set, because both are in one oneof"
                )
                .into());
            }
        }
        if let Some(number) = self.pool[id].required.iter().find(|number| !fields.contains_key(*number)) {
            return Err(
                format!("the required field '{}' is missing", self.pool.slots[&(id, *number)].name).into()
            );
        }
        for (slot, name, value) in fields.into_values() {
            self.field(slot, value, out).map_err(|error| error.inside(name))?;
        }
        out.extend(unknown);
        Ok(())
    }

    fn field(self, slot: &Slot, json: &Json, out: &mut Vec<u8>) -> Written {
        let mut buffer = Vec::new();
        if let Some((_, key_slot, value_slot)) = self.pool.map(slot) {
            for (name, value) in object(json)? {
                let flag = name.parse().ok().filter(|_| key_slot.holds == Type::Scalar(Scalar::Bool));
                let mut entry = Vec::new();
                self.value(key_slot, &flag.map_or_else(|| name.as_str().into(), Json::Bool), &mut buffer)?
                    .write(&mut entry);
                self.value(value_slot, value, &mut buffer)
                    .map_err(|error| error.inside(name))?
                    .write(&mut entry);
                Item::sized(slot.number, &entry).write(out);
            }
        } else if slot.is_repeated() {
            let mut packed = Vec::new();
            for (at, value) in json.as_array().ok_or_else(|| expected("an array", json))?.iter().enumerate() {
                let item =
                    self.value(slot, value, &mut buffer).map_err(|error| error.inside(&at.to_string()))?;
                if slot.is_packed && slot.can_be_packed() {
                    item.write_value(&mut packed)
                } else {
                    item.write(out)
                }
            }
            if !packed.is_empty() {
                Item::sized(slot.number, &packed).write(out);
            }
        } else {
            let item = self.value(slot, json, &mut buffer)?;
            if slot.has_presence || !item.is_empty() {
                item.write(out);
            }
        }
        Ok(())
    }

    /// One value, whose bytes are in `buffer`.
    fn value<'b>(self, slot: &Slot, json: &Json, buffer: &'b mut Vec<u8>) -> Result<Item<'b>, DataError> {
        let wrong = || expected(&format!("a value of the type {}", self.pool.type_name(slot.holds)), json);
        let mut bits = 0;
        buffer.clear();
        match (slot.holds, json) {
            (Type::Message(id) | Type::Group(id), _) => self.message(id, json, buffer)?,
            (Type::Enum(_), Json::Null) if has_null(self.pool, slot.holds) => {}
            (Type::Enum(id), Json::String(text) | Json::Number(text)) => {
                let is_allowed = |bits: &u64| {
                    self.pool[id].kind == Kind::OpenEnum
                        || self.pool.constants.contains_key(&(id, *bits as i32))
                };
                let named = self.pool.number(id, text).map(|number| number as u64);
                bits = named.or_else(|| Scalar::Int32.bits(text).filter(is_allowed)).ok_or_else(wrong)?;
            }
            (Type::Scalar(Scalar::String), Json::String(text)) => buffer.extend_from_slice(text.as_bytes()),
            (Type::Scalar(Scalar::Bytes), _) => *buffer = bytes(json)?,
            (Type::Scalar(Scalar::Bool), _) => bits = json.as_bool().ok_or_else(wrong)?.into(),
            (Type::Scalar(scalar), Json::String(text) | Json::Number(text)) => {
                bits = scalar.bits(text).ok_or_else(wrong)?;
                if scalar.rounds(text, bits) {
                    return Err(crate::data::rounding(text, scalar.name()).into());
                }
            }
            _ => return Err(wrong()),
        }
        Ok(Item { bits, bytes: buffer, ..slot.empty() })
    }

    fn any(self, json: &Json, out: &mut Vec<u8>) -> Written {
        let url = json.get(TYPE).map_or(Some(""), Json::as_str).ok_or("'@type' must be a string")?;
        let members: Vec<_> = object(json)?.iter().filter(|(name, _)| name != TYPE).collect();
        let mut content = Vec::new();
        match (packed_type(self.pool, url), &members[..]) {
            (Some((pool, id)), _) if form(pool, id).is_none() => {
                Self { pool, ..self }.members(id, &members, &mut content)?
            }
            (Some((pool, id)), [(name, value)]) if name == "value" => {
                Self { pool, ..self }.message(id, value, &mut content)?
            }
            (Some(_), _) => return Err("expected only the members '@type' and 'value'".into()),
            (None, []) => {}
            (None, [(name, value)]) if name == UNKNOWN => content = bytes(value)?,
            (None, _) => {
                return Err(format!(
                    "'@type' must name a message of the schema or its imports, but is '{url:.200}'"
                )
                .into());
            }
        }
        [Item::sized(1, url.as_bytes()), Item::sized(2, &content)]
            .iter()
            .filter(|item| !item.is_empty())
            .for_each(|item| item.write(out));
        Ok(())
    }
}

fn object(json: &Json) -> Result<&[(String, Json)], DataError> {
    json.as_object().ok_or_else(|| expected("an object", json))
}

fn bytes(json: &Json) -> Result<Vec<u8>, DataError> {
    let bytes = json.as_str().map_or_else(|| byte_array(json), base64::decode_any);
    bytes.ok_or_else(|| expected("bytes in base64", json))
}

fn expected(what: &str, found: &Json) -> DataError {
    let found = found.to_string();
    let more = if found.chars().nth(60).is_some() { "…" } else { "" };
    format!("expected {what}, but found {found:.60}{more}").into()
}
