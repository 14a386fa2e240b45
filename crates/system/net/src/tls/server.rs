//! TLS of a listener.

use std::fmt;
use std::sync::Arc;

use io::Clock;
use rustls::ServerConfig;
use rustls::server::WebPkiClientVerifier;
use security::Identity;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsAcceptor;

use super::key_manager::KeyManager;
use super::material::{self, Material, WallClock};
use super::renewal::Renewable;
use super::store_settings::StorePurpose;
use super::trust::ClientVerifier;
use super::{BulkReader, Certificates, ClientAuth, TlsError, TlsSettings, TlsVersion};

/// Makes the identity of a client from the distinguished name (DER) in its certificate; the error says why there is none, and
/// closes the connection.
pub type PrincipalMapper = Arc<dyn Fn(&[u8]) -> Result<Identity, String> + Send + Sync>;

/// TLS of a listener. Clones share its certificates.
#[derive(Clone)]
pub struct ServerTls {
    shared: Arc<Renewable<ServerConfig>>,
    principal_mapper: Option<PrincipalMapper>,
}

impl ServerTls {
    /// Reads the stores that the settings name. Files are read on the calling thread.
    ///
    /// # Errors
    /// Names the setting that cannot be used.
    pub fn new(settings: TlsSettings, clock: Clock) -> Result<Self, TlsError> {
        Ok(Self { shared: Arc::new(Renewable::new(settings, clock, load)?), principal_mapper: None })
    }

    /// The certificates of clients give their principals: for listeners with the protocol SSL. Where SASL says who a client is,
    /// its certificate does not.
    #[must_use]
    pub fn with_principals(self, mapper: PrincipalMapper) -> Self {
        Self { principal_mapper: Some(mapper), ..self }
    }

    /// Its certificates, which can be renewed for later connections.
    pub fn certificates(&self) -> Arc<dyn Certificates> {
        self.shared.clone()
    }

    /// Uses other settings for the connections that come now, as if it had been made with them. Only for the time before the first
    /// connection: [`Certificates::renew`] says what may not change later.
    ///
    /// # Errors
    /// As [`ServerTls::new`]; then everything stays as it is.
    pub fn begin_anew(&self, settings: TlsSettings) -> Result<(), TlsError> {
        self.shared.begin_anew(settings)
    }

    /// When the listener's certificate expires, in milliseconds since the Unix epoch.
    pub fn certificate_expires_at_ms(&self) -> Option<i64> {
        let current = self.shared.current();
        Some(current.keys.as_ref()?.identity()?.not_after.saturating_mul(1000))
    }

    /// Speaks TLS over an accepted stream, for protocols other than Kafka's. The caller limits the time of the handshake.
    ///
    /// # Errors
    /// If the stream or the handshake fails.
    pub async fn accept<S>(
        &self,
        stream: S,
    ) -> std::io::Result<impl AsyncRead + AsyncWrite + Send + Unpin + use<S>>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin,
    {
        TlsAcceptor::from(self.config()).accept(BulkReader::new(stream)).await
    }

    pub(crate) fn config(&self) -> Arc<ServerConfig> {
        self.shared.current().config.clone()
    }

    pub(crate) fn principal_mapper(&self) -> Option<&PrincipalMapper> {
        self.principal_mapper.as_ref()
    }
}

fn load(settings: &TlsSettings, clock: &Clock) -> Result<(Option<Arc<KeyManager>>, ServerConfig), TlsError> {
    let asks_clients = settings.client_auth != ClientAuth::None;
    let material = Material::load(settings, asks_clients)?;
    let Some(keys) = material.keys else {
        let keys = StorePurpose::KeyStore.keys();
        let repair = "set it to the key store with the certificate of this node";
        return Err(TlsError::new(keys.location, "", "a listener with TLS needs a certificate", repair));
    };
    let verifier = if asks_clients {
        Arc::new(ClientVerifier::new(material.trust, settings.client_auth))
    } else {
        WebPkiClientVerifier::no_client_auth()
    };
    let time = Arc::new(WallClock(clock.clone()));
    let mut config = ServerConfig::builder_with_details(material.provider, time)
        .with_protocol_versions(&material::versions(settings, TlsVersion::V1_3)?)
        .map_err(|_| material::no_common_suite(settings))?
        .with_client_cert_verifier(verifier)
        .with_cert_resolver(keys.clone());
    // One is enough for a client that connects again, and each costs a write.
    config.send_tls13_tickets = 1;
    Ok((Some(keys), config))
}

impl fmt::Debug for ServerTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ServerTls").field("settings", &self.shared.current().settings).finish_non_exhaustive()
    }
}
