//! The names of files. Text from a record never adds a directory or leaves one.

use std::fmt::Write;

use connect_model::{Data, DataError, Field, Schema, Text, Value};
use connector::SinkRecord;
use remote_storage::Key;
use types::calendar::Date;
use types::java_dates::DatePattern;

/// What Hive, Spark and DuckDB read as null.
const NULL: &str = "__HIVE_DEFAULT_PARTITION__";
/// The limit of file systems, and of the stores that are built on them.
const PART_BYTES_MAX: usize = 255;

/// The pieces of a name. `Origin`, `Partition` and `Offset` together make it unique.
#[derive(Clone)]
pub(crate) struct Template(pub(crate) Vec<Piece>);

#[derive(Clone)]
pub(crate) enum Piece {
    Text(String),
    /// The topic after the transforms, which several topics can share.
    Topic,
    /// The topic in Kafka.
    Origin,
    Partition {
        width: usize,
    },
    Offset {
        width: usize,
    },
    Time(DatePattern),
    Field(Text),
}

/// The time in a name.
#[derive(Clone, Copy)]
pub(crate) struct Moment {
    pub(crate) time_ms: i64,
    pub(crate) minutes_east: i32,
}

impl Template {
    /// What the records of one file have in common.
    pub(crate) fn group(&self, record: &SinkRecord, moment: Moment) -> Result<String, DataError> {
        self.render(record, moment, 0)
    }

    /// The name of the file that begins with this record.
    pub(crate) fn key(&self, record: &SinkRecord, moment: Moment) -> Result<Key, DataError> {
        key_of(self.render(record, moment, record.origin.offset.0)?).ok_or_else(|| {
            DataError::new("the name of its file would have an empty part, a part above 255 bytes, or more than 1,024 bytes")
        })
    }

    /// Fails if the settings alone make every name invalid.
    pub(crate) fn check(&self) -> Result<(), &'static str> {
        let example = self.0.iter().map(|piece| match piece {
            Piece::Text(text) => text.clone(),
            Piece::Time(pattern) => pattern.format(0, 0),
            _ => "x".to_owned(),
        });
        key_of(example.collect())
            .map(drop)
            .ok_or("no part of a name may be empty, begin with a dot, or have more than 255 bytes")
    }

    fn render(
        &self,
        SinkRecord { record, origin }: &SinkRecord,
        moment: Moment,
        offset: i64,
    ) -> Result<String, DataError> {
        let mut name = String::with_capacity(128);
        for piece in &self.0 {
            match piece {
                Piece::Text(text) => name += text,
                Piece::Topic => escape(&record.topic, &mut name),
                Piece::Origin => escape(&origin.partition.topic, &mut name),
                Piece::Partition { width } => _ = write!(name, "{:0width$}", origin.partition.partition.0),
                Piece::Offset { width } => _ = write!(name, "{offset:0width$}"),
                Piece::Time(pattern) => name += &pattern.format(moment.time_ms, moment.minutes_east),
                Piece::Field(field) => escape(&text_of(&record.value, field)?, &mut name),
            }
        }
        Ok(name)
    }
}

/// Fails if readers would see another value in a field of `row`: they take it from a directory `NAME=VALUE` of that name, in any case.
pub(crate) fn check_directories(path: &str, row: &Data) -> Result<(), DataError> {
    for (column, shown) in path.rsplit('/').skip(1).filter_map(|directory| directory.split_once('=')) {
        let is_hidden = |name: &&str| name.eq_ignore_ascii_case(column);
        let field = match (&row.value, &row.schema) {
            (Value::Map(map), _) => map.iter().filter_map(|(key, _)| key.as_str()).find(is_hidden),
            (_, schema) => schema.iter().flat_map(Schema::fields).map(Field::name).find(is_hidden),
        };
        let Some(field) = field else { continue };
        let mut own = String::new();
        let is_text = text_of(row, field).map(|text| escape(&text, &mut own)).is_ok();
        let is_same_number =
            || shown.parse().is_ok_and(|it| row.field(field).and_then(Value::as_i64) == Some(it));
        if !(is_text && own == shown || is_same_number()) {
            let reason = "readers would take its value from the directory with that name; rename it with \
                          ReplaceField, or choose another partitioner.class";
            return Err(DataError::new(reason).in_field(field));
        }
    }
    Ok(())
}

fn key_of(name: String) -> Option<Key> {
    Key::new(name).filter(|key| {
        key.as_str().split('/').all(|part| part.len() <= PART_BYTES_MAX && !part.starts_with('.'))
    })
}

fn text_of(data: &Data, field: &str) -> Result<Text, DataError> {
    let text = data.field(field).and_then(|value| match value {
        Value::Null => Some(NULL.into()),
        Value::String(text) => Some(if text.is_empty() { NULL.into() } else { text.clone() }),
        Value::Boolean(truth) => Some(truth.to_string().into()),
        Value::Date(days) => {
            let Date { year, month, day } = Date::of_days((*days).into());
            Some(format!("{year:04}-{month:02}-{day:02}").into())
        }
        other => other.as_i64().map(|number| number.to_string().into()),
    });
    text.ok_or_else(|| {
        DataError::new("a directory needs a string, an integer, a boolean or a date").in_field(field)
    })
}

/// Escapes what Hive escapes, and a leading dot.
fn escape(text: &str, name: &mut String) {
    for (at, letter) in text.char_indices() {
        if letter.is_control() || "\"#%'*/:=?\\{[]^".contains(letter) || (at, letter) == (0, '.') {
            letter.encode_utf8(&mut [0; 4]).bytes().for_each(|byte| _ = write!(name, "%{byte:02X}"));
        } else {
            name.push(letter);
        }
    }
}
