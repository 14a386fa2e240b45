//! Codecs without their types, with which a topology examines the records of another application.

use std::sync::Arc;

use super::{CodecError, Place, SharedCodec};
use crate::record::RawRecord;

/// Gets a record and the number of partitions. Returns the partitions that the application chooses.
pub(crate) type RawPartitioner =
    Arc<dyn Fn(RawRecord<'_>, i32) -> Result<Vec<i32>, CodecError> + Send + Sync>;

/// The codecs of a source, a sink or a store.
#[derive(Clone)]
pub(crate) struct Formats {
    pub key: Arc<dyn AnyCodec>,
    pub value: Arc<dyn AnyCodec>,
    pub partitioner: Option<RawPartitioner>,
}

impl Formats {
    pub fn of<K: 'static, V: 'static>(key: &SharedCodec<K>, value: &SharedCodec<V>) -> Self {
        Self { key: Arc::new(Erased(key.clone())), value: Arc::new(Erased(value.clone())), partitioner: None }
    }
}

pub(crate) trait AnyCodec: Send + Sync {
    /// Decodes bytes that may be null.
    fn check(&self, bytes: Option<&[u8]>, place: &Place<'_>) -> Result<(), CodecError>;

    /// Decodes bytes, and encodes the result.
    fn rewrite(&self, bytes: &[u8], place: &mut Place<'_>) -> Result<Vec<u8>, CodecError>;

    /// The part of a key that chooses its partition. It lacks the window.
    fn inner_key<'a>(&self, key: &'a [u8]) -> &'a [u8];
}

struct Erased<T>(SharedCodec<T>);

impl<T: 'static> AnyCodec for Erased<T> {
    fn check(&self, bytes: Option<&[u8]>, place: &Place<'_>) -> Result<(), CodecError> {
        self.0.read(bytes, place).map(drop)
    }

    fn rewrite(&self, bytes: &[u8], place: &mut Place<'_>) -> Result<Vec<u8>, CodecError> {
        let value = self.0.read(Some(bytes), place)?;
        self.0.to_vec(&value, place).map(Option::unwrap_or_default)
    }

    fn inner_key<'a>(&self, key: &'a [u8]) -> &'a [u8] {
        (*self.0).partition_bytes(key)
    }
}
