//! Prints binary data as JSON in one pass, without a tree in between.
//!
//! Every value prints at least one character. So the limit of the text also bounds the time, even for a huge count of
//! items that take no bytes.

use super::cursor::{Cursor, Piece, Place};
use super::logical::Logical;
use super::plan::{Form, Union};
use super::scalars::{print_bytes, print_float, print_integer};
use super::{AvroCodec, JsonStyle, deeper};
use crate::avro::model::{Field, Kind, TypeId};
use crate::data::{Checked, Datum, Fault, Note, Notes};
use crate::json::{DEPTH_MAX, Float, Quoted};

const TEXT_BYTES_AT_LEAST: usize = 2 << 20;
const TEXT_BYTES_PER_BYTE: usize = 256;
const TEXT_BYTES_MAX: usize = 64 << 20;
/// A deeper field is not skipped, because a reader of the whole JSON might reject it.
const SKIPPED_DEPTH_MAX: usize = 100;

impl AvroCodec {
    /// Appends the value in `data` to `json`. An error can leave a part of the text there.
    pub fn decode(&self, data: &[u8], style: JsonStyle, json: &mut String, notes: &Notes<'_>) -> Checked {
        json.reserve(self.plans[self.root].openings.iter().map(String::len).sum::<usize>() + 3 * data.len());
        let mut decoder = Decoder::new(self, data, style, json, notes);
        decoder.value(self.root, 0)?;
        decoder.cursor.end()
    }

    /// The plain JSON of a record, with only the fields in `names`. `None` if the schema is no record, or the data is corrupt or
    /// very deep.
    pub fn decode_fields(&self, data: &[u8], names: &[String]) -> Option<String> {
        let Kind::Record(record) = &self.types[self.root].kind else { return None };
        let (mut json, notes) = (String::with_capacity(64), Notes::default());
        let mut decoder = Decoder::new(self, data, JsonStyle::Plain, &mut json, &notes);
        decoder.json.push('{');
        for Field { name, type_id, .. } in &record.fields {
            if !names.contains(name) {
                decoder.skip_field(*type_id).ok()?;
                continue;
            }
            decoder.json.extend((decoder.json.len() > 1).then_some(','));
            Quoted(name).append_to(decoder.json);
            decoder.json.push(':');
            decoder.value(*type_id, 1).ok()?;
        }
        decoder.cursor.end().ok()?;
        json.push('}');
        Some(json)
    }
}

struct Decoder<'a, 'n> {
    codec: &'a AvroCodec,
    style: JsonStyle,
    cursor: Cursor<'a>,
    json: &'a mut String,
    notes: &'a Notes<'n>,
    /// Where the text of this record begins in `json`.
    start: usize,
    bytes_max: usize,
}

impl<'a, 'n> Decoder<'a, 'n> {
    fn new(
        codec: &'a AvroCodec,
        data: &'a [u8],
        style: JsonStyle,
        json: &'a mut String,
        notes: &'a Notes<'n>,
    ) -> Self {
        let bytes_max =
            data.len().saturating_mul(TEXT_BYTES_PER_BYTE).clamp(TEXT_BYTES_AT_LEAST, TEXT_BYTES_MAX);
        Self { codec, style, cursor: Cursor::new(codec, data), start: json.len(), bytes_max, json, notes }
    }

    /// A value with parts is printed and then removed, because only its text limits the work.
    #[inline]
    fn skip_field(&mut self, id: TypeId) -> Checked {
        let (reader, start) = (self.cursor.reader.clone(), self.json.len());
        let mut place = Place(id);
        loop {
            match self.cursor.piece(place)? {
                Piece::Scalar(_) => return Ok(()),
                Piece::Branch(branch) => place = branch,
                Piece::Array(_) | Piece::Map(_) | Piece::Record(_) => break,
            }
        }
        self.cursor.reader = reader;
        self.value(id, DEPTH_MAX - SKIPPED_DEPTH_MAX)?;
        self.bytes_max -= self.json.len() - start;
        self.json.truncate(start);
        Ok(())
    }

