//! The cells of rows whose value is the whole row. A schema takes the cells as they are; without one, a row becomes a JSON object.

use std::sync::Arc;

/// The name of a column.
#[derive(Debug)]
pub(super) struct Name {
    text: String,
    /// As in a JSON object: quoted, with a colon.
    quoted: Vec<u8>,
    /// The header has no name for this column. Its empty cells are left out: a separator at the end of each line makes such a column.
    is_unnamed: bool,
}

/// The rows of one chunk.
#[derive(Debug)]
pub(super) struct Table {
    names: Arc<[Name]>,
    /// All cells, without separators.
    text: String,
    /// Where each cell starts in `text`, and where the last one ends.
    bounds: Vec<usize>,
}

impl Name {
    /// `number` counts the columns from 1.
    pub(super) fn new(cell: &str, number: usize) -> Self {
        let is_unnamed = cell.is_empty();
        let text = if is_unnamed { format!("column {number}") } else { cell.to_owned() };
        let mut quoted = serde_json::to_vec(&text).expect("a text is JSON");
        quoted.push(b':');
        Self { text, quoted, is_unnamed }
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }
}

impl Table {
    pub(super) fn new(names: Arc<[Name]>) -> Self {
        Self { names, text: String::new(), bounds: vec![0] }
    }

    /// Adds a row: its cells without separators, and the length of the cell for each name.
    pub(super) fn push_row(&mut self, cells: &str, lengths: impl Iterator<Item = usize>) {
        let mut end = self.text.len();
        self.text.push_str(cells);
        self.bounds.extend(lengths.map(|length| {
            end += length;
            end
        }));
    }

    /// About the size of the rows in the input, in bytes.
    pub(super) fn size(&self) -> usize {
        self.text.len() + self.bounds.len() - 1
    }

    /// Replaces the content of `cells` with the names and the cells of a row.
    pub(super) fn copy_row<'a>(&'a self, row: usize, cells: &mut Vec<(&'a str, &'a str)>) {
        cells.clear();
        cells.extend(self.row(row).map(|(name, cell)| (name.text(), cell)));
    }

    /// All cells as text: the leading zeros of a number may matter.
    pub(super) fn object(&self, row: usize) -> Vec<u8> {
        let size_bytes: usize = self.row(row).map(|(name, cell)| name.quoted.len() + cell.len() + 3).sum();
        let mut object = Vec::with_capacity(size_bytes + 2);
        object.push(b'{');
        for (name, cell) in self.row(row) {
            if object.len() > 1 {
                object.push(b',');
            }
            object.extend(&name.quoted);
            serde_json::to_writer(&mut object, cell).expect("a text is JSON");
        }
        object.push(b'}');
        object
    }

    fn row(&self, row: usize) -> impl Iterator<Item = (&Name, &str)> {
        let cells = self.bounds[row * self.names.len()..].windows(2).map(|it| &self.text[it[0]..it[1]]);
        self.names.iter().zip(cells).filter(|(name, cell)| !(name.is_unnamed && cell.is_empty()))
    }
}
