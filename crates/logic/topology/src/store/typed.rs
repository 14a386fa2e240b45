//! A store of any kind with its codecs.

use crate::codec::{CodecError, Part, Place, SharedCodec};
use crate::engine::Context;
use crate::error::{Flow, Halt, Stage, StateError};
use crate::graph::{StoreId, StoreNode};
use crate::record::{Headers, RawRecord, Timestamped};

type Decode<'a, V> = &'a dyn Fn(&mut Context<'_>, &[u8]) -> Flow<V>;

/// Reads and writes a store by the keys of its changelog. A stored row that cannot be decoded stops the task.
pub(crate) struct TypedStore<K, V> {
    pub id: StoreId,
    pub key: SharedCodec<K>,
    pub value: SharedCodec<V>,
}

impl<K: 'static, V: 'static> TypedStore<K, V> {
    /// The store for which a processor has a handle.
    pub fn of<'a>(cx: &mut Context<'a>, id: StoreId) -> Flow<&'a Self> {
        let store = cx.graph.stores.get(id.0);
        store.filter(|_| cx.task.stores.contains(id)).and_then(|store| store.typed.downcast_ref()).ok_or_else(
            || {
                let name = store.map_or("of another builder", |store| &store.description.name);
                cx.halt(
                    Stage::State,
                    format!("the store {name} is not in the list of this processor's stores").into(),
                )
            },
        )
    }

    /// A null key has no value.
    pub fn get(&self, cx: &mut Context<'_>, key: &K) -> Flow<Option<Timestamped<V>>> {
        self.get_with(cx, key, &|cx, bytes| self.decode_value(cx, bytes))
    }

    /// As [`Self::get`], with another way from the bytes to the value.
    pub fn get_with(
        &self,
        cx: &mut Context<'_>,
        key: &K,
        decode: Decode<'_, V>,
    ) -> Flow<Option<Timestamped<V>>> {
        if self.key.is_null(key) {
            return Ok(None);
        }
        cx.with_buffers(|cx, key_bytes, bytes| {
            self.encode_key(cx, key, key_bytes)?;
            let Some(timestamp) = cx.read(self.id, key_bytes, bytes)? else { return Ok(None) };
            Ok(Some(Timestamped { value: decode(cx, bytes)?, timestamp }))
        })
    }

    /// `None` and null delete the key. As in Java, a tombstone has the time of the current record.
    pub fn put(&self, cx: &mut Context<'_>, key: &K, value: Option<&V>, timestamp: i64) -> Flow {
        cx.with_buffers(|cx, key_bytes, bytes| {
            self.encode_key(cx, key, key_bytes)?;
            let record = match value {
                Some(value) if self.encode_value(cx, value, bytes)? => {
                    RawRecord::new(Some(key_bytes), Some(bytes), timestamp)
                }
                _ => RawRecord::new(Some(key_bytes), None, cx.timestamp()),
            };
            cx.write(self.id, &record)
        })
    }

    /// Replaces the content of `out`. A null key is an error.
    pub fn encode_key(&self, cx: &mut Context<'_>, key: &K, out: &mut Vec<u8>) -> Flow {
        cx.encode(self.id, Part::Key, |place| {
            self.key.write(key, out, place)?.then_some(()).ok_or_else(null_key)
        })
    }

    /// Replaces the content of `out`. Returns `false` for null.
    pub fn encode_value(&self, cx: &mut Context<'_>, value: &V, out: &mut Vec<u8>) -> Flow<bool> {
        cx.encode(self.id, Part::Value, |place| self.value.write(value, out, place))
    }

    pub fn decode_key(&self, cx: &mut Context<'_>, bytes: &[u8]) -> Flow<K> {
        cx.code(self.id, Part::Key, |place| self.key.decode(bytes, place))
    }

    pub fn decode_value(&self, cx: &mut Context<'_>, bytes: &[u8]) -> Flow<V> {
        cx.code(self.id, Part::Value, |place| self.value.decode(bytes, place))
    }
}

pub(crate) fn null_key() -> CodecError {
    CodecError::invalid("the key is null")
}

impl Context<'_> {
    /// Calls a codec for a store, and waits for it if necessary.
    pub(crate) fn code<T>(
        &mut self,
        id: StoreId,
        part: Part,
        mut call: impl FnMut(&mut Place<'_>) -> Result<T, CodecError>,
    ) -> Flow<T> {
        let result = self.graph.stores[id.0].code(part, |place| self.output.patiently(|| call(place)));
        self.check(result)
    }

    /// As [`Self::code`], but a key or a value that does not fit the codec is a refused row.
    pub(crate) fn encode<T>(
        &mut self,
        id: StoreId,
        part: Part,
        mut call: impl FnMut(&mut Place<'_>) -> Result<T, CodecError>,
    ) -> Flow<T> {
        let result = self.graph.stores[id.0].code(part, |place| self.output.patiently(|| call(place)));
        result.map_err(|error| self.encoding_failed(error))
    }

    #[cold]
    fn encoding_failed(&mut self, error: StateError) -> Halt {
        match &error {
            StateError::Codec { cause, .. }
                if matches!(cause.downcast_ref(), Some(CodecError::Invalid(_))) =>
            {
                self.refuse(Stage::State, error.into())
            }
            _ => self.halt(Stage::State, error.into()),
        }
    }
}

impl StoreNode {
    /// Calls a codec for this store.
    pub fn code<T>(
        &self,
        part: Part,
        call: impl FnOnce(&mut Place<'_>) -> Result<T, CodecError>,
    ) -> Result<T, StateError> {
        call(&mut Place::new(&self.topic.topic, part, &mut Headers::default()))
            .map_err(|cause| self.codec_error(cause))
    }

    pub fn codec_error(&self, cause: CodecError) -> StateError {
        StateError::Codec { store: self.description.name.clone(), cause: cause.into() }
    }
}
