//! The way of one record through a pipe: the registry's decoders, the steps, and the registry's encoders.

use std::collections::BTreeMap;
use std::sync::Arc;

use bus::RegistryFinder;
use bytes::Bytes;
use connect_model::transforms::pipe::{Headers, Input, Output, Pipe, Stop, Written};
use connect_model::{Data, DataError};
use connector::{Fault, Origin};
use registry_client::Part;
use registry_converters::ConversionError;

use super::schemas::{Framed, Schemas};
use super::{InputTopic, PipeSettings, json_schema};

const PARTS: [Part; 2] = [Part::Key, Part::Value];

pub(crate) struct Passage {
    pub(crate) steps: Pipe,
    schemas: Schemas,
}

/// A record for the output topic.
pub(crate) struct Copied {
    pub(crate) timestamp_ms: Option<i64>,
    pub(crate) key: Option<Bytes>,
    pub(crate) value: Option<Bytes>,
    /// `None` for those of the input.
    pub(crate) headers: Option<Headers>,
    pub(crate) has_same_key: bool,
    /// See [`Output::needs_tombstone`].
    pub(crate) needs_tombstone: bool,
}

/// Why a record does not pass.
pub(crate) enum Halt {
    /// The record is bad, and may be skipped.
    Bad(DataError),
    /// A hidden field could reach the output, unless a survey of more records shows otherwise.
    Unsafe(Fault),
    /// The registry or the settings are at fault.
    Held(Fault),
}

/// A key and a value for people.
pub(crate) type Texts = [Option<String>; 2];

impl Passage {
    pub(crate) fn new(
        settings: &PipeSettings,
        input: &InputTopic,
        finder: Arc<RegistryFinder>,
    ) -> Result<Self, Fault> {
        let mut steps = settings.steps()?;
        steps.deletes_rejected |= settings.follows_compaction && input.is_compacted;
        Ok(Self { schemas: Schemas::new(settings, finder, &steps), steps })
    }

    /// Registers the schemas of the result. `value` is that of the record, or `None` for its tombstone.
    pub(crate) async fn copy(
        &mut self,
        origin: &Origin,
        value: Option<&Bytes>,
    ) -> Result<Option<Copied>, Halt> {
        let input = input(origin, value);
        let (frames, decoded) = self.decode(input).await?;
        let json = self.original_json(frames[1].as_ref(), value, decoded[1].as_ref());
        let Some(output) = self.steps.apply(input, decoded)? else { return Ok(None) };
        let Output { timestamp_ms, key, value, mut headers, needs_tombstone } = output;
        let has_same_key = key == Written::Same;
        let mut encoded = [None, None];
        for (at, (written, original)) in [(key, input.key), (value, input.value)].into_iter().enumerate() {
            let (part, frame) = (PARTS[at], frames[at].as_ref());
            // A new key or value starts with the id of its own schema.
            if written != Written::Same && frame.is_some_and(|it| it.is_in_header) {
                headers
                    .get_or_insert_with(|| origin.headers.clone())
                    .retain(|(name, _)| name != part.header());
            }
            encoded[at] = match (written, frame.zip(original)) {
                (Written::Same, None) => original.cloned(),
                (Written::Same, Some((frame, bytes))) => Some(self.schemas.keep(frame, bytes).await?),
                (Written::Bytes(bytes), _) => bytes,
                (Written::Registered(data), _) => {
                    let frame = frame.or(frames[1 - at].as_ref()).expect("a part of the record has a schema");
                    self.schemas
                        .encode(part, frame, data, json.as_ref().filter(|_| part == Part::Value))
                        .await?
                }
            };
        }
        let [key, value] = encoded;
        Ok(Some(Copied { timestamp_ms, key, value, headers, has_same_key, needs_tombstone }))
    }

    /// Partitions are read side by side, so a newer schema can come first. This registers the new schemas of a batch in the order of
    /// their ids, so that the latest version of the output belongs to that of the input.
    pub(crate) async fn register_in_order(&mut self, batch: &[Origin]) {
        let mut new = BTreeMap::<_, Vec<_>>::new();
        for origin in batch {
            if let Some(id) = origin.value.as_deref().and_then(|value| self.schemas.new_id(value)) {
                new.entry(id).or_default().push(origin);
            }
        }
        self.schemas.offered.extend(new.keys());
        for origins in new.values().filter(|_| new.len() > 1) {
            // The task meets any error again.
            for origin in origins {
                if !matches!(self.copy(origin, origin.value.as_ref()).await, Ok(None)) {
                    break;
                }
            }
        }
    }

    /// Shows the steps which fields these records have. Returns whether a value could be decoded.
    pub(crate) async fn survey(&mut self, origins: &[Origin]) -> Result<bool, Fault> {
        let mut has_decoded = false;
        for origin in origins {
            let input = input(origin, origin.value.as_ref());
            match self.decode(input).await {
                Ok((_, decoded)) => {
                    has_decoded |= input.value.is_some();
                    self.steps.survey(input, decoded);
                }
                Err(Halt::Bad(_)) => {}
                Err(Halt::Held(fault) | Halt::Unsafe(fault)) => return Err(fault),
            }
            tokio::task::coop::consume_budget().await;
        }
        Ok(has_decoded)
    }

