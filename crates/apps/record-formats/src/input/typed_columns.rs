//! `milena produce --csv --schema`: all cells arrive as texts, and get the types that the schema demands.

use std::collections::BTreeSet;
use std::ops::Range;

use registry_client::{DataError, Encoder, JsonStyle};
use schemas::avro::TimeType;
use schemas::json::{Comments, Json};
use terminal::log_output;

/// Limits the attempts to encode one row.
const CONVERSIONS_MAX: usize = 1000;

/// From 1973 to 2191. A present time in any other unit lies outside.
const USUAL_SECONDS: Range<i64> = 100_000_000..7_000_000_000;

/// What the earlier rows of a table have shown.
#[derive(Clone, Debug, Default)]
pub struct TypedColumns {
    /// The columns in which the schema has refused a text.
    typed: BTreeSet<String>,
    /// The columns that have caused a warning.
    doubted: BTreeSet<String>,
}

impl TypedColumns {
    /// A cell that the schema refuses as a text is read as JSON instead; an empty cell as null, and then as missing.
    pub(super) fn encode(
        &mut self,
        encoder: &Encoder,
        row: &str,
        style: JsonStyle,
    ) -> Result<Vec<u8>, DataError> {
        let Json::Object(mut cells) = Json::parse(row, Comments::Refused)? else {
            return encoder.encode(row, style);
        };
        for (column, cell) in &mut cells {
            if style == JsonStyle::Plain
                && let Some(time) = encoder.codec().time_type(column)
            {
                self.read_time(column, cell, time);
            }
            if self.typed.contains(column) {
                convert(cell);
            }
        }
        let mut conversions = 0..CONVERSIONS_MAX;
        loop {
            let encoded = encoder.encode(&Json::Object(cells.clone()).to_string(), style);
            let (Err(DataError::Invalid { path, .. }), Some(_)) = (&encoded, conversions.next()) else {
                return encoded;
            };
            let Some(at) = cells.iter().position(|(column, _)| path.strip_prefix('/') == Some(column)) else {
                return encoded;
            };
            if cells[at].1 == Json::Null {
                cells.remove(at);
            } else if !convert(&mut cells[at].1) {
                return encoded;
            } else if cells[at].1 != Json::Null {
                self.typed.insert(cells[at].0.clone());
            }
        }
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

/// Replaces a text by the value that it spells; false if it spells none.
fn convert(cell: &mut Json) -> bool {
    let value = cell.as_str().and_then(|text| match text {
        "" => Some(Json::Null),
        "TRUE" | "True" | "t" => Some(Json::Bool(true)),
        "FALSE" | "False" | "f" => Some(Json::Bool(false)),
        _ => Json::parse(text, Comments::Refused).ok(),
    });
    value.map(|value| *cell = value).is_some()
}
