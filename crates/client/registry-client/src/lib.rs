//! A client of any schema registry with Confluent's API, and serializers for `milena-client`. docs/schema-commands.md has an example.
//!
//! | task | begin with |
//! |---|---|
//! | connect | [`RegistryClient::new`], or [`Settings::read`] for the keys of Confluent's clients |
//! | write JSON or serde's types | [`RegistryClient::encoder`] |
//! | read JSON, or serde's types | [`RegistryClient::decode`], [`RegistryClient::deserializer`] |
//! | administer subjects | [`RegistryClient::register`] and the methods beside it |
//!
//! *Invariant:* requests go only to the addresses in the settings, whatever a schema or an answer says.
//! *Invariant:* records without a schema cause a bounded number of requests in a given time.
//! *Boundary:* the rules of a data contract, such as the encryption of fields, are not carried out. No record is written with such a schema.

mod cache;
mod calls;
mod contents;
mod contexts;
mod decoding;
mod encoding;
mod entities;
mod error;
mod login;
mod naming;
mod references;
mod serializers;
mod settings;
mod transport;
mod typed;
mod verdict;

use std::fmt;
use std::sync::Arc;

pub use calls::{Deleted, Deletion, Setting};
pub use decoding::{Decoded, Encoded, Matchable};
pub use encoding::{Encoder, SchemaChoice, SchemaSource};
pub use entities::{Reference, Registered, SchemaText, SubjectOptions, Version};
pub use error::RegistryError;
pub use login::Login;
pub use naming::{Part, SubjectStrategy, id_text, in_context_of};
pub use references::ReferencedTexts;
pub use schemas::avro::JsonStyle;
pub use schemas::payload::SchemaId;
pub use schemas::{DataError, InputRules, SchemaType};
pub use serializers::PollDeserializer;
pub use settings::Settings;
pub use typed::{Typed, json_of};
use types::Mutex;
pub use verdict::{Problem, Verdict};
pub use web::access::Credentials;

/// A client of one registry. Clones share their connections and caches.
#[derive(Clone)]
pub struct RegistryClient {
    transport: Arc<transport::Transport>,
    login: Option<Login>,
    codecs: Arc<decoding::Codecs>,
    encoders: Arc<Mutex<encoding::Encoders>>,
}

impl RegistryClient {
    /// A client with default settings. Commas separate the URLs of the registry's nodes. Nothing connects before the first call.
    ///
    /// # Errors
    /// If a URL is invalid.
    pub fn new(urls: &str) -> Result<Self, RegistryError> {
        Self::with_settings(Settings::read(&[(Settings::URL, urls)])?)
    }

    /// A client with these settings. Certificates are read on the calling thread.
    ///
    /// # Errors
    /// If the certificates or the proxy cannot be used.
    pub fn with_settings(mut settings: Settings) -> Result<Self, RegistryError> {
        let login = settings.login.take();
        Ok(Self::assemble(Arc::new(transport::Transport::new(settings)?), login))
    }

    /// A client for another user, over the same connections. Its caches are separate, because users may see different schemas.
    pub fn with_credentials(&self, credentials: Credentials) -> Self {
        Self::assemble(self.transport.clone(), Some(credentials.into()))
    }

    /// The settings of this client, with its login.
    pub fn settings(&self) -> Settings {
        Settings { login: self.login.clone(), ..self.transport.settings.clone() }
    }

    fn assemble(transport: Arc<transport::Transport>, login: Option<Login>) -> Self {
        Self { transport, login, codecs: Arc::default(), encoders: Arc::default() }
    }
}

impl fmt::Debug for RegistryClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("RegistryClient").field(&self.transport.settings.addresses).finish()
    }
}

#[cfg(test)]
extern crate self as registry_client;
#[cfg(test)]
mod tests;
