//! Writes a JSON value as binary data. An array or map is one block, as Avro's Java library writes it.

mod unions;

use std::collections::BTreeMap;

use super::logical::Logical;
use super::{AvroCodec, JsonStyle, deeper, scalars};
use crate::avro::model::{Field, Kind, Record, TypeId};
use crate::data::{Checked, DataError, Fault, Steps, rounding, varint};
use crate::json::{Comments, Json, excerpt, quoted};

impl AvroCodec {
    /// Appends the value in `json` to `data`. An error can leave a part of the bytes there.
    pub fn encode(&self, json: &str, style: JsonStyle, data: &mut Vec<u8>) -> Result<(), DataError> {
        let (value, start) = (Json::parse(json, Comments::Refused)?, data.len());
        let spelling = match style {
            JsonStyle::Plain => Spelling::Plain,
            JsonStyle::Avro => Spelling::Avro,
        };
        Encoder { codec: self, spelling, data, steps: Steps::for_text(json), failed: BTreeMap::new() }
            .value(&value, self.root, 0)?;
        if self.is_only_bytes() {
            let mut after_length = &data[start..];
            varint::take(&mut after_length);
            data.drain(start..data.len() - after_length.len());
        }
        Ok(())
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Spelling {
    Plain,
    Avro,
    /// A default in a schema has neither wrappers nor logical types, and may have members that are no fields.
    Default,
}

struct Encoder<'a> {
    codec: &'a AvroCodec,
    spelling: Spelling,
    data: &'a mut Vec<u8>,
    steps: Steps,
    /// For an object and a union, how many candidates are known to fail.
    failed: BTreeMap<(*const Json, TypeId), usize>,
}

impl Encoder<'_> {
    fn value(&mut self, value: &Json, id: TypeId, depth: usize) -> Checked {
        self.steps.spend(1)?;
        match (&self.codec.types[id].kind, value) {
            (Kind::Union(branches), _) => self.union(value, id, branches, depth),
            (Kind::Array(inner), Json::Array(items)) => self.array(items, *inner, deeper(depth)?),
            (Kind::Map(inner), Json::Object(members)) => self.map(members, *inner, deeper(depth)?),
            (Kind::Record(record), Json::Object(members)) => self.record(members, id, record, deeper(depth)?),
            _ => self.scalar(value, id),
        }
    }

    fn scalar(&mut self, value: &Json, id: TypeId) -> Checked {
        let (kind, plan) = (&self.codec.types[id].kind, &self.codec.plans[id]);
        let logical = plan.logical.filter(|_| self.spelling == Spelling::Plain);
        let mismatch = || scalars::mismatch(value, kind, logical, &plan.label);
        match value {
            Json::String(text) | Json::Number(text) => self.steps.spend(text.len())?,
            Json::Array(items) if self.spelling == Spelling::Plain => self.steps.spend(items.len())?,
            Json::Array(_) => return Err(mismatch()),
            _ => {}
        }
        // A text as short as 1e299 can stand for many digits.
        if let Some(Logical::Decimal(decimal)) = logical {
            self.steps.spend(decimal.precision.pow(2) / 128)?;
        }
        if let Json::Number(digits) = value
            && self.spelling != Spelling::Default
            && scalars::rounds(digits, kind)
        {
            return Err(Fault::invalid(rounding(digits, kind.word())));
        }
        scalars::encode(value, kind, logical, self.data).ok_or_else(mismatch)
    }

    fn array(&mut self, items: &[Json], inner: TypeId, depth: usize) -> Checked {
        self.begin_block(items.len());
        for (index, item) in items.iter().enumerate() {
            self.value(item, inner, depth).map_err(|fault| fault.in_item(index))?;
        }
        self.data.push(0);
        Ok(())
    }

    fn map(&mut self, members: &[(String, Json)], inner: TypeId, depth: usize) -> Checked {
        self.begin_block(members.len());
        for (key, value) in members {
            self.steps.spend(key.len())?;
            scalars::put_with_length(key.as_bytes(), self.data);
            self.value(value, inner, depth).map_err(|fault| fault.in_member(key))?;
        }
        self.data.push(0);
        Ok(())
    }

    fn begin_block(&mut self, count: usize) {
        if count > 0 {
            varint::put(count as i64, self.data);
        }
    }

    fn record(&mut self, members: &[(String, Json)], id: TypeId, record: &Record, depth: usize) -> Checked {
        for (field, given) in record.fields.iter().zip(self.in_order(members, id, record)?) {
            let written = match (given, &field.default) {
                (Some(value), _) => self.value(value, field.type_id, depth),
                (None, Some(default)) if self.spelling != Spelling::Avro => {
                    self.default(default, field, depth)
                }
                (None, _) => return Err(self.wrong_field(id, "needs the field", &field.name)),
            };
            written.map_err(|fault| fault.in_member(&field.name))?;
        }
        Ok(())
    }

    /// The given value of each field.
    fn in_order<'j>(
        &mut self,
        members: &'j [(String, Json)],
        id: TypeId,
        record: &Record,
    ) -> Checked<Vec<Option<&'j Json>>> {
        self.steps.spend(record.fields.len() / 16)?;
        let mut given = vec![None; record.fields.len()];
        for (at, (name, value)) in members.iter().enumerate() {
            self.steps.read(name)?;
            let is_in_place = record.fields.get(at).is_some_and(|field| field.name == *name);
            match if is_in_place { Some(&at) } else { record.positions.get(name) } {
                Some(&position) => given[position] = Some(value),
                None if self.spelling == Spelling::Default => {}
                None => return Err(self.wrong_field(id, "has no field", name)),
            }
        }
        Ok(given)
    }

    fn wrong_field(&self, record: TypeId, verb: &str, name: &str) -> Fault {
        Fault::invalid(format!(
            "the record {} {verb} {}",
            excerpt(&self.codec.plans[record].label),
            quoted(name)
        ))
    }

    fn default(&mut self, default: &Json, field: &Field, depth: usize) -> Checked {
        let outer = std::mem::replace(&mut self.spelling, Spelling::Default);
        let written = self.value(default, field.type_id, depth);
        self.spelling = outer;
        written.map_err(|fault| fault.after("the default in the schema cannot be used: "))
    }
}
