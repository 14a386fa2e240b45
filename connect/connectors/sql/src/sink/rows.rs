//! The rows of one statement, in the three forms that a server reads.
//!
//! PostgreSQL spends most of the time of a list of values on parsing and planning each value. With `COPY`, or with an array for each
//! column, it calls only the input function of the column's type, which is the one that reads a quoted value in a list.

use std::fmt::Write;

use super::literal::Literal;

/// Fewer rows are as cheap in a list. So a rejected record, which is alone in the end, has the same error in every table.
pub(super) const BULK_ROWS_MIN: usize = 16;

pub(super) struct Rows {
    /// Quoted.
    pub(super) columns: Vec<String>,
    /// Row after row.
    literals: Vec<Literal>,
    count: usize,
    has_sql: bool,
    /// About the size of any form.
    pub(super) size_bytes: usize,
}

impl Rows {
    pub(super) fn new(columns: Vec<String>) -> Self {
        Self { columns, literals: Vec::new(), count: 0, has_sql: false, size_bytes: 0 }
    }

    /// `row` has a literal for each column.
    pub(super) fn push(&mut self, row: impl Iterator<Item = Literal>) {
        self.count += 1;
        self.literals.extend(row.inspect(|literal| {
            self.has_sql |= matches!(literal, Literal::Sql(_));
            self.size_bytes += literal.text().len() + 3;
        }));
    }

    /// Whether the forms of PostgreSQL are possible, and cheaper than a list.
    pub(super) fn is_bulk(&self) -> bool {
        self.count >= BULK_ROWS_MIN && !self.has_sql && !self.columns.is_empty()
    }

    /// `(1,2),(3,4)`, for every database.
    pub(super) fn write_list(&self, out: &mut String) {
        let mut literals = self.literals.iter();
        for row in 0..self.count {
            *out += if row == 0 { "(" } else { ",(" };
            for (at, literal) in literals.by_ref().take(self.columns.len()).enumerate() {
                out.extend((at > 0).then_some(','));
                write!(out, "{literal}").expect("a string takes any text");
            }
            out.push(')');
        }
    }

    /// A query that returns the rows in their order, from an array for each column.
    pub(super) fn write_query(&self, row_type: &str, out: &mut String) {
        out.reserve(self.size_bytes);
        for (at, column) in self.columns.iter().enumerate() {
            out.extend([if at == 0 { "SELECT " } else { "," }, "unnest(coalesce(E'{"]);
            for literal in self.literals[at..].iter().step_by(self.columns.len()) {
                match literal {
                    Literal::Input(text)
                        if text.is_empty() || !text.bytes().all(|it| it.is_ascii_digit()) =>
                    {
                        out.push('"');
                        push_escaped(out, text, |byte| match byte {
                            b'\\' => Some(r"\\\\"),
                            b'"' => Some(r#"\\""#),
                            b'\'' => Some("''"),
                            _ => None,
                        });
                        out.push('"');
                    }
                    _ => *out += literal.text(),
                }
                out.push(',');
            }
            out.pop();
            // The second argument only gives the array its type: the present one of the column. A cast to a type's name could be out of
            // date, would cut strings that are too long, and would need a permission for the type's schema.
            out.extend(["}',ARRAY[(NULL::", row_type, ").", column, "]))"]);
        }
    }

    /// The text format of `COPY`.
    pub(super) fn for_copy(&self) -> String {
        let mut out = String::with_capacity(self.size_bytes);
        for row in self.literals.chunks(self.columns.len()) {
            for literal in row {
                match literal {
                    Literal::Null => out += r"\N",
                    _ => push_escaped(&mut out, literal.text(), |byte| match byte {
                        b'\\' => Some(r"\\"),
                        b'\t' => Some(r"\t"),
                        b'\n' => Some(r"\n"),
                        b'\r' => Some(r"\r"),
                        _ => None,
                    }),
                }
                out.push('\t');
            }
            out.pop();
            out.push('\n');
        }
        out
    }
}

/// `escape` replaces only ASCII.
fn push_escaped(out: &mut String, text: &str, escape: impl Fn(u8) -> Option<&'static str>) {
    let mut start = 0;
    for (at, byte) in text.bytes().enumerate() {
        if let Some(replacement) = escape(byte) {
            out.extend([&text[start..at], replacement]);
            start = at + 1;
        }
    }
    *out += &text[start..];
}
