//! Prints binary data as JSON in one pass, without a tree in between.
//!
//! Every value prints at least one character. So the limit of the text also bounds the time, even for a huge count of
//! items that take no bytes.

use std::fmt::Debug;

use super::logical::Logical;
use super::plan::{Form, Union};
use super::reader::Reader;
use super::scalars::{print_bytes, print_float, print_integer};
use super::{AvroCodec, JsonStyle, deeper};
use crate::avro::model::{Kind, Record, TypeId};
use crate::data::{Checked, Fault, Note, Notes};
use crate::json::Quoted;

const TEXT_BYTES_AT_LEAST: usize = 2 << 20;
const TEXT_BYTES_PER_BYTE: usize = 256;
const TEXT_BYTES_MAX: usize = 64 << 20;

impl AvroCodec {
    /// Appends the value in `data` to `json`. An error can leave a part of the text there.
    pub fn decode(&self, data: &[u8], style: JsonStyle, json: &mut String, notes: &Notes<'_>) -> Checked {
        let bytes_max =
            data.len().saturating_mul(TEXT_BYTES_PER_BYTE).clamp(TEXT_BYTES_AT_LEAST, TEXT_BYTES_MAX);
        let mut decoder =
            Decoder { codec: self, style, reader: Reader(data), start: json.len(), bytes_max, json, notes };
        if self.is_only_bytes() {
            decoder.bytes(data, decoder.logical(self.root));
            return decoder.check_length();
        }
        decoder.value(self.root, 0)?;
        match decoder.reader.0.len() {
            0 => Ok(()),
            left => Err(Fault::invalid(format!(
                "the value ends after {} of {} bytes",
                data.len() - left,
                data.len()
            ))),
        }
    }
}

struct Decoder<'a, 'n> {
    codec: &'a AvroCodec,
    style: JsonStyle,
    reader: Reader<'a>,
    json: &'a mut String,
    notes: &'a Notes<'n>,
    /// Where the text of this record begins in `json`.
    start: usize,
    bytes_max: usize,
}

impl Decoder<'_, '_> {
    fn value(&mut self, id: TypeId, depth: usize) -> Checked {
        let (plan, logical) = (&self.codec.plans[id], self.logical(id));
        match &self.codec.types[id].kind {
            Kind::Null => self.json.push_str("null"),
            Kind::Boolean => self.json.push_str(if self.reader.boolean()? { "true" } else { "false" }),
            Kind::Int => self.reader.int().map(|it| self.integer(it.into(), logical))?,
            Kind::Long => self.reader.long().map(|it| self.integer(it, logical))?,
            Kind::Float => self.reader.array().map(|it| self.float(f32::from_le_bytes(it)))?,
            Kind::Double => self.reader.array().map(|it| self.float(f64::from_le_bytes(it)))?,
            Kind::Bytes => self.reader.bytes().map(|it| self.bytes(it, logical))?,
            Kind::Fixed(size) => self.reader.fixed(*size as usize).map(|it| self.bytes(it, logical))?,
            Kind::String => Quoted(self.reader.string()?).append_to(self.json),
            Kind::Enum(it) => {
                Quoted(self.reader.one_of(&it.symbols, "symbol of the enum")?.as_str()).append_to(self.json)
            }
            Kind::Array(inner) => self.array(*inner, deeper(depth)?)?,
            Kind::Map(inner) => self.map(*inner, deeper(depth)?)?,
            Kind::Record(record) => self.record(record, &plan.openings, deeper(depth)?)?,
            Kind::Union(branches) => self.union(branches, &plan.union, depth)?,
        }
        self.check_length()
    }

    fn integer(&mut self, number: i64, logical: Option<Logical>) {
        if logical.is_some() {
            self.notes.add(self.json, || Note::Integer(number));
        }
        print_integer(number, logical, self.json);
    }

