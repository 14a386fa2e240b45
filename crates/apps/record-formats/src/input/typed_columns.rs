//! `milena produce --csv --schema`: all cells arrive as texts, and get the types that the schema demands.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use registry_client::{DataError, Encoder, JsonStyle, SchemaType};
use schemas::avro::TimeType;
use schemas::json::{Comments, Json};
use terminal::log_output;

use super::spelling::{Number, Spelling, field_names};

/// Limits the attempts to encode one row.
const CONVERSIONS_MAX: usize = 1000;

/// From 1973 to 2191. A present time in any other unit lies outside.
const USUAL_SECONDS: Range<i64> = 100_000_000..7_000_000_000;

/// What the earlier rows of a table have shown.
#[derive(Clone, Debug, Default)]
pub struct TypedColumns {
    spelling: Spelling,
    /// The columns in which the schema has refused a text.
    typed: BTreeSet<String>,
    /// The decimal mark of each column.
    marks: BTreeMap<String, Option<char>>,
    /// The columns that have caused a warning.
    doubted: BTreeSet<String>,
}

/// Why a row is not encoded.
pub(super) enum Misfit {
    Schema(DataError),
    /// A cell can be read in two ways; with the option that decides.
    Twofold(String),
}

impl TypedColumns {
    /// No rows yet.
    pub fn new(spelling: Spelling) -> Self {
        Self { spelling, ..Self::default() }
    }

    /// With the decimal marks that an earlier pass has found.
    pub(super) fn with_marks(mut self, marks: impl Iterator<Item = (String, Option<char>)>) -> Self {
        let (columns, marks): (Vec<_>, Vec<_>) = marks.unzip();
        self.marks
            .extend(field_names(&Vec::from_iter(columns.iter().map(String::as_str))).into_iter().zip(marks));
        self
    }

    /// A cell that the schema refuses as a text is read as a number or as JSON instead; an empty cell as null, and then as missing.
    pub(super) fn encode(
        &mut self,
        encoder: &Encoder,
        row: &str,
        style: JsonStyle,
    ) -> Result<Vec<u8>, Misfit> {
        let Json::Object(mut cells) =
            Json::parse(row, Comments::Refused).map_err(|it| Misfit::Schema(it.into()))?
        else {
            return encoder.encode(row, style).map_err(Misfit::Schema);
        };
        let is_plain = |name: &str| {
            name.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'_')
                && !name.starts_with(char::is_numeric)
        };
        if encoder.schema_type == SchemaType::Avro
            && encoder.codec().record_name().is_some()
            && !cells.iter().all(|(name, _)| is_plain(name))
        {
            let names = field_names(&Vec::from_iter(cells.iter().map(|(name, _)| &**name)));
            cells.iter_mut().zip(names).for_each(|((column, _), name)| *column = name);
        }
        for (column, cell) in &mut cells {
            if let Some(time) = encoder.codec().time_type(column).filter(|_| style == JsonStyle::Plain) {
                self.read_time(column, cell, time);
                if let Some(text) = cell.as_str().filter(|text| time.parse(text).is_none()) {
                    let read = self.spelling.time(text, time).map_err(|reason| twofold(column, &reason))?;
                    read.into_iter().for_each(|text| *cell = Json::String(text));
                }
            }
            if self.typed.contains(column) {
                self.convert(column, cell)?;
            }
        }
        let encode =
            |cells: &[(String, Json)]| encoder.encode(&Json::Object(cells.to_vec()).to_string(), style);
        let mut conversions = 0..CONVERSIONS_MAX;
        loop {
            let encoded = encode(&cells);
            let refused = match &encoded {
                Err(DataError::Invalid { path, .. }) => {
                    cells.iter().position(|(column, _)| path.strip_prefix('/') == Some(column))
                }
                // A decimal takes `1.234` as a text, but no other text.
                Ok(_) => (0..cells.len()).find(|at| {
                    let (column, cell) = &cells[*at];
                    let other =
                        || [&cells[..*at], &[(column.clone(), "?".into())], &cells[at + 1..]].concat();
                    self.has_point_for_thousands(column, cell) && encode(&other()).is_err()
                }),
                Err(_) => None,
            };
            let Some(at) = refused.filter(|_| conversions.next().is_some()) else {
                return encoded.map_err(Misfit::Schema);
            };
            let (column, cell) = &mut cells[at];
            if *cell == Json::Null {
                cells.remove(at);
            } else if !self.convert(column, cell)? {
                return encoded.map_err(Misfit::Schema);
            } else if *cell != Json::Null {
                self.typed.insert(column.clone());
            }
        }
    }

    fn has_point_for_thousands(&self, column: &str, cell: &Json) -> bool {
        self.marks.get(column).copied().unwrap_or(self.spelling.decimal_mark) == Some(',')
            && matches!(cell.as_str().and_then(Number::read), Some(Number::Twofold('.', ..)))
    }

    /// Replaces a text by the value that it spells; false if it spells none.
    fn convert(&mut self, column: &str, cell: &mut Json) -> Result<bool, Misfit> {
        let Some(text) = cell.as_str().map(str::trim) else { return Ok(false) };
        let mark = self.marks.entry(column.to_owned()).or_insert(self.spelling.decimal_mark);
        let number = Number::read(text)
            .map(|number| number.json(text, mark))
            .transpose()
            .map_err(|reason| twofold(column, &reason))?;
        let value = match text {
            "" => Some(Json::Null),
            _ => boolean(text)
                .map(Json::Bool)
                .or_else(|| Json::parse(number.as_deref().unwrap_or(text), Comments::Refused).ok()),
        };
        Ok(value.map(|value| *cell = value).is_some())
    }

    /// Eight digits are a date: as days, they would lie 27,000 years ahead. Any other number is Avro's, but may be meant otherwise.
    fn read_time(&mut self, column: &str, cell: &mut Json, time: TimeType) {
        let Some(Ok(number)) = cell.as_str().map(|text| text.trim().parse::<f64>()) else { return };
        let whole = number as i64;
        match time {
            // The schema refuses a fraction.
            _ if number.fract() != 0.0 => {}
            TimeType::Date if (10_000_000..100_000_000).contains(&whole) => {
                *cell =
                    Json::String(format!("{}-{:02}-{:02}", whole / 10_000, whole / 100 % 100, whole % 100));
            }
            TimeType::Utc(digits) | TimeType::Local(digits)
                if USUAL_SECONDS.contains(&(whole / 10_i64.pow(digits))) => {}
            _ if self.doubted.insert(column.to_owned()) => {
                let mut text = String::new();
                let meaning = time.print(whole, &mut text).map_or("out of range", |()| &text);
                log_output::print(format_args!(
                    "warning: the column {column} has numbers, which count as Avro's, so {whole} is {meaning}; if that is \
                     wrong, write them as 2026-11-21, 15:04:05 or 2026-11-21T15:04:05Z"
                ));
            }
            _ => {}
        }
    }
}

/// As spreadsheets and PostgreSQL write them.
pub(super) fn boolean(text: &str) -> Option<bool> {
    match text {
        "true" | "TRUE" | "True" | "t" => Some(true),
        "false" | "FALSE" | "False" | "f" => Some(false),
        _ => None,
    }
}

fn twofold(column: &str, reason: &str) -> Misfit {
    Misfit::Twofold(format!("the column {column}: {reason}"))
}
