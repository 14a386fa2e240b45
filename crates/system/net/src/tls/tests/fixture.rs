//! Authorities, certificates, listeners and clients.

use std::sync::Arc;

use ::io::Clock;
use bytes::Bytes;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, PublicKeyData, date_time_ymd,
};
use rustls::pki_types::CertificateDer;

use crate::client::{Connection, ConnectionError, ConnectionSettings, Connector};
use crate::server::{Listener, ListenerSettings, Server, ServerSettings};
use crate::tls::{ClientTls, ServerTls, TlsError, TlsSettings};
use crate::{Answer, Request, Response, Service};

/// 2026-06-01: within the dates of certificates unless a test says otherwise.
pub(crate) const NOW_MS: i64 = 1_780_272_000_000;

/// Signs certificates.
pub(crate) struct Authority {
    issuer: Issuer<'static, KeyPair>,
    /// Its own certificate.
    pub(crate) pem: String,
    /// The certificates between it and a root.
    pub(crate) above: String,
}

/// A private key and its certificates, as PEM.
#[derive(Clone)]
pub(crate) struct Identity {
    pub(crate) key: String,
    pub(crate) certificates: String,
}

fn params(common_name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, common_name);
    params.not_before = date_time_ymd(2026, 1, 1);
    params.not_after = date_time_ymd(2027, 1, 1);
    params
}

impl Authority {
    pub(crate) fn new(common_name: &str) -> Self {
        Self::make(common_name, None)
    }

    /// An authority that this one has signed; its certificates bring this one's along.
    pub(crate) fn below(&self, common_name: &str) -> Self {
        Self::make(common_name, Some(self))
    }

    fn make(common_name: &str, above: Option<&Self>) -> Self {
        let mut params = params(common_name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().expect("a key can be made");
        let certificate = match above {
            Some(above) => params.signed_by(&key, &above.issuer),
            None => params.self_signed(&key),
        };
        let pem = certificate.expect("it can be signed").pem();
        let above = above.map(|above| format!("{}{}", above.pem, above.above)).unwrap_or_default();
        Self { issuer: Issuer::new(params, key), pem, above }
    }

    /// A certificate for these hosts.
    pub(crate) fn issue(&self, common_name: &str, hosts: &[&str]) -> Identity {
        self.issue_changed(common_name, hosts, |_| {})
    }

    /// A certificate for a key of somebody else.
    pub(crate) fn certify(
        &self,
        common_name: &str,
        hosts: &[&str],
        key: &impl PublicKeyData,
    ) -> CertificateDer<'static> {
        let mut params = params(common_name);
        let hosts: Vec<String> = hosts.iter().map(|host| (*host).to_owned()).collect();
        params.subject_alt_names = CertificateParams::new(hosts).expect("these are names").subject_alt_names;
        params.signed_by(key, &self.issuer).expect("it can be signed").der().clone()
    }

    /// As [`Self::issue`], with other contents.
    pub(crate) fn issue_changed(
        &self,
        common_name: &str,
        hosts: &[&str],
        change: impl FnOnce(&mut CertificateParams),
    ) -> Identity {
        let mut params = params(common_name);
        let hosts: Vec<String> = hosts.iter().map(|host| (*host).to_owned()).collect();
        params.subject_alt_names = CertificateParams::new(hosts).expect("these are names").subject_alt_names;
        change(&mut params);
        let key = KeyPair::generate().expect("a key can be made");
        let certificate = params.signed_by(&key, &self.issuer).expect("it can be signed");
        let above = if self.above.is_empty() { String::new() } else { format!("{}{}", self.pem, self.above) };
        Identity { key: key.serialize_pem(), certificates: format!("{}{above}", certificate.pem()) }
    }
}

impl Identity {
    /// A certificate signed with the key of this one, which is no authority.
    pub(crate) fn forge(&self, common_name: &str, hosts: &[&str]) -> Self {
        let key = KeyPair::from_pem(&self.key).expect("it was written a moment ago");
        let pem = self.certificates.clone();
        let authority = Authority { issuer: Issuer::new(params("leaf"), key), pem, above: String::new() };
        let forged = authority.issue(common_name, hosts);
        Self { certificates: format!("{}{}", forged.certificates, self.certificates), ..forged }
    }
}

