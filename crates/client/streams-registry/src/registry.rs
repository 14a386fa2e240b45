//! The handle from which applications get codecs.

use std::fmt;
use std::sync::Arc;

use registry_client::{
    RegistryClient, RegistryError, SchemaChoice, SchemaSource, SchemaText, SchemaType, Settings,
};

use crate::backend::Backend;
use crate::codec::SchemaCodec;
use crate::memory::Memory;
use crate::remote::Remote;

/// The keys for which `Settings::knows` is false, because they have no prefix.
const PLAIN_KEYS: [&str; 3] = ["http.connect.timeout.ms", "http.read.timeout.ms", "normalize.schemas"];

/// A schema registry with Confluent's API. Clones and codecs share its connections, its schemas and one thread.
///
/// The subjects are `TOPIC-key` and `TOPIC-value`, as with Java's serdes. The topic of a store is its changelog.
///
/// The first use of a schema blocks its thread for one request, and for at most 5 seconds. If the registry is down, tasks wait and
/// queries fail until it is back. If it refuses the login or a schema, the instance stops. Neither counts as a bad record.
#[derive(Clone)]
pub struct Registry(Arc<dyn Backend>);

impl Registry {
    /// The registry at these URLs, which commas separate. Nothing connects before the first record.
    ///
    /// # Errors
    /// If a URL is invalid.
    pub fn new(urls: &str) -> Result<Self, RegistryError> {
        Self::with_settings(&[(Settings::URL, urls)])
    }

    /// A registry with the keys of Confluent's clients: `schema.registry.url`, `schema.registry.ssl.*`, `basic.auth.*`,
    /// `bearer.auth.*`, `http.connect.timeout.ms`, `http.read.timeout.ms` and `normalize.schemas`.
    ///
    /// # Errors
    /// If there is another key, a value cannot be used, or the operating system refuses a thread.
    pub fn with_settings(settings: &[(&str, &str)]) -> Result<Self, RegistryError> {
        if let Some((key, _)) =
            settings.iter().find(|(key, _)| !Settings::knows(key) && !PLAIN_KEYS.contains(key))
        {
            return Err(RegistryError::Setting(format!(
                "{key}: the key would have no effect; `Registry::codec` chooses schemas and subjects"
            )));
        }
        let mut settings = Settings::read(settings)?;
        // Tasks repeat their calls, and show the reason meanwhile.
        settings.retries = 0;
        let remote = Remote::start(RegistryClient::with_settings(settings)?);
        let remote = remote
            .map_err(|error| RegistryError::Setting(format!("{}: no thread: {error}", Settings::URL)))?;
        Ok(Self(Arc::new(remote)))
    }

    /// A registry for the `TestDriver`, without a network or a thread: Java's `mock://`. It has no subjects and checks no
    /// compatibility. Its codecs can write only with a schema that is given as a text without references.
    pub fn in_memory() -> Self {
        Self(Arc::new(Memory::default()))
    }

    /// A codec that registers this Avro schema, and writes with it.
    pub fn avro(&self, schema: &str) -> SchemaCodec {
        self.registering(SchemaType::Avro, schema)
    }

    /// A codec that registers this `.proto` text, and writes its first message.
    pub fn protobuf(&self, schema: &str) -> SchemaCodec {
        self.registering(SchemaType::Protobuf, schema)
    }

    /// A codec that registers this JSON Schema, and validates what it writes.
    pub fn json_schema(&self, schema: &str) -> SchemaCodec {
        self.registering(SchemaType::Json, schema)
    }

    /// A codec that registers nothing, and writes with the latest version of the subject: Java's `use.latest.version`. A store or
    /// a repartition topic that inherits it needs a subject that exists, too.
    pub fn latest(&self) -> SchemaCodec {
        self.codec(SchemaChoice::default())
    }

    /// A codec with any choice of the schema, its references, the subject and the Protobuf message.
    pub fn codec(&self, choice: impl Into<SchemaChoice>) -> SchemaCodec {
        SchemaCodec::new(self.0.clone(), choice.into())
    }

    fn registering(&self, language: SchemaType, schema: &str) -> SchemaCodec {
        self.codec(SchemaSource::Register(SchemaText::new(language, schema)))
    }
}

impl fmt::Debug for Registry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Registry").finish_non_exhaustive()
    }
}
