//! Rows of JSON or of plain bytes, with a separator between them.

use connect_model::converters::JsonFormat;
use connect_model::{Data, DataError, Schema, Text};

use super::{Compression, Writer, bytes_of};

#[derive(Clone)]
pub(crate) struct Lines {
    /// `None` writes bytes and strings as they are.
    pub(crate) json: Option<JsonFormat>,
    pub(crate) opening: Text,
    pub(crate) separator: Text,
    pub(crate) closing: Text,
    pub(crate) compression: Compression,
}

pub(super) struct LinesFile {
    format: Lines,
    /// A separator follows each row.
    content: Vec<u8>,
    last_row_at: usize,
}

impl Lines {
    pub(super) fn file(&self) -> LinesFile {
        LinesFile { format: self.clone(), content: self.opening.as_bytes().to_vec(), last_row_at: 0 }
    }
}

impl Writer for LinesFile {
    fn schema(&self) -> Option<&Schema> {
        None
    }

    fn push(&mut self, data: &Data) -> Result<(), DataError> {
        self.last_row_at = self.content.len();
        match self.format.json {
            Some(json) => json.write(data.schema.as_ref(), &data.value, &mut self.content)?,
            None => self.content.extend(bytes_of(&data.value)?),
        }
        self.content.extend(self.format.separator.as_bytes());
        Ok(())
    }

    fn undo(&mut self) {
        self.content.truncate(self.last_row_at);
    }

    fn size_bytes(&self) -> usize {
        self.content.len()
    }

    fn finish(mut self: Box<Self>) -> std::io::Result<Vec<u8>> {
        self.content.truncate(self.content.len() - self.format.separator.len());
        self.content.extend(self.format.closing.as_bytes());
        self.format.compression.apply(self.content)
    }
}
