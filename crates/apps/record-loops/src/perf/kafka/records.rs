//! The keys and values that are sent.

use std::io::Write;

use super::random::Random;

/// Generates keys and values.
pub struct Records {
    values: Values,
    keys: Keys,
    random: Random,
    key: Vec<u8>,
    value: Vec<u8>,
}

/// What the values are.
pub enum Values {
    /// This many letters.
    Letters(usize),
    /// Drawn from this list, which is never empty.
    OneOf(Vec<String>),
    /// The number of the record.
    Numbers,
}

/// What the keys are. A variant has the number of different keys, from 1 to `i32::MAX`.
#[derive(Clone, Copy)]
pub enum Keys {
    /// Records have no keys.
    None,
    /// Numbers in turn.
    InTurn(u32),
    /// Random numbers.
    Drawn(u32),
}

impl Records {
    /// `seed` decides all that is drawn.
    pub fn new(values: Values, keys: Keys, seed: i64) -> Self {
        Self { values, keys, random: Random::new(seed), key: Vec::new(), value: Vec::new() }
    }

    /// The key and the value of the record with this number.
    pub(super) fn next(&mut self, number: i64) -> (Option<&[u8]>, &[u8]) {
        let value = match &self.values {
            Values::Letters(size) => {
                self.value.resize(*size, 0);
                self.value.fill_with(|| self.random.letter());
                &self.value
            }
            Values::OneOf(values) => values[self.random.below(values.len() as u32) as usize].as_bytes(),
            Values::Numbers => digits(number, &mut self.value),
        };
        let key = match self.keys {
            Keys::None => None,
            Keys::InTurn(count) => Some(number % i64::from(count)),
            Keys::Drawn(count) => Some(self.random.below(count).into()),
        };
        (key.map(|key| digits(key, &mut self.key)), value)
    }
}

fn digits(number: i64, buffer: &mut Vec<u8>) -> &[u8] {
    buffer.clear();
    let _ = write!(buffer, "{number}");
    buffer
}
