//! Protobuf's JSON mapping as input: numbers in strings, bytes in Base64, and the forms of the well-known types.

use types::base64;

use super::{Encoder, Place, Role};
use crate::data::{Checked, Fault, Writer, byte_array, rounding};
use crate::json::Json;
use crate::protobuf::data::well_known::{Form, form, has_null};
use crate::protobuf::data::{TYPE, UNKNOWN, packed_type};
use crate::protobuf::pool::{Id, Kind, Type};
use crate::protobuf::scalar::Scalar;
use crate::protobuf::wire::{self, Item};

impl<'a> Encoder<'a> {
    pub(super) fn any_json(&mut self, place: Place<'a>, json: &Json) -> Checked {
        match (place.repeated(), place.holds.message()) {
            (Some(slot), _) if place.pool.map(slot).is_none() => {
                self.array(place, json.as_array().ok_or_else(|| expected("an array", json))?, Self::any_json)
            }
            (None, Some(id)) if let Some(form) = form(place.pool, id) => {
                self.message(place, |this, inside| this.well_known(inside, id, form, json))
            }
            (None, None) => self.json_scalar(place, json),
            _ => self.object(place, object(json)?, |this, place, (_, value)| this.any_json(place, value)),
        }
    }

    fn json_scalar(&mut self, place: Place<'a>, json: &Json) -> Checked {
        let Place { pool, holds, .. } = place;
        let wrong = || expected(&format!("a value of the type {}", pool.type_name(holds)), json);
        match (holds, json) {
            (Type::Enum(_), Json::Null) if has_null(pool, holds) => self.put(place, 0, &[]),
            (Type::Enum(id), Json::String(text) | Json::Number(text)) => {
                let is_allowed = |bits: &u64| {
                    pool[id].kind == Kind::OpenEnum || pool.constants.contains_key(&(id, *bits as i32))
                };
                let named = pool.number(id, text).map(|number| number as u64);
                self.put(
                    place,
                    named.or_else(|| Scalar::Int32.bits(text).filter(is_allowed)).ok_or_else(wrong)?,
                    &[],
                );
            }
            (Type::Scalar(Scalar::String), Json::String(text)) => self.put(place, 0, text.as_bytes()),
            (Type::Scalar(Scalar::Bytes), _) => {
                let bytes = bytes(json)?;
                if let Role::Unknown = place.role {
                    wire::items(&[Item::sized(0, &bytes)])
                        .map_err(|reason| Fault::invalid(reason).inside(UNKNOWN))?;
                }
                self.put(place, 0, &bytes);
            }
            (Type::Scalar(Scalar::Bool), _) => self.put(place, json.as_bool().ok_or_else(wrong)?.into(), &[]),
            (Type::Scalar(scalar), Json::String(text) | Json::Number(text)) => {
                let bits = scalar.bits(text).ok_or_else(wrong)?;
                if scalar.rounds(text, bits) {
                    return Err(Fault::invalid(rounding(text, scalar.name())));
                }
                self.put(place, bits, &[]);
            }
            _ => return Err(wrong()),
        }
        Ok(())
    }

    /// `place` is inside the message `id`.
    fn well_known(&mut self, place: Place<'a>, id: Id, form: Form, json: &Json) -> Checked {
        let number = match (form, json) {
            (Form::Any, _) => return self.any(place, json),
            (Form::Text(form), _) => {
                let written = json.as_str().and_then(|text| form.parse(text, self.out));
                return written.ok_or_else(|| expected(form.description(), json));
            }
            (Form::Wrapper | Form::Null, _) | (Form::Value, Json::Null) => 1,
            (Form::Value, Json::Number(_)) => 2,
            (Form::Value, Json::String(_)) => 3,
            (Form::Value, Json::Bool(_)) => 4,
            (Form::Value, Json::Object(_)) => 5,
            (Form::Value, Json::Array(_)) => 6,
        };
        let slot = place
            .pool
            .slot(id, number)
            .ok_or_else(|| Fault::invalid("a well-known type has lost its field"))?;
        self.any_json(place.at(Role::Field, slot), json)
    }

    fn any(&mut self, place: Place<'a>, json: &Json) -> Checked {
        let url = json.get(TYPE).map_or(Some(""), Json::as_str);
        let url = url.ok_or_else(|| Fault::invalid("'@type' must be a string"))?;
        let members: Vec<_> = object(json)?.iter().filter(|(name, _)| name != TYPE).collect();
        let content = match (packed_type(place.pool, url), &members[..]) {
            (Some((pool, id)), _) if form(pool, id).is_none() => self.apart(|this| {
                this.members(Place { pool, ..place }, id, &members, |this, place, (_, value)| {
                    this.any_json(place, value)
                })
            })?,
            (Some((pool, id)), [(name, value)]) if name == "value" => {
                let content = Place { pool, holds: Type::Message(id), role: Role::Bare, ..place };
                self.apart(|this| this.any_json(content, value))?
            }
            (Some(_), _) => return Err(Fault::invalid("expected only the members '@type' and 'value'")),
            (None, []) => Vec::new(),
            (None, [(name, value)]) if name == UNKNOWN => bytes(value)?,
            (None, _) => {
                return Err(Fault::invalid(format!(
                    "'@type' must name a message of the schema or its imports, but is '{url:.200}'"
                )));
            }
        };
        [Item::sized(1, url.as_bytes()), Item::sized(2, &content)]
            .iter()
            .filter(|item| !item.is_empty())
            .for_each(|item| item.write(self.out));
        Ok(())
    }
}

fn object(json: &Json) -> Checked<&[(String, Json)]> {
    json.as_object().ok_or_else(|| expected("an object", json))
}

fn bytes(json: &Json) -> Checked<Vec<u8>> {
    let bytes = json.as_str().map_or_else(|| byte_array(json), base64::decode_any);
    bytes.ok_or_else(|| expected("bytes in base64", json))
}

fn expected(what: &str, found: &Json) -> Fault {
    let found = found.to_string();
    let more = if found.chars().nth(60).is_some() { "…" } else { "" };
    Fault::invalid(format!("expected {what}, but found {found:.60}{more}"))
}
