//! From a key or a value to JSON, with the schema that wrote it.

use std::sync::{Arc, mpsc};

use milena_client::consumer::RecordView;
use schemas::avro::JsonStyle;
use schemas::payload::{Payload, SchemaId};
use schemas::{Codec, Note, SchemaType};
use tokio::runtime::Handle;
use tokio::time::Instant;
use types::Mutex;

use crate::RegistryClient;
use crate::cache::{Cache, Misses};
use crate::error::{Outcome, RegistryError};
use crate::naming::Part;

/// About the memory of a full [`Misses`].
const MISSES_BYTES: usize = 32 << 10;

/// A key or a value as it is in a topic.
#[derive(Clone, Copy, Debug)]
pub struct Encoded<'a> {
    /// The topic. Its default subject tells the registry in which context the id is meant.
    pub topic: &'a str,
    /// Key or value.
    pub part: Part,
    /// The value of the record's last header with the name [`Part::header`].
    pub header: Option<&'a [u8]>,
    /// The key or the value.
    pub bytes: &'a [u8],
}

/// A key or a value as JSON.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decoded {
    /// One line.
    pub json: String,
    /// The schema that the record names.
    pub id: SchemaId,
}

/// A key or a value as JSON, with what an event pattern needs to know about it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Matchable {
    /// As [`Decoded::json`].
    pub json: String,
    /// The positions in `json`, ascending, of the strings that stand for numbers of Protobuf, such as an int64.
    pub quoted_numbers: Vec<usize>,
}

/// What readers have learnt. Misses are kept by subject, so that binary data in one topic does not affect the readers of others.
#[derive(Default)]
pub(crate) struct Codecs {
    found: Mutex<Cache<Wanted, Codec>>,
    misses: Mutex<Cache<String, Arc<Mutex<Misses>>>>,
}

/// An id, and the subject that chooses its context.
type Wanted = (SchemaId, String);

impl<'a> Encoded<'a> {
    /// A part of a record; `None` if that part is null.
    pub fn of(topic: &'a str, part: Part, record: &RecordView<'a>) -> Option<Self> {
        let bytes = if part == Part::Key { record.key } else { record.value }?;
        let header = record.headers.iter().filter(|header| header.key == part.header().as_bytes()).last();
        Some(Self { topic, part, header: header.and_then(|header| header.value), bytes })
    }

    /// The schema id that the bytes appear to have.
    pub fn id(&self) -> Option<SchemaId> {
        Payload::read(self.header, self.bytes).ok().map(|payload| payload.id)
    }

    /// Decodes the bytes with the result of [`RegistryClient::codec_of`].
    ///
    /// # Errors
    /// The bytes do not fit the schema.
    pub fn matchable(&self, codec: &Codec, style: JsonStyle) -> Outcome<Matchable> {
        let payload = Payload::read(self.header, self.bytes)?;
        let mut json = String::new();
        let mut notes = Vec::new();
        if codec.schema_type() == SchemaType::Protobuf {
            codec.decode_with_notes(&payload, style, &mut json, &mut notes)?;
        } else {
            codec.decode(&payload, style, &mut json)?;
        }
        let quoted = notes.into_iter().filter(|(_, note)| *note == Note::Quoted);
        Ok(Matchable { json, quoted_numbers: quoted.map(|(at, _)| at).collect() })
    }

    fn wanted(&self) -> Outcome<Wanted> {
        Ok((Payload::read(self.header, self.bytes)?.id, self.part.subject(self.topic)))
    }
}

impl RegistryClient {
    /// Decodes a key or a value. Only the first record with a schema waits for the registry.
    ///
    /// # Errors
    /// [`RegistryError::is_about_record`] tells whether the record or the registry is at fault.
    pub async fn decode(&self, encoded: Encoded<'_>, style: JsonStyle) -> Outcome<Decoded> {
        decoded(&self.codec_of(encoded).await?, encoded, style)
    }

    /// The prepared schema that has written a key or a value.
    ///
    /// # Errors
    /// As [`Self::decode`].
    pub async fn codec_of(&self, encoded: Encoded<'_>) -> Outcome<Codec> {
        match self.cached_codec_of(encoded)? {
            Some(codec) => Ok(codec),
            None => self.fetch(encoded.wanted()?).await,
        }
    }

