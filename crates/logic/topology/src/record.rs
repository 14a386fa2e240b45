//! Records with types and as bytes, and their headers.

use std::ops::Deref;
use std::sync::Arc;

/// A key and a value with their time and headers.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Record<K, V> {
    /// The key.
    pub key: K,
    /// The value.
    pub value: V,
    /// Milliseconds since 1970.
    pub timestamp: i64,
    /// The headers.
    pub headers: Headers,
}

impl<K, V> Record<K, V> {
    /// A record without headers. `timestamp` is in milliseconds since 1970.
    pub fn new(key: K, value: V, timestamp: i64) -> Self {
        Self { key, value, timestamp, headers: Headers::default() }
    }

    /// The same record with another key.
    pub fn with_key<L>(self, key: L) -> Record<L, V> {
        Record { key, value: self.value, timestamp: self.timestamp, headers: self.headers }
    }

    /// The same record with another value.
    pub fn with_value<W>(self, value: W) -> Record<K, W> {
        Record { key: self.key, value, timestamp: self.timestamp, headers: self.headers }
    }
}

/// A stored value with its time (KIP-258).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Timestamped<V> {
    /// The value.
    pub value: V,
    /// Milliseconds since 1970.
    pub timestamp: i64,
}

impl<V> Timestamped<V> {
    /// The value of a row, and the larger of its time and `time`.
    pub(crate) fn split(row: Option<Self>, time: i64) -> (Option<V>, i64) {
        row.map_or((None, time), |row| (Some(row.value), row.timestamp.max(time)))
    }
}

/// A header of a record (KIP-82).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Header {
    /// The key, which is UTF-8 by convention.
    pub key: Vec<u8>,
    /// The value. `None` is null.
    pub value: Option<Vec<u8>>,
}

/// The headers of a record in their order. Keys may repeat. Clones share their memory until one changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Headers(Option<Arc<Vec<Header>>>);

impl Headers {
    /// The value of the last header with this key, unless there is none or it is null.
    pub fn get(&self, key: &str) -> Option<&[u8]> {
        self.iter().rfind(|header| header.key == key.as_bytes())?.value.as_deref()
    }

    /// Appends a header.
    pub fn push(&mut self, key: &str, value: impl Into<Vec<u8>>) {
        Arc::make_mut(self.0.get_or_insert_default())
            .push(Header { key: key.into(), value: Some(value.into()) });
    }

    /// Removes all headers with this key.
    pub fn remove(&mut self, key: &str) {
        *self = self.iter().filter(|header| header.key != key.as_bytes()).cloned().collect();
    }

    pub(crate) fn bytes(&self) -> usize {
        self.iter().map(|header| size_of::<Header>() + header.key.len() + length(&header.value)).sum()
    }
}

impl Deref for Headers {
    type Target = [Header];

    fn deref(&self) -> &[Header] {
        self.0.as_deref().map_or(&[], Vec::as_slice)
    }
}

impl FromIterator<Header> for Headers {
    fn from_iter<I: IntoIterator<Item = Header>>(headers: I) -> Self {
        let headers = Vec::from_iter(headers);
        Self((!headers.is_empty()).then(|| Arc::new(headers)))
    }
}

/// A record that borrows its bytes. `None` is null.
pub type RawRecord<'a> = Record<Option<&'a [u8]>, Option<&'a [u8]>>;

/// A record that owns its bytes. `None` is null.
pub type OwnedRecord = Record<Option<Vec<u8>>, Option<Vec<u8>>>;

impl From<&RawRecord<'_>> for OwnedRecord {
    fn from(raw: &RawRecord<'_>) -> Self {
        raw.clone().with_key(raw.key.map(Vec::from)).with_value(raw.value.map(Vec::from))
    }
}

impl<'a> From<&'a OwnedRecord> for RawRecord<'a> {
    fn from(Record { key, value, timestamp, headers }: &'a OwnedRecord) -> Self {
        Self { key: key.as_deref(), value: value.as_deref(), timestamp: *timestamp, headers: headers.clone() }
    }
}

impl OwnedRecord {
    pub(crate) fn bytes(&self) -> usize {
        size_of::<Self>() + length(&self.key) + length(&self.value) + self.headers.bytes()
    }
}

/// The length of bytes that may be null.
pub(crate) fn length(bytes: &Option<Vec<u8>>) -> usize {
    bytes.as_ref().map_or(0, Vec::len)
}