    /// A record as it is.
    pub(crate) async fn show_input(&mut self, origin: &Origin) -> Texts {
        let mut texts = [None, None];
        for (at, bytes) in [&origin.key, &origin.value].into_iter().enumerate() {
            let frame = self.schemas.frame(PARTS[at], bytes.as_ref(), &origin.headers).await.ok().flatten();
            let (bytes, data) = match frame.zip(bytes.as_ref()) {
                Some((frame, bytes)) if let Some(json) = frame.json(bytes) => {
                    (Some(bytes.slice_ref(json)), None)
                }
                Some((mut frame, bytes)) => {
                    (Some(bytes.clone()), self.schemas.decode(&mut frame, bytes, &origin.headers).await.ok())
                }
                None => (bytes.clone(), None),
            };
            texts[at] = self.steps.text_of(bytes.as_ref(), data.as_ref());
        }
        texts
    }

    /// What a record would become. This registers nothing.
    pub(crate) async fn show_outputs(&mut self, origin: &Origin) -> Result<Vec<Texts>, Halt> {
        let (same, mut shown) = (self.show_input(origin).await, Vec::new());
        for value in [origin.value.as_ref(), None] {
            let input = input(origin, value);
            let ([_, frame], decoded) = self.decode(input).await?;
            let json = self.original_json(frame.as_ref(), value, decoded[1].as_ref());
            let Some(mut output) = self.steps.apply(input, decoded)? else { break };
            if let (Some(frame), Written::Registered(data)) = (&frame, &mut output.value) {
                self.schemas.check(frame, data).await?;
                if let Some((json, input)) = json {
                    *data = json_schema::as_written(data, &input, json).map_err(Halt::Bad)?;
                }
            }
            let mut text = |written: &Written, same: Option<&String>| match written {
                Written::Same => same.cloned(),
                Written::Bytes(bytes) => self.steps.text_of(bytes.as_ref(), None),
                Written::Registered(data) => self.steps.text_of(None, Some(data)),
            };
            shown.push([
                text(&output.key, same[0].as_ref()),
                text(&output.value, value.and(same[1].as_ref())),
            ]);
            if !output.needs_tombstone {
                break;
            }
        }
        Ok(shown)
    }

    /// The JSON of a value with a JSON Schema, and what it was decoded to, unless transforms can change all of it.
    fn original_json<'a>(
        &self,
        frame: Option<&Framed>,
        value: Option<&'a Bytes>,
        decoded: Option<&Data>,
    ) -> Option<(&'a [u8], Data)> {
        Some((frame?.json(value?).filter(|_| self.schemas.edits_json())?, decoded?.clone()))
    }

    async fn decode(&mut self, input: Input<'_>) -> Result<([Option<Framed>; 2], [Option<Data>; 2]), Halt> {
        let (mut frames, mut decoded) = ([None, None], [None, None]);
        for (at, bytes) in [input.key, input.value].into_iter().enumerate() {
            let Some(bytes) = bytes.filter(|it| it.first() == Some(&0) || !input.headers.is_empty()) else {
                continue;
            };
            frames[at] = self.schemas.frame(PARTS[at], Some(bytes), input.headers).await?;
            if let Some(frame) = frames[at].as_mut().filter(|_| self.steps.reads_records()) {
                decoded[at] = Some(self.schemas.decode(frame, bytes, input.headers).await?);
            }
        }
        Ok((frames, decoded))
    }
}

fn input<'a>(origin: &'a Origin, value: Option<&'a Bytes>) -> Input<'a> {
    Input {
        partition: origin.partition.partition.0,
        offset: origin.offset.0,
        timestamp_ms: origin.timestamp_ms,
        key: origin.key.as_ref(),
        value,
        headers: &origin.headers,
    }
}

impl From<Stop> for Halt {
    fn from(stop: Stop) -> Self {
        match stop {
            Stop::Bad(error) => Self::Bad(error),
            Stop::Unsafe { cause, remedy } => Self::Unsafe(Fault::lasting(cause, remedy)),
        }
    }
}

impl From<ConversionError> for Halt {
    fn from(error: ConversionError) -> Self {
        match error {
            ConversionError::Record(error) => Self::Bad(error),
            ConversionError::Unavailable(cause, pause) => Self::Held(Fault::temporary(cause).after(pause)),
            ConversionError::Incompatible { cause, remedy } => Self::Held(Fault::lasting(cause, remedy)),
            ConversionError::Refused(cause) => Self::Held(Fault::lasting(
                cause,
                "correct schema.registry.url or the permissions, then restart",
            )),
        }
    }
}