    /// [`Self::codec_of`] without a request; `None` if the registry would have to be asked.
    ///
    /// # Errors
    /// Those of [`Self::decode`] that are about the record.
    pub fn cached_codec_of(&self, encoded: Encoded<'_>) -> Outcome<Option<Codec>> {
        self.codecs.known(&encoded.wanted()?)
    }

    /// [`Self::decode`] without a request; `None` if the registry would have to be asked.
    ///
    /// # Errors
    /// Those of [`Self::decode`] that are about the record.
    pub fn decode_cached(&self, encoded: Encoded<'_>, style: JsonStyle) -> Outcome<Option<Decoded>> {
        self.cached_codec_of(encoded)?.map(|codec| decoded(&codec, encoded, style)).transpose()
    }

    /// [`Self::decode`] for a thread that may block. Other threads must drive `runtime`, which sends the requests.
    ///
    /// # Errors
    /// As [`Self::decode`].
    pub fn decode_blocking(
        &self,
        runtime: &Handle,
        encoded: Encoded<'_>,
        style: JsonStyle,
    ) -> Outcome<Decoded> {
        decoded(&self.codec_of_blocking(runtime, encoded)?, encoded, style)
    }

    /// [`Self::codec_of`] for a thread that may block. Other threads must drive `runtime`, which sends the requests.
    ///
    /// # Errors
    /// As [`Self::decode`].
    pub fn codec_of_blocking(&self, runtime: &Handle, encoded: Encoded<'_>) -> Outcome<Codec> {
        let wanted = encoded.wanted()?;
        if let Some(codec) = self.codecs.known(&wanted)? {
            return Ok(codec);
        }
        let ((sender, fetched), client, _entered) = (mpsc::channel(), self.clone(), runtime.enter());
        let _task = io::spawn(async move { drop(sender.send(client.fetch(wanted).await)) });
        let cancelled = |_| {
            RegistryError::Unanswered(format!(
                "{}: the request was cancelled",
                self.transport.settings.addresses[0]
            ))
        };
        fetched.recv().map_err(cancelled)?
    }

    #[io::boxed]
    async fn fetch(&self, wanted: Wanted) -> Outcome<Codec> {
        let (id, subject) = &wanted;
        let compiled = match self.schema(*id, Some(subject)).await {
            Ok(found) => self.compile(found.subject.as_ref().unwrap_or(subject), found.schema).await,
            Err(error) if error.is_not_found() => Err(RegistryError::UnknownId(*id)),
            // Older registries have no route for GUIDs.
            Err(RegistryError::Refused { status: 404, .. }) if matches!(id, SchemaId::Guid(_)) => {
                Err(RegistryError::UnknownId(*id))
            }
            Err(error) => Err(error),
        };
        self.codecs.note(wanted, compiled)
    }
}

impl Codecs {
    /// `None` if the registry is to be asked.
    fn known(&self, wanted @ (id, subject): &Wanted) -> Outcome<Option<Codec>> {
        if let SchemaId::Number(..0) = id {
            return Err(RegistryError::UnknownId(*id));
        }
        if let Some(codec) = self.found.lock().get(wanted) {
            return Ok(Some(codec));
        }
        let misses = self.misses.lock().get(subject);
        misses.and_then(|misses| misses.lock().refusal(*id, Instant::now())).map_or(Ok(None), Err)
    }

    fn note(&self, (id, subject): Wanted, compiled: Outcome<(Codec, usize)>) -> Outcome<Codec> {
        match &compiled {
            Ok((codec, bytes)) => self.found.lock().insert((id, subject), codec.clone(), *bytes),
            Err(error) if error.is_about_record() => {
                let mut all = self.misses.lock();
                let misses = all.get(&subject).unwrap_or_default();
                misses.lock().note(id, error.clone(), Instant::now());
                all.insert(subject, misses, MISSES_BYTES);
            }
            Err(_) => {}
        }
        compiled.map(|(codec, _)| codec)
    }
}

fn decoded(codec: &Codec, encoded: Encoded<'_>, style: JsonStyle) -> Outcome<Decoded> {
    let payload = Payload::read(encoded.header, encoded.bytes)?;
    let mut json = String::new();
    codec.decode(&payload, style, &mut json)?;
    Ok(Decoded { json, id: payload.id })
}
