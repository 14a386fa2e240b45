//! Checks that the default of each field is a value of the field's type.
//!
//! As in Java, any branch of a union may fit, and any string fits an enum or a fixed type.

use super::budget::{Budget, Exhausted};
use super::fault::{Checked, Fault, items, member};
use super::model::{Field, Kind, Record, Type, TypeId};
use crate::json::Json;

/// Checks the fields of `record`, whose text is `json`.
pub(super) fn check<'j>(
    types: &[Type],
    record: &Record,
    json: &'j Json,
    budget: &mut Budget,
) -> Checked<'j, ()> {
    let mut walk = Walk { types, budget };
    for (field, json) in record.fields.iter().zip(items(member(json, "fields")?)?) {
        let Some(default) = json.get("default") else { continue };
        let mistake = match walk.default_fits(field, 0) {
            Ok(true) => continue,
            Ok(false) => format!("does not fit its type, {}", types[field.type_id]),
            Err(Exhausted) => "contains itself, or is too complex to check".to_owned(),
        };
        return Err(Fault::new(default, format!("the default of the field {} {mistake}", field.name)));
    }
    Ok(())
}

struct Walk<'a> {
    types: &'a [Type],
    budget: &'a mut Budget,
}

type Fits = Result<bool, Exhausted>;

impl Walk<'_> {
    fn default_fits(&mut self, field: &Field, depth: usize) -> Fits {
        match (&field.default, &self.types[field.type_id].kind) {
            (None, _) => Ok(false),
            // The parser leaves only NaN and the infinities as strings.
            (Some(Json::String(_)), Kind::Float | Kind::Double) => Ok(true),
            (Some(value), _) => self.fits(value, field.type_id, depth),
        }
    }

    fn fits(&mut self, value: &Json, id: TypeId, depth: usize) -> Fits {
        self.budget.spend(1, depth)?;
        let depth = depth + 1;
        match (&self.types[id].kind, value) {
            (Kind::Null, Json::Null)
            | (Kind::Boolean, Json::Bool(_))
            | (Kind::Float | Kind::Double, Json::Number(_))
            | (Kind::Bytes | Kind::String | Kind::Enum(_) | Kind::Fixed(_), Json::String(_)) => Ok(true),
            (Kind::Int, _) => Ok(value.as_i64().is_some_and(|number| i32::try_from(number).is_ok())),
            (Kind::Long, _) => Ok(value.as_i64().is_some()),
            (Kind::Array(inner), Json::Array(items)) => {
                all(items.iter().map(|item| self.fits(item, *inner, depth)))
            }
            (Kind::Map(inner), Json::Object(members)) => {
                all(members.iter().map(|(_, value)| self.fits(value, *inner, depth)))
            }
            (Kind::Record(record), Json::Object(members)) => self.record_fits(members, record, depth),
            (Kind::Union(branches), _) => {
                let mut results = branches.iter().map(|branch| self.fits(value, *branch, depth));
                results.find(|result| !matches!(result, Ok(false))).unwrap_or(Ok(false))
            }
            _ => Ok(false),
        }
    }

    fn record_fits(&mut self, members: &[(String, Json)], record: &Record, depth: usize) -> Fits {
        self.budget.spend(members.len() + record.fields.len(), depth)?;
        let mut given = vec![None; record.fields.len()];
        for (name, value) in members {
            if let Some(&position) = record.positions.get(name) {
                given[position] = Some(value);
            }
        }
        all(record.fields.iter().zip(given).map(|(field, value)| match value {
            Some(value) => self.fits(value, field.type_id, depth),
            None => self.default_fits(field, depth),
        }))
    }
}

fn all(mut results: impl Iterator<Item = Fits>) -> Fits {
    results.find(|result| !matches!(result, Ok(true))).unwrap_or(Ok(true))
}
