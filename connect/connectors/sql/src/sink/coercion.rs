//! The values that a column accepts and then stores as other values, also in MySQL's strict mode. `capacity` covers lost digits.

use connect_model::Value;

use super::column_types::Slot;
use crate::dialect::Dialect;

pub(super) enum Coercion {
    None,
    /// The string `007` becomes 7.
    Number,
    /// PostgreSQL reads a bare number as seconds, or as the digits of a time, whatever its unit was.
    Clock,
    /// MySQL makes 2005 of 5.
    Year,
    /// A `varchar` cuts spaces beyond this number of characters.
    Length(usize),
    /// MySQL's `char`, in which spaces at the end are padding.
    Padded,
    /// MySQL's `binary` fills this number of bytes with zeros.
    Bytes(usize),
    /// MySQL takes a label in any case, or its position. The text has the quoted labels, each between commas.
    Enum(String),
    Set(String),
    Array(Box<Coercion>),
}

impl Coercion {
    /// `type_text` is the type as the catalog has it.
    pub(super) fn of(type_text: &str, dialect: Dialect) -> Self {
        if let Some(item) = type_text.strip_suffix("[]") {
            return Self::Array(Self::of(item, dialect).into());
        }
        let name = type_text.to_lowercase();
        let inner = type_text.split_once('(').and_then(|it| it.1.rsplit_once(')')).unwrap_or_default().0;
        let word = name.split('(').next().unwrap_or_default();
        match (dialect, word, inner.parse()) {
            // SQLite converts for each type without one of these words.
            (Dialect::Sqlite, ..) => {
                let keeps =
                    name.is_empty() || ["char", "clob", "text", "blob"].iter().any(|it| name.contains(it));
                if keeps { Self::None } else { Self::Number }
            }
            (Dialect::Postgres, ..) if matches!(word.split(' ').next(), Some("interval" | "time")) => {
                Self::Clock
            }
            (_, "varchar" | "character varying", Ok(length)) => Self::Length(length),
            (Dialect::MySql, "tinytext", _) => Self::Length(255),
            (Dialect::MySql, "char", _) => Self::Padded,
            (Dialect::MySql, "binary", Ok(length)) => Self::Bytes(length),
            (Dialect::MySql, "year", _) => Self::Year,
            // The catalog escapes some characters, and replaces others with a question mark.
            (Dialect::MySql, "enum" | "set", _) if inner.contains(['\\', '?']) => Self::None,
            (Dialect::MySql, "enum", _) => Self::Enum(format!(",{inner},")),
            (Dialect::MySql, "set", _) => Self::Set(format!(",{inner},")),
            _ if name.ends_with("zerofill") => Self::None,
            _ if matches!(Slot::of(&name, dialect), Slot::Number | Slot::Integer) => Self::Number,
            _ => Self::None,
        }
    }

    /// Whether the column would hold another value than `value`, whose literal is `literal`.
    pub(super) fn changes(&self, value: &Value, literal: &str) -> bool {
        match (self, value) {
            (Self::None, _) | (_, Value::Null) => false,
            (Self::Array(own), Value::Array(items)) => items.iter().any(|item| own.changes(item, literal)),
            (Self::Number, Value::String(text)) => is_code(text),
            (Self::Clock, _) => value.as_str().is_none() && literal.parse().is_ok_and(f64::is_finite),
            (Self::Year, _) => {
                literal.parse().is_ok_and(|year: f64| year > 0.0 && year < 100.0 || year.fract() != 0.0)
            }
            // The database rejects other strings that are too long.
            (Self::Length(length), Value::String(text)) => {
                text.ends_with(' ') && text.chars().count() > *length
            }
            (Self::Bytes(length), Value::Bytes(bytes)) => bytes.len() < *length,
            (Self::Bytes(length), Value::String(text)) => text.len() < *length,
            (Self::Enum(labels), _) => !labels.contains(&format!(",{literal},")),
            (Self::Set(labels), _) => {
                let members =
                    literal.strip_prefix('\'').and_then(|it| it.strip_suffix('\'')).unwrap_or(literal);
                members.split_terminator(',').any(|member| !labels.contains(&format!(",'{member}',")))
            }
            _ => false,
        }
    }
}

/// Whether a string is a number only by chance, as a postal code or a phone number is: no program prints a number in this way.
fn is_code(text: &str) -> bool {
    let digits = text.strip_prefix('-').unwrap_or(text);
    let is_unusual = matches!(digits.as_bytes(), [b'+', ..] | [b'0', b'0'..=b'9', ..])
        || digits.trim() != digits
        || digits.contains(['e', 'E']) && !digits.contains(['.', '+', '-']);
    is_unusual && text.trim().parse().is_ok_and(f64::is_finite)
}

#[cfg(test)]
mod tests {
    use connect_model::{Schema, Type};

    use super::*;
    use crate::sink::literal::literal;
    use crate::times::Zone;
    use crate::url::Url;

    #[test]
    fn a_number_without_a_unit_is_no_interval_or_time() {
        let url = Url::parse("jdbc:postgresql://db", Default::default(), Zone::UTC).unwrap();
        for column in ["interval", "interval day to second(3)", "time(6) without time zone"] {
            let changes = |name: &str| {
                let (schema, value) = (Schema::from(Type::Int64).named(name), Value::Int64(123_456));
                let text = literal(&schema, &value, &Slot::of(column, url.dialect), &url).unwrap();
                Coercion::of(column, url.dialect).changes(&value, text.text())
            };
            assert_eq!(
                [changes("Plain"), changes("io.debezium.time.MicroDuration")],
                [true, false],
                "{column}"
            );
        }
    }

    #[test]
    fn a_value_that_would_not_read_back_the_same_is_noticed() {
        for (scheme, column, kept, changed) in [
            ("mysql", "int(11)", "7|-7|0", "007|+49170|12E3"),
            ("mysql", "int(3) unsigned zerofill", "007", ""),
            ("mysql", "double", "0.50|1.0E10|1e-7", "00.5"),
            ("mysql", "year(4)", "2005|0", "5|2005.5"),
            ("mysql", "varchar(3)", "äb |007", "abc "),
            ("mysql", "char(3)", "abc ", ""),
            ("mysql", "binary(2)", "ab", "a"),
            ("mysql", "enum('p','Q','it''s (a)')", "p|Q|it's (a)", "P|q|1|p "),
            ("mysql", "set('a','B')", "B,a|a", "a,b|3"),
            ("postgresql", "integer", "7", "007| 7"),
            ("postgresql", "double precision", "NaN|+Infinity", "+1"),
            ("postgresql", "character varying(3)", "abc", "abc "),
            ("sqlite", "STRING", "7|007a|01:02:03", "007"),
            ("sqlite", "VARCHAR(2)", "007 ", ""),
        ] {
            let url = Url::parse(&format!("jdbc:{scheme}://db"), Default::default(), Zone::UTC).unwrap();
            for (texts, expected) in [(kept, false), (changed, true)] {
                for value in texts.split_terminator('|').map(Value::from) {
                    let slot = Slot::of(&column.to_lowercase(), url.dialect);
                    let text = literal(&Type::String.into(), &value, &slot, &url).unwrap();
                    assert_eq!(
                        Coercion::of(column, url.dialect).changes(&value, text.text()),
                        expected,
                        "{text} as {column}"
                    );
                }
            }
        }
    }
}
