//! Records as a table: CSV (RFC 4180) with a header, as spreadsheets open it and `milena produce --csv` reads it.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::{self, Write};

use record::RecordView;
use terminal::failure::Failure;

use crate::{json_path, record_json, spreadsheet};

/// The layout of a table.
#[derive(Clone, Debug)]
pub struct Table {
    /// The header: the fields of the first value if it is an object, otherwise [`PLAIN`]. `None` before the first record.
    columns: Option<Vec<String>>,
    /// Whether to ignore fields without a column.
    is_chosen: bool,
    /// The chosen columns that no record has had so far.
    unseen: Vec<String>,
    /// What the first record has in their place.
    instead: String,
    separator: u8,
    has_header: bool,
    has_repeated_column: bool,
    /// Whether a value that starts like a schema id was written as bytes.
    has_encoded_value: bool,
    /// Converts the text of a cell, or the name of a column, into the bytes that are written.
    written: fn(&[u8]) -> Cow<'_, [u8]>,
}

/// The columns if values are not objects.
const PLAIN: [&str; 2] = ["key", "value"];

/// The fields that a warning names.
const NAMES_MAX: usize = 20;

impl Table {
    /// Creates a table with these columns; without any, the first record defines them.
    pub fn new(columns: &[String], separator: u8) -> Self {
        let is_chosen = !columns.is_empty();
        Self {
            columns: is_chosen.then(|| columns.to_vec()),
            is_chosen,
            unseen: columns.to_vec(),
            instead: String::new(),
            separator,
            has_header: false,
            has_repeated_column: false,
            has_encoded_value: false,
            written: spreadsheet::inert_bytes,
        }
    }

    /// The same table with the exact bytes in every cell, even if a spreadsheet would run them as a formula.
    pub fn exact(self) -> Self {
        Self { written: |cell| Cow::Borrowed(cell), ..self }
    }

    /// Writes a record; before the first one, the header.
    ///
    /// # Errors
    /// The outer one if the output fails, the inner one if the record does not fit into the table.
    pub(super) fn write(
        &mut self,
        output: &mut impl Write,
        record: &RecordView<'_>,
    ) -> io::Result<Result<(), Failure>> {
        let mut cells = cells(record);
        self.has_encoded_value |= matches!(record.value, Some([0, _, _, _, _, _, ..]));
        if self.is_chosen {
            self.add_paths(record, &mut cells);
        }
        let columns =
            self.columns.get_or_insert_with(|| cells.iter().map(|(name, _)| name.clone()).collect());
        // Most records have the fields of the first one, in the same order.
        let is_in_order = cells.iter().map(|(name, _)| name).eq(columns.iter());
        let mut unknown = cells.iter().take_while(|_| !is_in_order && !self.is_chosen);
        if let Some((name, _)) = unknown.find(|(name, _)| !columns.contains(name)) {
            let words = format!(
                "the record at offset {} has the field {name}, which the first one did not have: name all columns with \
                 --columns {},{name}",
                record.offset,
                columns.join(",")
            );
            return Ok(Err(Failure::usage("columns", words)));
        }
        // A writer flushes what it writes to, which would take a system call for each record.
        let mut rows = csv::WriterBuilder::new()
            .delimiter(self.separator)
            .buffer_capacity(1 << 10)
            .flexible(true)
            .from_writer(Vec::new());
        if !self.has_header {
            rows.write_record(columns.iter().map(String::as_bytes).map(self.written))?;
            self.has_header = true;
            self.has_repeated_column = BTreeSet::from_iter(&*columns).len() < columns.len();
        }
        let cell = |(at, column): (usize, &String)| {
            let first = if is_in_order && !self.has_repeated_column { at } else { 0 };
            let found = cells[first..].iter().find(|(name, _)| name == column);
            found.and_then(|(_, bytes)| bytes.as_deref()).unwrap_or_default()
        };
        rows.write_record(columns.iter().enumerate().map(cell).map(self.written))?;
        output.write_all(&rows.into_inner().map_err(csv::IntoInnerError::into_error)?)?;
        Ok(Ok(()))
    }

