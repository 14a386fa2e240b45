//! TLS of connections that we open.

use std::fmt;
use std::io as std_io;
use std::sync::Arc;

use io::Clock;
use rustls::ClientConfig;
use rustls::pki_types::{IpAddr, Ipv4Addr, ServerName};
use tokio_rustls::TlsConnector;

use super::key_manager::KeyManager;
use super::material::{self, Material, WallClock};
use super::renewal::Renewable;
use super::trust::ServerVerifier;
use super::{BulkReader, Certificates, EndpointIdentification, TlsError, TlsHandshakeError, TlsSettings};
use crate::client::Stream;

/// TLS of connections that we open. Clones share its certificates.
#[derive(Clone)]
pub struct ClientTls {
    shared: Arc<Renewable<ClientConfig>>,
}

impl ClientTls {
    /// Reads the stores that the settings name; if omitted, the authorities of the operating system are trusted. Files are read
    /// on the calling thread.
    ///
    /// # Errors
    /// Names the setting that cannot be used.
    pub fn new(settings: TlsSettings, clock: Clock) -> Result<Self, TlsError> {
        Ok(Self { shared: Arc::new(Renewable::new(settings, clock, load)?) })
    }

    /// Its certificates, which can be renewed for later connections.
    pub fn certificates(&self) -> Arc<dyn Certificates> {
        self.shared.clone()
    }

    /// Speaks TLS over a stream that is connected to `address`, host:port.
    ///
    /// # Errors
    /// Those of the stream; a failed handshake holds a [`TlsHandshakeError`].
    pub async fn connect<S>(&self, address: &str, stream: S) -> std_io::Result<impl Stream + use<S>>
    where
        S: Stream,
    {
        let current = self.shared.current();
        let host = host(address);
        let name = match ServerName::try_from(host.to_owned()) {
            Ok(name) => name,
            // Nothing is compared with it; an address is not sent to the server.
            Err(_) if current.settings.endpoint_identification != EndpointIdentification::Https => {
                ServerName::IpAddress(IpAddr::V4(Ipv4Addr::from([0; 4])))
            }
            Err(_) => {
                let error = TlsHandshakeError::WrongName { expected: host.to_owned(), found: Vec::new() };
                return Err(error.into_io());
            }
        };
        let connected =
            TlsConnector::from(current.config.clone()).connect(name, BulkReader::new(stream)).await;
        connected.map_err(|error| match error.kind() {
            std_io::ErrorKind::UnexpectedEof | std_io::ErrorKind::ConnectionReset => {
                TlsHandshakeError::NotTls { detail: "the peer closed the connection" }.into_io()
            }
            _ => TlsHandshakeError::of(&error).map_or(error, TlsHandshakeError::into_io),
        })
    }
}

/// The host in `host:port`, without the brackets of IPv6.
fn host(address: &str) -> &str {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host)
}

fn load(settings: &TlsSettings, clock: &Clock) -> Result<(Option<Arc<KeyManager>>, ClientConfig), TlsError> {
    let endpoint_identification = settings.endpoint_identification;
    let material = Material::load(settings, endpoint_identification != EndpointIdentification::Unverified)?;
    let verifier = Arc::new(ServerVerifier { trust: material.trust, endpoint_identification });
    let time = Arc::new(WallClock(clock.clone()));
    let config = ClientConfig::builder_with_details(material.provider, time)
        .with_protocol_versions(&material::versions(settings, settings.client_version_max)?)
        .map_err(|_| material::no_common_suite(settings))?
        .dangerous()
        .with_custom_certificate_verifier(verifier);
    let config = match &material.keys {
        Some(keys) => config.with_client_cert_resolver(keys.clone()),
        None => config.with_no_client_auth(),
    };
    Ok((material.keys, config))
}

impl fmt::Debug for ClientTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientTls").field("settings", &self.shared.current().settings).finish_non_exhaustive()
    }
}
