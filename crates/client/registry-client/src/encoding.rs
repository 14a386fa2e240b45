//! From JSON to a key or a value: the choice of a schema, and its encoder.

use schemas::avro::JsonStyle;
use schemas::payload::SchemaId;
use schemas::{Codec, DataError, InputRules, SchemaType, Source};
use tokio::time::Instant;

use crate::RegistryClient;
use crate::cache::Cache;
use crate::calls::Deleted;
use crate::entities::{Registered, SchemaText, Version, lacks};
use crate::error::{Outcome, RegistryError};
use crate::naming::{Part, SubjectStrategy};

/// Encoders with the time of their choice, by a description of that choice.
pub(crate) type Encoders = Cache<String, (Instant, Encoder)>;

/// The schema with which a writer encodes. The default is the latest version of `TOPIC-key` or `TOPIC-value`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SchemaChoice {
    /// Which schema.
    pub source: SchemaSource,
    /// The subject; without one, `strategy` names it.
    pub subject: Option<String>,
    /// Takes the name of the record from the text in `source`, or else from `message`.
    pub strategy: SubjectStrategy,
    /// The name of the Protobuf message; without one, the first message of the file.
    pub message: Option<String>,
}

/// Where the schema of a writer comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaSource {
    /// A version of the subject.
    Version(Version),
    /// The schema with this id, which need not belong to the subject.
    Id(i32),
    /// This schema, which the subject must have.
    LookUp(SchemaText),
    /// This schema, which is registered if the subject lacks it.
    Register(SchemaText),
}

/// Encodes with one schema, and without requests. It is also a `Serializer` of `milena-client` for the types of serde.
#[derive(Clone, Debug)]
pub struct Encoder {
    /// The id in front of the data.
    pub id: i32,
    /// The subject; for a choice by id, only if the registry names one.
    pub subject: Option<String>,
    /// The version in that subject.
    pub version: Option<i32>,
    /// The language of the schema.
    pub schema_type: SchemaType,
    codec: Codec,
}

impl Default for SchemaSource {
    fn default() -> Self {
        Self::Version(Version::Latest)
    }
}

impl From<SchemaSource> for SchemaChoice {
    fn from(source: SchemaSource) -> Self {
        Self { source, ..Self::default() }
    }
}

impl Encoder {
    /// The key or value for a JSON text: the byte 0, the id, and the data.
    ///
    /// # Errors
    /// If the text is not JSON, or does not fit the schema. The error names the field.
    pub fn encode(&self, json: &str, style: JsonStyle) -> Result<Vec<u8>, DataError> {
        let mut bytes = Vec::with_capacity(json.len() + 8);
        self.append(json, style, &mut bytes).map(|()| bytes)
    }

    /// [`Self::encode`] to the end of a buffer.
    ///
    /// # Errors
    /// As [`Self::encode`]. The buffer then ends with the id.
    pub fn append(&self, json: &str, style: JsonStyle, out: &mut Vec<u8>) -> Result<(), DataError> {
        self.codec.write_id(SchemaId::Number(self.id), out);
        self.codec.encode(json, style, out)
    }

    /// [`Self::append`] for a program's own value.
    #[doc(hidden)]
    pub fn append_from(
        &self,
        source: &impl Source,
        style: JsonStyle,
        out: &mut Vec<u8>,
    ) -> Result<(), DataError> {
        self.codec.write_id(SchemaId::Number(self.id), out);
        self.codec.encode_from(source, style, out)
    }

    /// An encoder that treats its input by these rules.
    #[must_use]
    pub fn with_rules(self, rules: InputRules) -> Self {
        Self { codec: self.codec.with_rules(rules), ..self }
    }

    /// The prepared schema.
    #[doc(hidden)]
    pub fn codec(&self) -> &Codec {
        &self.codec
    }

    /// For a registry in memory. Fails if the schema lacks the chosen message.
    #[doc(hidden)]
    pub fn with_id(id: i32, codec: Codec, choice: &SchemaChoice) -> Outcome<Self> {
        let codec = with_message(codec, choice)?;
        Ok(Self { id, subject: None, version: None, schema_type: codec.schema_type(), codec })
    }
}

