//! `table.expand.json.payload`: JSON in a string becomes a struct, whose schema is inferred.

use std::collections::BTreeMap;

use super::NameAdjustment;
use crate::converters::{JsonFormat, numbers};
use crate::error::{Outcome, fail};
use crate::json::{self, Json};
use crate::settings::{Problems, Rounding, Settings};
use crate::{Data, Field, Schema, Text, Type};

/// The name of a struct repeats those of its parents.
const NAME_BYTES_MAX: usize = 1024;

pub(super) struct Expansion {
    name: Text,
    keeps_nulls: bool,
    keeps_empty_arrays: bool,
    names: NameAdjustment,
    rounding: Rounding,
    /// The last schema. Its clones are found in the caches of later transforms and of the converter.
    last: Schema,
}

impl Expansion {
    pub(super) fn new(settings: &Settings) -> Result<Self, Problems> {
        Ok(Self {
            name: settings.get("table.field.event.payload")?,
            keeps_nulls: settings.text("table.json.payload.null.behavior") != Some("ignore"),
            keeps_empty_arrays: settings.text("table.json.payload.empty.array.behavior") != Some("ignore"),
            names: settings.get("field.name.adjustment.mode")?,
            rounding: settings.get(Rounding::KEY)?,
            last: Type::Struct.into(),
        })
    }

    /// `None` if the text is not an object or an array, or if no schema fits it.
    pub(super) fn expand(&mut self, text: &str) -> Option<Data> {
        let document = json::parse(text.as_bytes()).ok().filter(|_| text.starts_with(['{', '[']))?;
        let inferred = |names| self.schema(&self.name, &[&document], names).ok().flatten();
        let mut schema = inferred(NameAdjustment::None)?;
        let value = JsonFormat::default().read(Some(&schema), text.as_bytes()).ok()?;
        if self.names != NameAdjustment::None {
            schema = inferred(self.names)?;
        }
        if self.last != schema {
            self.last = schema;
        }
        Some(Data::new(self.last.clone(), value))
    }

    /// The schema for all `samples`, which have the same place in an array's elements; `None` leaves the field out. The first
    /// sample decides the type. Reading the value then finds the samples that do not fit.
    fn schema(&self, name: &str, samples: &[&Json<'_>], names: NameAdjustment) -> Outcome<Option<Schema>> {
        let mut present = samples.iter().filter(|sample| !matches!(sample, Json::Null));
        let schema = match present.clone().next() {
            None | Some(Json::Null) => self.keeps_nulls.then(|| Type::Bytes.into()),
            Some(Json::Boolean(_)) => Some(Type::Boolean.into()),
            Some(Json::String(_)) => Some(Type::String.into()),
            Some(Json::Number(_)) if present.clone().all(|number| number.number::<i32>().is_some()) => {
                Some(Type::Int32.into())
            }
            Some(Json::Number(_)) if present.clone().all(|number| number.number::<i64>().is_some()) => {
                Some(Type::Int64.into())
            }
            Some(Json::Number(_)) if present.all(|number| fits_double(number, self.rounding)) => {
                Some(Type::Float64.into())
            }
            Some(Json::Number(_)) => return fail("no type keeps all of the numbers"),
            Some(Json::Array(_)) => self.array(name, samples, names)?,
            Some(Json::Object(_)) => Some(self.structure(name, samples, names)?),
        };
        Ok(schema.map(Schema::optional))
    }

    fn array(&self, name: &str, samples: &[&Json<'_>], names: NameAdjustment) -> Outcome<Option<Schema>> {
        let mut items = Vec::new();
        for sample in samples {
            match sample {
                Json::Array(elements) => items.extend(elements),
                Json::Null => {}
                _ => return fail("arrays are mixed with other values"),
            }
        }
        if items.is_empty() {
            return Ok(self.keeps_empty_arrays.then(|| Schema::array(Schema::from(Type::String).optional())));
        }
        let Some(schema) = self.schema(name, &items, names)? else {
            return fail("the elements have no type");
        };
        Ok(Some(Schema::array(schema)))
    }

    fn structure(&self, name: &str, samples: &[&Json<'_>], names: NameAdjustment) -> Outcome<Schema> {
        if name.len() > NAME_BYTES_MAX {
            return fail("the name of a struct is too long");
        }
        let (mut order, mut columns) = (Vec::new(), BTreeMap::<&str, Vec<_>>::new());
        for sample in samples {
            let Json::Object(members) = sample else { continue };
            for (member, value) in members {
                let column = columns.entry(member).or_default();
                order.extend(column.is_empty().then_some(&**member));
                column.push(value);
            }
        }
        let mut fields = Vec::new();
        for member in order {
            let field = names.field_name(member);
            let schema = self.schema(&format!("{name}.{field}"), &columns[member], names)?;
            fields.extend(schema.map(|schema| Field::new(field, schema)));
        }
        Ok(Schema::structure(fields)?.named(name))
    }
}

/// A decimal is no way out for other numbers, because `JsonConverter` writes it as Base64 by default.
fn fits_double(sample: &Json<'_>, rounding: Rounding) -> bool {
    match (sample, rounding) {
        (Json::Number(text), _) if numbers::is_integer(text) => {
            text.parse::<i64>().is_ok() && numbers::exact_double(text).is_some()
        }
        (Json::Number(text), Rounding::Approximate) => text.parse().is_ok_and(f64::is_finite),
        (Json::Number(text), Rounding::None) => numbers::exact_double(text).is_some(),
        _ => false,
    }
}
