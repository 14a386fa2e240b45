//! What the codecs of all types share: errors, values and writers, rules for input, notes, the budget of one record, and variable-length integers.

mod datum;
mod error;
mod input;
mod members;
mod notes;
pub(crate) mod varint;
mod writer;

pub use datum::Datum;
pub(crate) use error::Checked;
pub use error::{DataError, Fault};
pub use input::InputRules;
pub(crate) use input::{byte_array, instant, rounding, rounds_integer};
pub(crate) use members::{Content, Members};
pub use notes::Note;
pub(crate) use notes::Notes;
pub use writer::{Named, Source, Writer};
pub(crate) use writer::{in_base64, json_text};

const STEPS_AT_LEAST: usize = 4_000_000;
const STEPS_PER_BYTE: usize = 32;

/// What a failed attempt costs, mostly for its message.
const STEPS_PER_ATTEMPT: usize = 16;

/// The work that one record may still cause. A step is about the visit of one value.
pub(crate) struct Steps(pub usize);

impl Steps {
    /// The budget for this JSON text.
    pub fn for_text(json: &str) -> Self {
        Self::for_bytes(json.len())
    }

    /// The budget for a JSON text of this size.
    pub fn for_bytes(json_bytes: usize) -> Self {
        Self(json_bytes.saturating_mul(STEPS_PER_BYTE).saturating_add(STEPS_AT_LEAST))
    }

    #[inline]
    pub fn spend(&mut self, steps: usize) -> Checked {
        let exhausted = || Fault::unsupported("the schema needs too many steps for this value");
        let left = self.0.checked_sub(steps);
        self.0 = left.unwrap_or(0);
        left.map(drop).ok_or_else(exhausted)
    }

    /// Pays for one pass over a text.
    #[inline]
    pub fn read(&mut self, text: &str) -> Checked {
        self.spend(1 + text.len() / 8)
    }

    /// Why a value does not fit one of several alternatives; `None` if it fits. An exceeded limit stays an error, because it
    /// must not decide between alternatives.
    pub fn mismatch(&mut self, attempt: Checked) -> Checked<Option<Fault>> {
        match attempt {
            Err(fault) if fault.is_mismatch() => {
                self.spend(STEPS_PER_ATTEMPT + fault.depth()).map(|()| Some(fault))
            }
            other => other.map(|()| None),
        }
    }
}