impl RegistryClient {
    /// The encoder for the keys or the values of a topic. An equal choice needs no request within [`crate::Settings::choice_lifetime`].
    ///
    /// # Errors
    /// If the registry lacks or refuses the schema. [`RegistryError::Schema`] if the schema is invalid, lacks the message, or has rules for writers.
    #[io::boxed]
    pub async fn encoder(&self, topic: &str, part: Part, choice: &SchemaChoice) -> Outcome<Encoder> {
        let key = format!("{:?}", (topic, part, choice));
        let known = self.encoders.lock().get(&key);
        if let Some((_, encoder)) =
            known.filter(|(since, _)| since.elapsed() < self.transport.settings.choice_lifetime)
        {
            return Ok(encoder);
        }
        let Registered { subject, version, id, schema, write_rules } =
            self.chosen(topic, part, choice).await?;
        if let Some(rule) = write_rules.first() {
            // Without its rule, a field that must be encrypted would be written in clear text.
            return Err(RegistryError::Schema(format!(
                "writers must carry out its rule {rule:?}, which Milena cannot do"
            )));
        }
        let (id, schema_type) = (id.ok_or_else(|| lacks("id"))?, schema.schema_type.clone());
        let (codec, bytes) = self
            .compile(subject.as_deref().or(choice.subject.as_deref()).unwrap_or_default(), schema)
            .await?;
        let encoder = Encoder { id, subject, version, schema_type, codec: with_message(codec, choice)? };
        let bytes = bytes + key.len();
        self.encoders.lock().insert(key, (Instant::now(), encoder.clone()), bytes);
        Ok(encoder)
    }

    async fn chosen(&self, topic: &str, part: Part, choice: &SchemaChoice) -> Outcome<Registered> {
        let mut record_name = choice.message.clone();
        if let SchemaSource::LookUp(schema) | SchemaSource::Register(schema) = &choice.source {
            // This also keeps a schema out of the registry if the writer cannot use it.
            let (codec, _) =
                self.compile(choice.subject.as_deref().unwrap_or_default(), schema.clone()).await?;
            record_name = with_message(codec, choice)?.record_name();
        }
        let subject =
            choice.subject.clone().or_else(|| choice.strategy.subject(topic, part, record_name.as_deref()));
        match (&choice.source, subject.as_deref()) {
            (SchemaSource::Id(id), subject) => self.schema(SchemaId::Number(*id), subject).await,
            (_, None) => {
                Err(RegistryError::Schema("the subject strategy needs the name of a record".to_owned()))
            }
            (SchemaSource::Version(version), Some(subject)) => {
                self.version(subject, *version, Deleted::Hidden).await
            }
            (SchemaSource::LookUp(schema), Some(subject)) => self.look_up(subject, schema).await,
            (SchemaSource::Register(schema), Some(subject)) => self.register_version(subject, schema).await,
        }
    }

    /// [`Self::register`], which also finds the version and the stored schema, with the rules that it has inherited.
    ///
    /// # Errors
    /// If the registry refuses the schema, or fails.
    #[io::boxed]
    pub async fn register_version(&self, subject: &str, schema: &SchemaText) -> Outcome<Registered> {
        let id = self.register(subject, schema).await?;
        match self.look_up(subject, schema).await {
            Ok(found) if found.id == Some(id) => Ok(found),
            Err(error) if !error.is_not_found() => Err(error),
            // The node may not have read the new version yet, or the version has inherited metadata.
            _ => {
                let found = self.schema(SchemaId::Number(id), Some(subject)).await?;
                let places = self.places(id, subject, Deleted::Hidden).await?;
                let version =
                    places.into_iter().filter(|(name, _)| name == subject).map(|(_, version)| version).max();
                Ok(Registered { subject: Some(subject.to_owned()), version, ..found })
            }
        }
    }
}

fn with_message(codec: Codec, choice: &SchemaChoice) -> Outcome<Codec> {
    match choice.message.as_deref() {
        Some(name) if codec.record_name().as_deref() != Some(name) => {
            codec.with_message(name).ok_or_else(|| RegistryError::Schema(format!("it has no message {name}")))
        }
        _ => Ok(codec),
    }
}
