//! Writes a value as binary data. An array or map is one block, as Avro's Java library writes it.

mod records;
mod unions;

use std::collections::BTreeMap;

use super::logical::Logical;
use super::{AvroCodec, JsonStyle, deeper, scalars};
use crate::avro::model::{Kind, TypeId};
use crate::data::{Checked, DataError, Datum, Fault, Named, Source, Steps, Writer, rounding, varint};
use crate::json::{Comments, Json};

impl AvroCodec {
    /// Appends the value in `json` to `data`. An error can leave a part of the bytes there.
    pub fn encode(&self, json: &str, style: JsonStyle, data: &mut Vec<u8>) -> Result<(), DataError> {
        let value = Json::parse(json, Comments::Refused)?;
        Ok(self.write(style, Steps::for_text(json), data, |encoder, place| encoder.json(place, &value))?)
    }

    /// As [`Self::encode`]. `None` if the value may have to be tried with several branches, which needs its JSON.
    pub fn encode_from(&self, source: &impl Source, style: JsonStyle, data: &mut Vec<u8>) -> Option<Checked> {
        let steps = Steps::for_bytes(source.json_bytes());
        (style == JsonStyle::Avro || !self.is_union())
            .then(|| self.write(style, steps, data, |encoder, place| source.write(encoder, place)))
    }

    fn write(
        &self,
        style: JsonStyle,
        steps: Steps,
        data: &mut Vec<u8>,
        write: impl FnOnce(&mut Encoder<'_>, Place) -> Checked,
    ) -> Checked {
        let start = data.len();
        let spelling = match style {
            JsonStyle::Plain => Spelling::Plain,
            JsonStyle::Avro => Spelling::Avro,
        };
        let mut encoder = Encoder { codec: self, spelling, data, steps, failed: BTreeMap::new() };
        write(&mut encoder, Place { id: self.root, depth: 0 })?;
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

#[derive(Clone, Copy)]
struct Place {
    id: TypeId,
    /// The arrays, maps and records around the value.
    depth: usize,
}

impl Writer for Encoder<'_> {
    type Place = Place;

    #[inline(always)]
    fn scalar(&mut self, place: Place, datum: Datum<'_>) -> Checked {
        let start = self.data.len();
        let kind = match &self.codec.types[place.id].kind {
            Kind::Union(branches) => self.evident_branch(place.id, branches, datum),
            kind => Some(kind),
        };
        if let Some(kind) = kind
            && scalars::put(datum, kind, self.data).is_some()
        {
            return Ok(());
        }
        self.data.truncate(start);
        self.converted(place, datum)
    }

    fn json(&mut self, place: Place, value: &Json) -> Checked {
        self.steps.spend(1)?;
        match (&self.codec.types[place.id].kind, value) {
            (Kind::Union(branches), _) => self.union(value, place, branches),
            (Kind::Array(_), Json::Array(items)) => self.array(place, items, Self::json),
            (Kind::Map(_) | Kind::Record(_), Json::Object(members)) => {
                self.object(place, members, |this, place, (_, value)| this.json(place, value))
            }
            _ => self.json_scalar(value, place.id),
        }
    }

    #[inline(always)]
    fn present(&mut self, place: Place) -> Place {
        let (Kind::Union(branches), Some(index)) =
            (&self.codec.types[place.id].kind, self.codec.plans[place.id].union.only)
        else {
            return place;
        };
        varint::put(index as i64, self.data);
        Place { id: branches[index], ..place }
    }

    fn array<T>(
        &mut self,
        place: Place,
        items: &[T],
        mut write: impl FnMut(&mut Self, Place, &T) -> Checked,
    ) -> Checked {
        let Kind::Array(id) = self.codec.types[place.id].kind else {
            return Err(self.no_container(place.id, &Json::Array(Vec::new())));
        };
        let inner = Place { id, depth: deeper(place.depth)? };
        self.begin_block(items.len());
        for (index, item) in items.iter().enumerate() {
            write(self, inner, item).map_err(|fault| fault.in_item(index))?;
        }
        self.data.push(0);
        Ok(())
    }

    fn object<T: Named>(
        &mut self,
        place: Place,
        members: &[T],
        mut write: impl FnMut(&mut Self, Place, &T) -> Checked,
    ) -> Checked {
        match (&self.codec.types[place.id].kind, members) {
            (Kind::Record(record), _) => self.record(place, record, members, write),
            (Kind::Map(id), _) => self.map(Place { id: *id, depth: deeper(place.depth)? }, members, write),
            (Kind::Union(branches), [only])
                if let Some(id) = self.labelled_branch(place.id, branches, only.name()) =>
            {
                write(self, Place { id, ..place }, only)
            }
            _ => Err(self.no_container(place.id, &Json::Object(Vec::new()))),
        }
    }
}

impl Encoder<'_> {
    /// Converts or rejects a scalar that the type does not take as it is.
    #[inline(never)]
    fn converted(&mut self, place: Place, datum: Datum<'_>) -> Checked {
        self.json(place, &datum.to_json(|bytes| Json::String(scalars::latin1(bytes))))
    }

    fn json_scalar(&mut self, value: &Json, id: TypeId) -> Checked {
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

    fn map<T: Named>(
        &mut self,
        values: Place,
        entries: &[T],
        mut write: impl FnMut(&mut Self, Place, &T) -> Checked,
    ) -> Checked {
        self.begin_block(entries.len());
        for entry in entries {
            self.steps.spend(entry.name().len())?;
            scalars::put_with_length(entry.name().as_bytes(), self.data);
            write(self, values, entry).map_err(|fault| fault.in_member(entry.name()))?;
        }
        self.data.push(0);
        Ok(())
    }

    fn begin_block(&mut self, count: usize) {
        if count > 0 {
            varint::put(count as i64, self.data);
        }
    }

    /// Says what the type accepts instead of an array or an object.
    fn no_container(&self, id: TypeId, found: &Json) -> Fault {
        let plan = &self.codec.plans[id];
        match &self.codec.types[id].kind {
            Kind::Union(branches) => self.no_candidate(found, branches),
            kind => scalars::mismatch(
                found,
                kind,
                plan.logical.filter(|_| self.spelling == Spelling::Plain),
                &plan.label,
            ),
        }
    }
}
