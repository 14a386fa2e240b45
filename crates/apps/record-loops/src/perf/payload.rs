//! Values for measurements: random letters, which can be compressed only a little.

/// The random bytes that all values are taken from, each at another position.
const POOL: usize = 1 << 20;

/// Values of one size.
pub struct Payloads {
    pool: Vec<u8>,
    size: usize,
    at: usize,
}

impl Payloads {
    /// Values of `size` bytes; the same seed gives the same values.
    pub fn new(size: usize, seed: u64) -> Self {
        let mut state = seed | 1;
        let letter = || {
            // Marsaglia's xorshift: random enough for codecs.
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            b'A' + (state >> 32) as u8 % 26
        };
        Self { pool: std::iter::repeat_with(letter).take(POOL + size).collect(), size, at: 0 }
    }

    /// The next value.
    pub fn next_value(&mut self) -> &[u8] {
        // The step is odd, so every position is used once before one repeats.
        self.at = (self.at + 7919) % POOL;
        &self.pool[self.at..self.at + self.size]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_have_their_size_and_differ() {
        let mut payloads = Payloads::new(100, 7);
        let first = payloads.next_value().to_vec();
        assert_eq!(first.len(), 100);
        assert_ne!(payloads.next_value(), first);
        assert_eq!(Payloads::new(100, 7).next_value(), first);
        assert_eq!(Payloads::new(0, 7).next_value(), b"");
    }
}
