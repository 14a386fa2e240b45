//! A store of any kind with its codecs.

use std::rc::Rc;

use crate::codec::{CodecError, Part, Place, SharedCodec};
use crate::engine::{Context, Current};
use crate::error::{BoxError, Flow, Halt, Stage, StateError, caught};
use crate::graph::{StoreId, StoreNode};
use crate::record::{Headers, RawRecord, Timestamped};

type Decode<'a, V> = &'a dyn Fn(&mut Context<'_>, &[u8]) -> Flow<V>;

/// Reads and writes a store by the keys of its changelog.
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

    /// A null key has no value, and neither has a row that the policy skips as undecodable.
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
            cx.unless_skipped(|cx| Ok(Timestamped { value: decode(cx, bytes)?, timestamp }))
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
        cx.decode(self.id, Part::Key, Some(bytes), |place| self.key.decode(bytes, place))
    }

    pub fn decode_value(&self, cx: &mut Context<'_>, bytes: &[u8]) -> Flow<V> {
        cx.decode(self.id, Part::Value, Some(bytes), |place| self.value.decode(bytes, place))
    }

    /// As [`Self::decode_value`], but a skipped value is an absent one.
    pub fn decode_optional(&self, cx: &mut Context<'_>, bytes: Option<&[u8]>) -> Flow<Option<V>> {
        bytes.map_or(Ok(None), |bytes| cx.unless_skipped(|cx| self.decode_value(cx, bytes)))
    }
}

pub(crate) fn null_key() -> CodecError {
    CodecError::invalid("the key is null")
}

impl Context<'_> {
    /// Calls a codec for these bytes of a store, and waits for it if necessary. It also fails if the policy skips the row.
    pub(crate) fn decode<T>(
        &mut self,
        id: StoreId,
        part: Part,
        bytes: Option<&[u8]>,
        mut call: impl FnMut(&mut Place<'_>) -> Result<T, CodecError>,
    ) -> Flow<T> {
        match caught(|| self.graph.stores[id.0].code(part, |place| self.output.patiently(|| call(place)))) {
            Ok(Err(error)) if is_about_row(&error) => Err(self.skip_row(Stage::State, error.into(), bytes)),
            Ok(result) => self.check(result),
            Err(cause) => Err(self.skip_row(Stage::Panic, cause, bytes)),
        }
    }

    /// Unless undecodable rows may be skipped, the task stops in `stage`.
    #[cold]
    fn skip_row(&mut self, stage: Stage, cause: BoxError, bytes: Option<&[u8]>) -> Halt {
        if !self.graph.skips(Stage::State) {
            return self.halt(stage, cause);
        }
        let source = Some(Rc::new((&RawRecord::new(None, bytes, self.now_ms)).into()));
        // If the dead letter fails, the task keeps that error.
        let _ = self
            .with(Current { source, ..self.task.current.clone() }, |cx| cx.fail(Stage::State, None, cause));
        Halt
    }

    /// The reverse of [`Self::decode`]. A key or a value that does not fit the codec is a refused row.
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
        if is_about_row(&error) {
            self.refuse(Stage::State, error.into())
        } else {
            self.halt(Stage::State, error.into())
        }
    }
}

fn is_about_row(error: &StateError) -> bool {
    matches!(error, StateError::Codec { cause, .. } if matches!(cause.downcast_ref(), Some(CodecError::Invalid(_))))
}

impl StoreNode {
    /// Calls a codec for this store.
    pub fn code<T>(
        &self,
        part: Part,
        call: impl FnOnce(&mut Place<'_>) -> Result<T, CodecError>,
    ) -> Result<T, StateError> {
        call(&mut Place {
            own_topic: self.own_topic.as_deref(),
            ..Place::new(&self.topic.topic, part, &mut Headers::default())
        })
        .map_err(|cause| self.codec_error(cause))
    }

    pub fn codec_error(&self, cause: CodecError) -> StateError {
        StateError::Codec { store: self.description.name.clone(), cause: cause.into() }
    }
}