    fn value(&mut self, id: TypeId, depth: usize) -> Checked {
        let plan = &self.codec.plans[id];
        match self.cursor.piece(Place(id))? {
            Piece::Scalar(Datum::Null) => self.json.push_str("null"),
            Piece::Scalar(Datum::Boolean(truth)) => self.json.push_str(if truth { "true" } else { "false" }),
            Piece::Scalar(Datum::Integer(number)) => self.integer(number, self.logical(id)),
            Piece::Scalar(Datum::Float(number)) => self.float(number),
            Piece::Scalar(Datum::Double(number)) => self.float(number),
            Piece::Scalar(Datum::Bytes(bytes)) => self.bytes(bytes, self.logical(id)),
            Piece::Scalar(Datum::Text(text)) => Quoted(text).append_to(self.json),
            Piece::Array(Place(inner)) => self.array(inner, deeper(depth)?)?,
            Piece::Map(Place(inner)) => self.map(inner, deeper(depth)?)?,
            Piece::Record(fields) => self.record(fields.0.as_slice(), &plan.openings, deeper(depth)?)?,
            Piece::Branch(Place(branch)) => self.branch(branch, &plan.union, depth)?,
        }
        self.check_length()
    }

    fn integer(&mut self, number: i64, logical: Option<Logical>) {
        if logical.is_some() {
            self.notes.add(self.json, || Note::Integer(number));
        }
        print_integer(number, logical, self.json);
    }

    fn float(&mut self, number: impl Float) {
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

    #[inline]
    fn check_length(&self) -> Checked {
        if self.json.len() - self.start <= self.bytes_max {
            return Ok(());
        }
        Err(Fault::unsupported(format!("the JSON text has more than {} bytes", self.bytes_max)))
    }

    fn record(&mut self, fields: &[Field], openings: &[String], depth: usize) -> Checked {
        self.json.push('{');
        for (field, opening) in fields.iter().zip(openings) {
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
            let key = this.cursor.key()?;
            Quoted(key).append_to(this.json);
            this.json.push(':');
            this.value(inner, depth).map_err(|fault| fault.in_member(key))
        })
    }

    fn blocks(&mut self, brackets: [char; 2], entry: impl Fn(&mut Self, usize) -> Checked) -> Checked {
        self.json.push(brackets[0]);
        let (mut index, mut left) = (0, 0);
        while self.cursor.has_item(&mut left)? {
            if index > 0 {
                self.json.push(',');
            }
            entry(self, index)?;
            index += 1;
        }
        self.json.push(brackets[1]);
        Ok(())
    }

    fn branch(&mut self, id: TypeId, union: &Union, depth: usize) -> Checked {
        let plan = &self.codec.plans[id];
        if self.style == JsonStyle::Plain && !self.is_ambiguous(id, union) {
            let (reader, start) = (self.cursor.reader.clone(), self.json.len());
            if union.has_several_besides_null() {
                self.notes.add(self.json, || Note::Branch(plan.label.clone()));
            }
            self.value(id, depth)?;
            let has_usual_form = || self.json[start..].starts_with('"') == (plan.form == Form::Text);
            if !union.has_several_numbers_or_texts() || has_usual_form() {
                return Ok(());
            }
            // A scalar such as "NaN" could be taken for another branch, so it is printed again in a wrapper.
            self.cursor.reader = reader;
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
        let mut ahead = self.cursor.reader.clone();
        let first_name = match &self.codec.types[id].kind {
            Kind::Record(record) if record.fields.len() == 1 => Some(record.fields[0].name.as_str()),
            Kind::Map(_) if matches!(ahead.block(), Ok(1..)) => ahead.string().ok(),
            _ => None,
        };
        union.has_several(self.codec.plans[id].form)
            || first_name.is_some_and(|name| union.labelled(name).is_some())
    }
}
