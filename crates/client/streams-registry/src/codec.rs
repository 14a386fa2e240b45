//! The codec: serde's types as JSON, and that JSON in the format of a schema.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Once, OnceLock};

use registry_client::{Encoded, Encoder, JsonStyle, Part, SchemaChoice, SchemaSource, Typed, json_of};
use serde::Serialize;
use serde::de::DeserializeOwned;
use topology::{Codec, CodecError, Place};
use types::RwLock;

use crate::backend::{Backend, Failure};

/// A codec in Confluent's wire format, for each type with serde's traits. Clones are cheap.
///
/// It reads a record with the schema that wrote it, in any of the three languages, whether the id is before the data or in a header.
/// It writes the id before the data. It chooses its schema for a topic once, and keeps it for as long as the program runs.
///
/// Values pass through plain JSON. A field that old records lack needs `#[serde(default)]`. A time can be an integer or a text, and
/// bytes a `Vec<u8>` or a text. The id is a part of the bytes, so the schema of a key must never change.
#[derive(Clone)]
pub struct SchemaCodec(Arc<Shared>);

struct Shared {
    backend: Arc<dyn Backend>,
    choice: SchemaChoice,
    /// By topic: one map for keys, and one for values.
    encoders: [RwLock<BTreeMap<String, Encoder>>; 2],
    /// The id in the first key that was read or written, and its topic.
    first_key: OnceLock<(i32, String)>,
    other_key_warning: Once,
}

impl SchemaCodec {
    pub(crate) fn new(backend: Arc<dyn Backend>, choice: SchemaChoice) -> Self {
        Self(Arc::new(Shared {
            backend,
            choice,
            encoders: Default::default(),
            first_key: OnceLock::new(),
            other_key_warning: Once::new(),
        }))
    }
}

impl<T: Serialize + DeserializeOwned> Codec<T> for SchemaCodec {
    fn encode(&self, value: &T, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        let start = out.len();
        self.0.write(&json_of(value).map_err(CodecError::invalid)?, out, place)?;
        self.0.compare_key_id(&out[start..], place);
        Ok(())
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<T, CodecError> {
        let typed = self.0.read(bytes, place)?;
        self.0.compare_key_id(bytes, place);
        typed.deserialize().map_err(CodecError::invalid)
    }
}

impl Shared {
    fn read(&self, bytes: &[u8], place: &Place<'_>) -> Result<Typed, CodecError> {
        let topic = self.topic_of(place);
        let part = part_of(place);
        let encoded = Encoded { topic, part, header: place.headers.get(part.header()), bytes };
        let codec = self.backend.codec_of(encoded).map_err(|failure| match failure {
            Failure::Lasting(error) if error.is_about_record() => CodecError::invalid(error),
            other => other.of_registry(topic, part),
        })?;
        Typed::decode(&codec, encoded).map_err(CodecError::invalid)
    }

    fn write(&self, json: &str, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        let part = part_of(place);
        let topic = self.topic_of(place);
        let encoders = &self.encoders[part as usize];
        let written = encoders.read().get(topic).map(|encoder| encoder.append(json, JsonStyle::Plain, out));
        let Some(written) = written else {
            let encoder = self.choose(place)?;
            encoders.write().entry(topic.to_owned()).or_insert(encoder);
            return self.write(json, out, place);
        };
        // The header has come with the input record, and readers would prefer it to the id before the data.
        if place.headers.get(part.header()).is_some() {
            place.headers.remove(part.header());
        }
        written.map_err(CodecError::invalid)
    }

    /// A reader's schema must not become the latest version of its input's subject.
    fn topic_of<'a>(&self, place: &Place<'a>) -> &'a str {
        place
            .own_topic
            .filter(|_| matches!(self.choice.source, SchemaSource::Register(_)))
            .unwrap_or(place.topic)
    }

    /// Warns once if keys have two ids. A codec that takes a version of each subject can serve unrelated keys.
    fn compare_key_id(&self, bytes: &[u8], place: &Place<'_>) {
        if part_of(place) == Part::Key
            && !matches!(self.choice.source, SchemaSource::Version(_))
            && place.headers.get(Part::Key.header()).is_none()
            && let Some(&[0, id @ ..]) = bytes.first_chunk::<5>()
        {
            let id = i32::from_be_bytes(id);
            let (first_id, first_topic) = self.first_key.get_or_init(|| (id, place.topic.to_owned()));
            if id != *first_id {
                self.other_key_warning.call_once(|| {
                    tracing::warn!(first_topic, first_id, topic = place.topic, id,
                        "keys have two schema ids, so equal keys can be in different partitions, where no join finds them");
                });
            }
        }
    }

    #[cold]
    fn choose(&self, place: &Place<'_>) -> Result<Encoder, CodecError> {
        let topic = self.topic_of(place);
        let part = part_of(place);
        let mut choice = self.choice.clone();
        if place.is_trial
            && let SchemaSource::Register(schema) = choice.source
        {
            choice.source = SchemaSource::LookUp(schema);
        }
        self.backend.encoder(topic, part, &choice).map_err(|failure| match failure {
            Failure::Lasting(error) if place.is_trial && error.is_not_found() => {
                CodecError::invalid("the subject does not have the schema of the codec")
            }
            other => other.of_registry(topic, part),
        })
    }
}

fn part_of(place: &Place<'_>) -> Part {
    match place.part {
        topology::Part::Key => Part::Key,
        topology::Part::Value => Part::Value,
    }
}

impl fmt::Debug for SchemaCodec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("SchemaCodec").field(&self.0.choice).finish()
    }
}