    /// Adds the chosen columns that are paths, such as `home.zip`.
    fn add_paths(&mut self, record: &RecordView<'_>, cells: &mut record_json::Fields) {
        if !self.has_header {
            let names =
                Vec::from_iter(cells.iter().take(NAMES_MAX).map(|(name, _)| name.escape_debug().to_string()));
            self.instead = match record.value {
                Some([0, _, _, _, _, ..]) => {
                    "the first value seems to have a schema, which --decode reads".to_owned()
                }
                _ => format!("the first record has {:.300}", names.join(", ")),
            };
        }
        let is_path =
            |column: &&String| column.contains('.') && cells.iter().all(|(name, _)| name != *column);
        for path in Vec::from_iter(self.columns.iter().flatten().filter(is_path)) {
            let found = record.value.and_then(|value| json_path::find(str::from_utf8(value).ok()?, path));
            cells.extend(
                found
                    .and_then(|json| record_json::bytes_of(&mut json.as_bytes()).ok())
                    .map(|bytes| (path.clone(), bytes)),
            );
        }
        self.unseen.retain(|column| cells.iter().all(|(name, _)| name != column));
    }

    /// A warning for a table whose column is empty because no record has that field, or that has encoded values.
    pub(super) fn doubt(&self) -> Option<String> {
        let is_due = self.has_header && !self.unseen.is_empty();
        if is_due {
            let names = self.unseen.join(" or ");
            return Some(format!("no record has a field {names}, so that column is empty: {}", self.instead));
        }
        let text = "the table has the bytes of values that seem to have a schema, which --decode reads";
        self.has_encoded_value.then(|| text.to_owned())
    }
}

/// The fields of a value that is an object, else key and value.
fn cells(record: &RecordView<'_>) -> record_json::Fields {
    match record.value.map(record_json::fields) {
        Some(Ok(fields)) => fields,
        _ => {
            let bytes = [record.key, record.value].map(|bytes| bytes.map(<[u8]>::to_vec));
            PLAIN.map(str::to_owned).into_iter().zip(bytes).collect()
        }
    }
}

#[cfg(test)]
mod tests {
    use types::Offset;

    use super::*;

    fn printed(table: &mut Table, values: &[&str]) -> Result<String, String> {
        let mut output = Vec::new();
        for (value, offset) in values.iter().zip(0..) {
            let record = RecordView {
                offset: Offset(offset),
                timestamp: 0,
                key: Some(b"k"),
                value: Some(value.as_bytes()),
                headers: Default::default(),
            };
            let written = table.write(&mut output, &record).expect("memory takes all");
            written.map_err(|failure| failure.to_string())?;
        }
        Ok(String::from_utf8(output).expect("text"))
    }

    #[test]
    fn objects_become_rows_with_a_column_for_each_field() {
        let values = [r#"{"id":"007","city":"Zürich, \"old\"","n":{"a":1}}"#, r#"{"n":1.50,"id":null}"#];
        let expected = "id,city,n\n'007,\"Zürich, \"\"old\"\"\",\"{\"\"a\"\":1}\"\n,,1.50\n";
        assert_eq!(printed(&mut Table::new(&[], b','), &values).as_deref(), Ok(expected));
        let chosen = ["n".to_owned(), "id".to_owned()];
        let expected = "n;id\n\"{\"\"a\"\":1}\";'007\n1.50;\n";
        assert_eq!(printed(&mut Table::new(&chosen, b';'), &values).as_deref(), Ok(expected));
    }

    #[test]
    fn neither_a_cell_nor_a_header_is_a_formula_unless_exact_bytes_are_wanted() {
        let values = [r#"{"=a":"@b","n":-5}"#];
        assert_eq!(printed(&mut Table::new(&[], b','), &values).as_deref(), Ok("'=a,n\n'@b,-5\n"));
        assert_eq!(printed(&mut Table::new(&[], b',').exact(), &values).as_deref(), Ok("=a,n\n@b,-5\n"));
    }

    #[test]
    fn a_column_can_be_a_path_and_one_that_no_record_has_is_named() {
        let mut table = Table::new(&["home.zip", "City", "late"].map(str::to_owned), b',');
        let values = [r#"{"city":"Aarau","home":{"zip":"5000"}}"#, r#"{"late":null}"#];
        assert_eq!(printed(&mut table, &values).as_deref(), Ok("home.zip,City,late\n5000,,\n,,\n"));
        assert_eq!(
            table.doubt().unwrap(),
            "no record has a field City, so that column is empty: the first record has city, home"
        );
    }

    #[test]
    fn other_values_have_their_key_beside_them() {
        let table = || Table::new(&[], b',');
        assert_eq!(
            printed(&mut table(), &["a,b", "[1]", ""]).as_deref(),
            Ok("key,value\nk,\"a,b\"\nk,[1]\nk,\n")
        );
        let refusal = printed(&mut table(), &[r#"{"a":1}"#, r#"{"a":1,"b":2}"#]).expect_err("refused");
        assert!(
            refusal.contains("offset 1 has the field b") && refusal.contains("--columns a,b"),
            "{refusal}"
        );
    }
}
