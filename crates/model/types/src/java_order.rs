//! The order in which Java's `HashMap` and `HashSet` are iterated: by the place of the key's hash in the table, and
//! within one place by age. A table doubles when it is three quarters full, and never shrinks; doubling keeps the order
//! within a place. The order depends on how large the table began, how many keys it held at most, and the keys by age.

use crate::Uuid;

/// The size of one table.
#[derive(Clone, Copy, Debug)]
pub struct HashOrder {
    table: usize,
}

const TABLE_DEFAULT: usize = 16;

impl HashOrder {
    /// `new HashMap<>(capacity)` or `new HashSet<>(capacity)`.
    pub fn with_capacity(capacity: usize) -> Self {
        Self { table: capacity.max(1).next_power_of_two() }
    }

    /// `new HashMap<>()` with so many keys put in.
    pub fn of_map_grown_to(keys: usize) -> Self {
        let mut order = Self::default();
        order.grow_to(keys);
        order
    }

    /// `new HashSet<>(collection)`, as Java 17 does it; from 19 on it uses a smaller table for 12, 24, … keys.
    pub fn of_set_copied_from(keys: usize) -> Self {
        Self::with_capacity(padded(keys).max(TABLE_DEFAULT))
    }

    /// The table now holds so many keys.
    pub fn grow_to(&mut self, keys: usize) {
        while keys > self.table * 3 / 4 {
            self.table *= 2;
        }
    }

    /// The iteration order of keys with these hashes, oldest first: indexes into the list.
    pub fn order_by_hash(self, hashes: impl Iterator<Item = i32>) -> Vec<usize> {
        let mut placed: Vec<(usize, usize)> = hashes.map(|hash| self.place(hash)).zip(0..).collect();
        placed.sort_unstable();
        placed.into_iter().map(|(_, index)| index).collect()
    }

    /// Where in the table a key of this hash is.
    #[inline]
    pub fn place(self, hash: i32) -> usize {
        let bits = hash.cast_unsigned();
        (bits ^ (bits >> 16)) as usize & (self.table - 1)
    }
}

impl Default for HashOrder {
    fn default() -> Self {
        Self { table: TABLE_DEFAULT }
    }
}

/// The capacity that Kafka and Java reserve for so many keys: `(int) (keys / 0.75f) + 1`.
#[allow(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "as Java does"
)]
pub fn padded(keys: usize) -> usize {
    (keys as f32 / 0.75) as usize + 1
}

/// Java's `String.hashCode`.
pub fn hash_of_text(text: &str) -> i32 {
    text.encode_utf16().fold(0, |hash: i32, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit)))
}

/// `Uuid.hashCode`, Kafka's.
pub fn hash_of_id(id: Uuid) -> i32 {
    let bits = u128::from_be_bytes(*id.as_bytes());
    let halves = (bits >> 64) as u64 ^ bits as u64;
    ((halves >> 32) as u32 ^ halves as u32).cast_signed()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_are_javas() {
        // Computed with Java 21.
        for (text, expected) in [
            ("", 0),
            ("a", 97),
            ("console-consumer-12345", 158_455_506),
            ("grüße", 98_768_023),
            ("😀 group", -1_570_619_006),
            ("polygenelubricants", i32::MIN),
        ] {
            assert_eq!(hash_of_text(text), expected, "{text}");
        }
    }
}
