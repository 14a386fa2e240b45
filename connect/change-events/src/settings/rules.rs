//! The settings that give rules for single tables and columns.

use connect_model::settings::{Config, FromSetting, Problems, Settings};
use connect_model::{Schema, Type, Value};
use connector::Fault;

use super::filter::{Patterns, entries};

const MASK_CHARS_MAX: usize = 10_000;

/// A change of the values of a column.
#[derive(Clone, Copy)]
pub enum Edit {
    /// Replaces a string with so many asterisks.
    Mask(usize),
    /// Keeps so many units of UTF-16, or bytes.
    Truncate(usize),
}

/// Masks come first, so that no other rule shows a masked column.
pub(super) fn edits(settings: &Settings) -> Result<Vec<(Patterns, Edit)>, Problems> {
    let mut rules = Vec::new();
    for (prefix, max, edit) in [
        ("column.mask.with.", MASK_CHARS_MAX, Edit::Mask as fn(usize) -> Edit),
        ("column.truncate.to.", i32::MAX as usize, Edit::Truncate),
    ] {
        for rest in settings.family(prefix).keys() {
            let key = format!("{prefix}{rest}");
            let count = rest
                .strip_suffix(".chars")
                .and_then(|count| count.parse().ok())
                .filter(|count| *count <= max);
            let count = count
                .ok_or_else(|| Problems::of(&key, format!("must end with N.chars, with N up to {max}")))?;
            rules.push((settings.get(&key)?, edit(count)));
        }
    }
    Ok(rules)
}

/// Patterns of `schema.table.column`, in the order of the key's fields.
pub(super) fn key_columns(settings: &Settings) -> Result<Patterns, Problems> {
    const KEY: &str = "message.key.columns";
    let mut patterns = Vec::new();
    for entry in settings.text(KEY).unwrap_or_default().split_terminator(';') {
        let (table, columns) =
            entry.split_once(':').ok_or_else(|| Problems::of(KEY, "must have entries TABLE:COLUMNS"))?;
        patterns.extend(entries(columns).map(|column| format!(r"(?:{})\.(?:{column})", table.trim())));
    }
    Patterns::from_setting(&patterns.join(",")).map_err(|reason| Problems::of(KEY, reason))
}

/// The queries of the snapshot, by `schema.table`.
pub(super) fn queries(settings: &Settings) -> Result<Config, Problems> {
    const KEY: &str = "snapshot.select.statement.overrides";
    let (tables, prefix) = (settings.get::<Vec<String>>(KEY)?, format!("{KEY}."));
    if let Some(table) = settings.family(&prefix).keys().find(|table| !tables.contains(table)) {
        return Err(Problems::of(table, format!("has no effect, because its table is not in {KEY}"))
            .prefixed(&prefix));
    }
    tables
        .iter()
        .map(|table| Ok((table.replace('"', ""), settings.filled(&format!("{prefix}{table}"))?)))
        .collect()
}

impl Edit {
    /// The edit and the schema that tells of it; no edit if the column's `length` makes it needless.
    ///
    /// # Errors
    /// A mask cannot hide the column at `path`.
    pub fn of_column(
        edit: Option<Self>,
        schema: Schema,
        length: Option<usize>,
        path: &str,
    ) -> Result<(Option<Self>, Schema), Fault> {
        let parameter = match edit {
            Some(Self::Mask(_)) if schema.kind() != Type::String => {
                return Err(Fault::lasting(
                    format!("{path} is not a string, and cannot be masked"),
                    "leave the column out with column.exclude.list, or remove it from column.mask.with.N.chars",
                ));
            }
            Some(Self::Mask(_)) => ("masked", "true".into()),
            Some(Self::Truncate(max)) if length.is_none_or(|length| length > max) => {
                ("truncateLength", max.to_string())
            }
            _ => return Ok((None, schema)),
        };
        Ok((edit, schema.with_parameters([parameter])))
    }

    /// `None` stands for a value that its schema cannot hold, which only a mask replaces.
    pub fn apply(self, value: Option<Value>) -> Option<Value> {
        Some(match (self, value) {
            (Self::Mask(count), _) => "*".repeat(count).into(),
            (Self::Truncate(max), Some(Value::String(text))) if text.len() > max => {
                String::from_utf16_lossy(&Vec::from_iter(text.encode_utf16().take(max))).into()
            }
            (Self::Truncate(max), Some(Value::Bytes(bytes))) if bytes.len() > max => {
                bytes::Bytes::copy_from_slice(&bytes[..max]).into()
            }
            (_, value) => value?,
        })
    }
}
