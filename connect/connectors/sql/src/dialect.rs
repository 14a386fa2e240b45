//! Names, texts and bytes in the SQL of each database. No quoting here depends on a mode of the server.

use std::borrow::Borrow;

/// MySQL's largest integer. An upsert that meets the row of another key adds 1 to it, and the error quotes the sum.
pub(crate) const OTHER_ROW: &str = "18446744073709551615 + ";
/// A statement for PostgreSQL casts this text to a number if it cannot write a value, and the error quotes the text.
pub(crate) const OTHER_IDENTITY: &str = "the row has another value in a column GENERATED ALWAYS AS IDENTITY";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Dialect {
    Postgres,
    /// Also MariaDB.
    MySql,
    Sqlite,
}

impl Dialect {
    /// The entry of this dialect, in the order of the variants.
    pub(crate) fn pick<T: Copy>(self, choices: [T; 3]) -> T {
        choices[self as usize]
    }

    pub(crate) fn name(self, name: &str) -> String {
        let quote = self.pick(["\"", "`", "`"]);
        [quote, &name.replace(quote, &quote.repeat(2)), quote].concat()
    }

    /// The name of a table, after those of its database and its schema.
    pub(crate) fn path(self, parts: &[String]) -> String {
        join(parts.iter().map(|part| self.name(part)), ".")
    }

    /// Whether the database keeps this name as it is. PostgreSQL would shorten a long one, and so merge two tables.
    pub(crate) fn allows(self, name: &str) -> bool {
        let fits = match self {
            Self::Postgres => name.len() <= 63,
            Self::MySql => {
                name.chars().count() <= 64 && !name.ends_with(' ') && name.chars().all(|it| it.len_utf8() < 4)
            }
            Self::Sqlite => name.len() <= 1024,
        };
        fits && !name.is_empty() && !name.contains('\0')
    }

    /// PostgreSQL gives this literal the type of its column, and refuses one with a zero byte.
    pub(crate) fn text(self, text: &str) -> String {
        match self {
            Self::Postgres if text.contains('\0') => r"E'\000'".into(),
            Self::Postgres => postgres_connection::literal(text),
            Self::MySql if text.contains(['\\', '\0']) => format!("_utf8mb4 {}", self.bytes(text.as_bytes())),
            Self::Sqlite if text.contains('\0') => format!("CAST({} AS TEXT)", self.bytes(text.as_bytes())),
            Self::MySql | Self::Sqlite => format!("'{}'", text.replace('\'', "''")),
        }
    }

    pub(crate) fn bytes(self, bytes: &[u8]) -> String {
        format!("{}{}'", self.pick([r"E'\\x", "X'", "X'"]), hex::encode(bytes))
    }

    /// What follows an insert, and precedes the assignments for a row that exists. `key` is a list of quoted names.
    pub(crate) fn on_conflict(self, key: &str) -> String {
        match self {
            Self::MySql => "ON DUPLICATE KEY UPDATE".into(),
            Self::Postgres | Self::Sqlite => format!("ON CONFLICT ({key}) DO UPDATE SET"),
        }
    }
}

pub(crate) fn join<T: Borrow<str>>(items: impl IntoIterator<Item = T>, separator: &str) -> String {
    Vec::from_iter(items).join(separator)
}

/// The parts of each path in a list such as `a.b,"c.d"`.
pub(crate) fn read_paths(text: &str) -> Vec<Vec<String>> {
    let (mut paths, mut parts, mut part, mut quote) = (Vec::new(), Vec::new(), String::new(), None);
    let mut letters = text.chars().peekable();
    while let Some(letter) = letters.next() {
        match (letter, quote) {
            ('"' | '`', None) if part.is_empty() => quote = Some(letter),
            (_, Some(open)) if letter == open && letters.next_if_eq(&open).is_none() => quote = None,
            ('.' | ',', None) => {
                parts.push(std::mem::take(&mut part));
                paths.extend((letter == ',').then(|| std::mem::take(&mut parts)));
            }
            _ => part.push(letter),
        }
    }
    parts.push(part);
    paths.push(parts);
    paths
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quoted_path_is_read_as_it_was() {
        let parts = vec!["a.b,c".to_owned(), "\"x`".to_owned()];
        for dialect in [Dialect::Postgres, Dialect::MySql] {
            assert_eq!(read_paths(&(dialect.path(&parts) + ",t")), [parts.clone(), vec!["t".to_owned()]]);
        }
    }

    #[test]
    fn a_backslash_cannot_escape_a_quote() {
        assert_eq!(Dialect::Postgres.text(r"\'"), r" E'\\'''");
        assert_eq!(Dialect::MySql.text(r"\'"), "_utf8mb4 X'5c27'");
        assert_eq!(Dialect::Sqlite.text(r"\'"), r"'\'''");
    }
}
