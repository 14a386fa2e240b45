//! Keys whose first bytes are compared as numbers, which needs neither a call nor a pointer.

const WORDS: usize = 4;

/// It has the order of the bytes. The length tells the zeros at the end of a key from the padding.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SortKey {
    first: [u64; WORDS],
    rest: Option<Box<[u8]>>,
    length: usize,
}

impl SortKey {
    pub fn of(key: &[u8]) -> Self {
        let rest = Self::rest(key);
        Self { first: words(key), rest: (!rest.is_empty()).then(|| rest.into()), length: key.len() }
    }

    /// The part of a key that needs an allocation.
    pub fn rest(key: &[u8]) -> &[u8] {
        key.get(WORDS * size_of::<u64>()..).unwrap_or_default()
    }
}

/// The first bytes of a key, padded with zeros.
#[inline]
pub(super) fn words<const N: usize>(key: &[u8]) -> [u64; N] {
    let mut words = [[0; size_of::<u64>()]; N];
    let length = key.len().min(size_of_val(&words));
    words.as_flattened_mut()[..length].copy_from_slice(&key[..length]);
    words.map(u64::from_be_bytes)
}
