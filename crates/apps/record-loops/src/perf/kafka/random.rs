//! The numbers of Java's `SplittableRandom`, so that a measurement sends the same bytes as with Kafka's command.

/// SplitMix (Steele, Lea and Flood, 2014), with results of 32 bits.
pub struct Random(u64);

impl Random {
    /// The same seed gives the same numbers.
    pub fn new(seed: i64) -> Self {
        Self(seed.cast_unsigned())
    }

    #[inline]
    fn next(&mut self) -> u32 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 33)).wrapping_mul(0x62a9_d9ed_7997_05f5);
        ((mixed ^ (mixed >> 28)).wrapping_mul(0xcb24_d0a5_c88c_35b3) >> 32) as u32
    }

    /// A number from 0 to `bound - 1`; `bound` is from 1 to `i32::MAX`.
    #[inline]
    pub(super) fn below(&mut self, bound: u32) -> u32 {
        if bound.is_power_of_two() {
            return self.next() & (bound - 1);
        }
        loop {
            let drawn = self.next() >> 1;
            // The last numbers before 2³¹ would make small results more likely.
            if drawn - drawn % bound + bound <= 1 << 31 {
                return drawn % bound;
            }
        }
    }

    /// A capital letter.
    #[inline]
    pub fn letter(&mut self) -> u8 {
        b'A' + self.below(26) as u8
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_letters_are_those_of_kafkas_command() {
        let mut random = Random::new(0);
        assert_eq!([(); 10].map(|()| random.letter()), *b"YQHHNEBSEP");
    }
}
