//! Standard output and standard error. As in Java, a failed write is ignored.

use std::fmt::{Arguments, Display};
use std::io::Write;

/// Prints a line on standard output.
#[macro_export]
macro_rules! say {
    ($($words:tt)*) => { $crate::print::output(format_args!("{}\n", format_args!($($words)*))) };
}

/// Prints a line on standard error.
#[macro_export]
macro_rules! complain {
    ($($words:tt)*) => { $crate::print::error(format_args!("{}\n", format_args!($($words)*))) };
}

/// Prints on standard output.
pub fn output(text: Arguments<'_>) {
    let mut output = std::io::stdout().lock();
    let _ = output.write_all(text.to_string().as_bytes()).and_then(|()| output.flush());
}

/// Prints on standard error.
pub fn error(text: Arguments<'_>) {
    let _ = std::io::stderr().write_all(text.to_string().as_bytes());
}

/// The items with a separator between them.
pub fn joined(items: impl IntoIterator<Item = impl Display>, separator: &str) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(separator)
}

/// The value, or what stands for none.
pub(crate) fn or(value: Option<impl Display>, none: &str) -> String {
    value.map_or_else(|| none.to_owned(), |value| value.to_string())
}

/// The ending of a noun for this number of things.
pub(crate) fn plural(count: usize) -> &'static str {
    if count == 1 { "" } else { "s" }
}

/// The word with a capital first letter.
pub(crate) fn capitalized(word: &str) -> String {
    let mut letters = word.chars();
    letters.next().map(|first| first.to_uppercase().chain(letters).collect()).unwrap_or_default()
}

/// The columns or cells for which `shown` is true.
pub(crate) fn only<T, const N: usize>(shown: [bool; N], items: [T; N]) -> Vec<T> {
    items.into_iter().zip(shown).filter_map(|(item, is_shown)| is_shown.then_some(item)).collect()
}

/// A column: its title, and its width in characters.
pub(crate) enum Column {
    /// Longer cells move the following ones to the right.
    Fixed(&'static str, usize),
    /// At least this wide, and as wide as its longest cell.
    Fitted(&'static str, usize),
}

/// The header and the rows as lines, with `separator` between cells that are filled up with spaces.
pub(crate) fn aligned(columns: &[Column], rows: &[Vec<String>], separator: &str) -> Vec<String> {
    let (header, widths): (Vec<String>, Vec<usize>) = (columns.iter().enumerate())
        .map(|(at, column)| match *column {
            Column::Fixed(title, width) => (title.to_owned(), width),
            Column::Fitted(title, least) => {
                (title.to_owned(), rows.iter().map(|row| length(&row[at])).fold(least, usize::max))
            }
        })
        .unzip();
    let filled = |(cell, width): (&String, &usize)| {
        format!("{cell}{}", " ".repeat(width.saturating_sub(length(cell))))
    };
    let line = |row: &Vec<String>| joined(row.iter().zip(&widths).map(filled), separator);
    std::iter::once(&header).chain(rows).map(line).collect()
}

/// Prints a table in which a tab follows each cell.
pub(crate) fn tabbed(titles: &[&'static str], rows: &[Vec<String>]) {
    let columns: Vec<Column> = titles.iter().map(|title| Column::Fitted(title, title.len())).collect();
    aligned(&columns, rows, "\t").iter().for_each(|line| say!("{line}\t"));
}

/// The length of a text for Java.
pub fn length(text: &str) -> usize {
    text.encode_utf16().count()
}

/// A row of cells of any types.
macro_rules! row {
    ($($cell:expr),+ $(,)?) => { vec![$($cell.to_string()),+] };
}
pub(crate) use row;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_fitted_columns_grow_with_their_cells() {
        let columns = [Column::Fitted("A", 2), Column::Fixed("B", 2), Column::Fixed("C", 0)];
        let lines = aligned(&columns, &[row!["long", "long", 1], row!["ü", "b", 2]], " ");
        assert_eq!(lines, ["A    B  C", "long long 1", "ü    b  2"]);
    }
}
