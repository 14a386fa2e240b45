//! What a reader with types of its own must know beside the JSON text of a record.

use std::cell::RefCell;
use std::sync::Arc;

/// What the JSON text of a value does not show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// Avro's number for a date, a time or a timestamp, or the number of a constant of Protobuf.
    Integer(i64),
    /// The text is a number in quotes: an integer of 64 bits in Protobuf, `"NaN"`, `"Infinity"` or `"-Infinity"`.
    Quoted,
    /// The content of Avro's `bytes` or `fixed`, also with a logical type, or of Protobuf's `bytes`.
    Bytes(Vec<u8>),
    /// The object is the wrapper of a branch of Avro's union.
    Wrapper,
    /// The value has no wrapper, and is this branch of a union with several branches besides null.
    Branch(Arc<str>),
    /// The data has no bytes for this field of Protobuf, so its value is zero or empty.
    Unset,
}

/// The notes of one record, each with the position of its value in the text. The default keeps none.
#[derive(Default)]
pub(crate) struct Notes<'a>(Option<RefCell<&'a mut Vec<(usize, Note)>>>);

impl<'a> Notes<'a> {
    pub fn kept_in(notes: &'a mut Vec<(usize, Note)>) -> Self {
        Self(Some(notes.into()))
    }

    /// Adds a note on the value that is appended to `json` next.
    pub fn add(&self, json: &str, note: impl FnOnce() -> Note) {
        if let Some(notes) = &self.0 {
            notes.borrow_mut().push((json.len(), note()));
        }
    }

    /// Shortens `json` to `length` bytes, and drops the notes on what is cut off.
    pub fn truncate(&self, json: &mut String, length: usize) {
        json.truncate(length);
        if let Some(notes) = &self.0 {
            while notes.borrow_mut().pop_if(|(position, _)| *position >= length).is_some() {}
        }
    }
}