/// A certificate that its owner has signed; it is no authority.
pub(crate) fn self_signed(common_name: &str, hosts: &[&str]) -> Identity {
    let mut params = params(common_name);
    let hosts: Vec<String> = hosts.iter().map(|host| (*host).to_owned()).collect();
    params.subject_alt_names = CertificateParams::new(hosts).expect("these are names").subject_alt_names;
    params.is_ca = IsCa::ExplicitNoCa;
    let key = KeyPair::generate().expect("a key can be made");
    let certificates = params.self_signed(&key).expect("it can be signed").pem();
    Identity { key: key.serialize_pem(), certificates }
}

/// Settings with our certificate and those that we trust, and more of Kafka's keys.
pub(crate) fn settings(own: Option<&Identity>, trusted: Option<&str>, more: &[(&str, &str)]) -> TlsSettings {
    read_settings(own, trusted, more).expect("the settings are right")
}

pub(crate) fn read_settings(
    own: Option<&Identity>,
    trusted: Option<&str>,
    more: &[(&str, &str)],
) -> Result<TlsSettings, TlsError> {
    let mut all: Vec<(&str, &str)> = Vec::new();
    if let Some(own) = own {
        all.push(("ssl.keystore.type", "PEM"));
        all.push(("ssl.keystore.key", &own.key));
        all.push(("ssl.keystore.certificate.chain", &own.certificates));
    }
    if let Some(trusted) = trusted {
        all.push(("ssl.truststore.type", "PEM"));
        all.push(("ssl.truststore.certificates", trusted));
    }
    all.extend(more);
    TlsSettings::read(|key| {
        all.iter().rev().find(|(known, _)| *known == key).map(|(_, value)| (*value).to_owned())
    })
}

pub(crate) fn server_tls(settings: TlsSettings) -> ServerTls {
    ServerTls::new(settings, Clock::simulated(NOW_MS)).expect("a listener can be made of it")
}

pub(crate) fn client_tls(settings: TlsSettings) -> ClientTls {
    ClientTls::new(settings, Clock::simulated(NOW_MS)).expect("a client can be made of it")
}

/// Answers each request with its correlation id and the principal of its connection.
pub(crate) struct WhoAmI;

impl Service for WhoAmI {
    #[io::boxed]
    async fn call(&self, request: Request) -> Answer {
        let session = request.connection.tls_session().map(|session| session.protocol).unwrap_or_default();
        let text = format!("{} {session}", request.connection.principal());
        let id = request.header.correlation_id.to_be_bytes();
        let response = Response::from(Bytes::from([&id[..], text.as_bytes()].concat()));
        Answer::Now(response)
    }
}

/// A listener that has to be kept while it is used.
pub(crate) struct Running {
    _server: Server,
    /// localhost:port.
    pub(crate) address: String,
}

pub(crate) async fn listen(tls: Option<ServerTls>) -> Running {
    listen_with(tls, Arc::new(WhoAmI), |_| {}).await
}

pub(crate) async fn listen_with(
    tls: Option<ServerTls>,
    service: Arc<impl Service>,
    change: impl FnOnce(&mut ListenerSettings),
) -> Running {
    let mut settings = ListenerSettings::new("SSL", Some("127.0.0.1".to_owned()), 0);
    settings.tls = tls;
    change(&mut settings);
    let listener = Listener::bind(&settings).await.expect("a port is free");
    let address = format!("localhost:{}", listener.local_address().port());
    let server = Server::new(ServerSettings::default());
    server.serve(listener, service);
    Running { _server: server, address }
}

/// Connects, and asks for the principal.
pub(crate) async fn ask(address: &str, tls: &ClientTls) -> Result<String, ConnectionError> {
    let connection =
        Connector::Tcp.with_tls(tls.clone()).connect(address, ConnectionSettings::default()).await?;
    ask_again(&connection).await
}

pub(crate) async fn ask_again(connection: &Connection) -> Result<String, ConnectionError> {
    // ApiVersions v0 without a client id.
    let header =
        [&18_i16.to_be_bytes()[..], &0_i16.to_be_bytes(), &7_i32.to_be_bytes(), &(-1_i16).to_be_bytes()];
    let answer = connection.request(7, &[Bytes::from(header.concat())]).await?;
    Ok(String::from_utf8_lossy(&answer[4..]).into_owned())
}