    fn float(&mut self, number: impl Debug + Copy + Into<f64>) {
        if !f64::is_finite(number.into()) {
            self.notes.add(self.json, || Note::Quoted);
        }
        print_float(number, self.json);
    }

    fn bytes(&mut self, bytes: &[u8], logical: Option<Logical>) {
        self.notes.add(self.json, || Note::Bytes(bytes.to_vec()));
        print_bytes(bytes, logical, self.json);
    }

    fn logical(&self, id: TypeId) -> Option<Logical> {
        self.codec.plans[id].logical.filter(|_| self.style == JsonStyle::Plain)
    }

    fn check_length(&self) -> Checked {
        if self.json.len() - self.start <= self.bytes_max {
            return Ok(());
        }
        Err(Fault::unsupported(format!("the JSON text has more than {} bytes", self.bytes_max)))
    }

    fn record(&mut self, record: &Record, openings: &[String], depth: usize) -> Checked {
        self.json.push('{');
        for (field, opening) in record.fields.iter().zip(openings) {
            self.json.push_str(opening);
            self.value(field.type_id, depth).map_err(|fault| fault.in_member(&field.name))?;
        }
        self.json.push('}');
        Ok(())
    }

    fn array(&mut self, inner: TypeId, depth: usize) -> Checked {
        self.blocks(['[', ']'], |this, index| this.value(inner, depth).map_err(|fault| fault.in_item(index)))
    }

    fn map(&mut self, inner: TypeId, depth: usize) -> Checked {
        self.blocks(['{', '}'], |this, _| {
            let key = this.reader.string()?;
            Quoted(key).append_to(this.json);
            this.json.push(':');
            this.value(inner, depth).map_err(|fault| fault.in_member(key))
        })
    }

    fn blocks(&mut self, brackets: [char; 2], entry: impl Fn(&mut Self, usize) -> Checked) -> Checked {
        self.json.push(brackets[0]);
        let mut index = 0;
        while let count @ 1.. = self.reader.block()? {
            for _ in 0..count {
                if index > 0 {
                    self.json.push(',');
                }
                entry(self, index)?;
                index += 1;
            }
        }
        self.json.push(brackets[1]);
        Ok(())
    }

    fn union(&mut self, branches: &[TypeId], union: &Union, depth: usize) -> Checked {
        let id = *self.reader.one_of(branches, "branch of the union")?;
        let plan = &self.codec.plans[id];
        if plan.form == Form::Null || self.style == JsonStyle::Plain && !self.is_ambiguous(id, union) {
            let (reader, start) = (self.reader.clone(), self.json.len());
            if plan.form != Form::Null && union.has_several_besides_null() {
                self.notes.add(self.json, || Note::Branch(plan.label.clone()));
            }
            self.value(id, depth)?;
            let has_usual_form = self.json[start..].starts_with('"') == (plan.form == Form::Text);
            if has_usual_form || !union.has_several_numbers_or_texts() {
                return Ok(());
            }
            // A scalar such as "NaN" could be taken for another branch, so it is printed again in a wrapper.
            self.reader = reader;
            self.notes.truncate(self.json, start);
        }
        self.notes.add(self.json, || Note::Wrapper);
        self.json.push('{');
        Quoted(&plan.label).append_to(self.json);
        self.json.push(':');
        self.value(id, deeper(depth)?)?;
        self.json.push('}');
        Ok(())
    }

    /// Whether the next value, of the branch `id`, could be taken for another branch or for a wrapper.
    fn is_ambiguous(&self, id: TypeId, union: &Union) -> bool {
        let mut ahead = self.reader.clone();
        let first_name = match &self.codec.types[id].kind {
            Kind::Record(record) if record.fields.len() == 1 => Some(record.fields[0].name.as_str()),
            Kind::Map(_) if matches!(ahead.block(), Ok(1..)) => ahead.string().ok(),
            _ => None,
        };
        union.has_several(self.codec.plans[id].form)
            || first_name.is_some_and(|name| union.labelled(name).is_some())
    }
}
