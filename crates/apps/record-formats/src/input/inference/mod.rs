//! `milena produce --infer-schema`: the Avro schema that takes every row or object of the input, and changes no value.

mod avro;
mod table;
mod widening;

use inference::{Numbers, Sample, Scalar, Shape, View};
use schemas::json::{Comments, Json};

use self::avro::Wanted;
use self::table::TableInference;
pub use self::widening::Widened;
use super::place::Place;
use super::reading::{Chunk, Form, InputError};
use super::spelling::Spelling;
use super::typed_columns::{Renames, Titles, TypedColumns};

/// What the records so far say about their fields.
#[derive(Debug)]
pub struct Inference {
    table: TableInference,
    /// Of JSON values.
    objects: Shape,
}

/// The fields of a whole input.
#[derive(Debug)]
pub struct Inferred {
    topic: String,
    fields: Vec<Wanted>,
    objects: Shape,
    /// The reader of the rows, if the input is a table.
    typed_columns: Option<TypedColumns>,
}

impl Inference {
    /// No records yet.
    pub fn new(spelling: Spelling) -> Self {
        Self { table: TableInference::new(spelling), objects: Shape::Unknown }
    }

    /// Looks at further records.
    ///
    /// # Errors
    /// If a JSON value is no object, or one of its fields has another type than before.
    pub fn add(&mut self, chunk: &Chunk, form: &Form) -> Result<(), InputError> {
        if let Some(table) = &chunk.table {
            let mut cells = Vec::new();
            for row in 0..chunk.count(form) as usize {
                table.copy_row(row, &mut cells);
                self.table.add_row(&cells);
            }
            return Ok(());
        }
        for (unit, number, record) in chunk.records(form) {
            let place = || Place { unit, number, file: chunk.file.clone() };
            let added = record.value.map_or(Ok(()), |value| self.add_object(&value));
            added.map_err(|reason| InputError { place: place(), reason })?;
        }
        Ok(())
    }

    fn add_object(&mut self, value: &[u8]) -> Result<(), String> {
        let text = str::from_utf8(value)
            .map_err(|_| "the value is not UTF-8; --encoding specifies another encoding")?;
        let json = Json::parse(text, Comments::Refused)
            .map_err(|error| format!("the value is not JSON: {error}"))?;
        if json.as_object().is_none() {
            return Err("--infer-schema needs values that are JSON objects; if each object is a value, use --json-values".to_owned());
        }
        if let Some(wider) =
            self.objects.widened(&Document::of(&json)).map_err(|conflict| conflict.to_string())?
        {
            self.objects = wider;
        }
        Ok(())
    }

    /// The fields for the records of a topic.
    ///
    /// # Errors
    /// If there is no record, or a column can be read in two ways.
    pub fn finish(self, form: &Form, topic: &str) -> Result<Inferred, String> {
        let (fields, typed_columns) = match (form, &self.objects) {
            (Form::Csv(_), _) => self.table.finish().map(|(fields, reader)| (fields, Some(reader)))?,
            (_, Shape::Object(fields)) if !fields.is_empty() => (Wanted::all(fields), None),
            _ => return Err("the input has no fields, so there is no schema".to_owned()),
        };
        Ok(Inferred { topic: topic.to_owned(), fields, objects: self.objects, typed_columns })
    }
}

impl Inferred {
    /// The schema for this input alone, with one field on each line.
    pub fn schema(&self) -> String {
        avro::schema(&self.topic, &self.fields)
    }

    /// The next version of a schema, which also takes this input. `None` if the schema needs no change, or was not inferred.
    ///
    /// # Errors
    /// If a field would round a number, and no compatible type keeps it.
    pub fn widen(&self, schema: &str) -> Result<Option<Widened>, String> {
        widening::widen(schema, &self.topic, &self.fields)
    }

    /// Finds the fields of a schema for the columns or the members of the input.
    pub fn reader(&self, schema: &str) -> TypedColumns {
        let schema = Json::parse(schema, Comments::Allowed).unwrap_or(Json::Null);
        match &self.typed_columns {
            Some(columns) => columns.clone().with_titles(Titles::of_record(&schema)),
            None => TypedColumns::renaming(Renames::of(&schema, &self.objects)),
        }
    }
}

/// A JSON value as a sample.
enum Document<'a> {
    Null,
    Scalar(Scalar),
    Array(Vec<Self>),
    Object(Vec<(&'a str, Self)>),
}

impl<'a> Document<'a> {
    fn of(json: &'a Json) -> Self {
        match json {
            Json::Null => Self::Null,
            Json::Bool(_) => Self::Scalar(Scalar::Boolean),
            Json::Number(digits) => Self::Scalar(Scalar::Number(Numbers::of_text(digits))),
            Json::String(_) => Self::Scalar(Scalar::String),
            Json::Array(items) => Self::Array(items.iter().map(Self::of).collect()),
            Json::Object(members) => {
                Self::Object(members.iter().map(|(name, it)| (&**name, Self::of(it))).collect())
            }
        }
    }
}

impl<'a> Sample for Document<'a> {
    type Key = &'a str;

    fn view(&self) -> View<'_, Self> {
        match self {
            Self::Null => View::Null,
            Self::Scalar(scalar) => View::Scalar(*scalar),
            Self::Array(items) => View::Array(items),
            Self::Object(members) => View::Object(members),
        }
    }

    fn name(key: &Self::Key) -> Option<&str> {
        Some(key)
    }
}
