//! Whether the certificate of a peer is trusted, by Java's rules: what Kafka accepts is accepted.
//!
//! rustls checks chains of issuers. Two cases that it refuses and Java accepts are checked here:
//! - a certificate that is itself in the trust store, as those that peers have signed themselves, whatever its dates;
//! - a certificate of version 1, as `openssl x509 -req` made them for years, issued directly by one in the trust store.
//!
//! *Invariant:* a certificate in the trust store that is not of an authority (basicConstraints) issues nothing.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, RootCertStore, SignatureScheme,
};
use security::der::DerReader;

use super::certificate::{Certificate, common_name};
use super::{ClientAuth, EndpointIdentification, TlsHandshakeError, host_name};

/// Shorter keys of RSA are not verified by the cryptography behind rustls.
const RSA_BITS_MIN: usize = 2048;

/// The certificates that are trusted.
#[derive(Debug)]
pub(super) struct Trust {
    certificates: Vec<CertificateDer<'static>>,
    authorities: Arc<RootCertStore>,
    provider: Arc<CryptoProvider>,
}

/// What a peer is, by which the purpose of its certificate is judged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    Client,
    Server,
}

impl Trust {
    /// Those that cannot be read are left out: the operating system's list may have some.
    pub(super) fn new(certificates: Vec<CertificateDer<'static>>, provider: Arc<CryptoProvider>) -> Self {
        let mut authorities = RootCertStore::empty();
        for der in &certificates {
            if Certificate::read(der).is_ok_and(|certificate| certificate.is_authority) {
                let _ = authorities.add(der.clone());
            }
        }
        Self { certificates, authorities: Arc::new(authorities), provider }
    }

    /// Checks the certificate of a peer; the error names it.
    fn check(
        &self,
        der: &CertificateDer<'_>,
        issuers: &[CertificateDer<'_>],
        role: Role,
        now: UnixTime,
    ) -> Result<(), Error> {
        let certificate = Certificate::read(der).map_err(|_| CertificateError::BadEncoding)?;
        let subject = || certificate.common_name().unwrap_or_else(|| "an unnamed subject".to_owned());
        let refused = |detail: String| {
            TlsHandshakeError::CertificateRefused { subject: subject(), detail }.into_rustls()
        };
        // The cryptography would only say later that the signature of the handshake is wrong.
        if let Some(bits) = certificate.rsa_bits().filter(|bits| *bits < RSA_BITS_MIN) {
            return Err(refused(format!(
                "its RSA key has {bits} bits, and at least {RSA_BITS_MIN} are needed"
            )));
        }
        if self.certificates.iter().any(|trusted| trusted == der) {
            return Ok(());
        }
        if !certificate.signs_handshakes {
            return Err(refused("its key may not sign (keyUsage without digitalSignature)".to_owned()));
        }
        let checked = if certificate.version == 1 {
            self.check_version_1(&certificate, now)
        } else {
            self.check_chain(der, issuers, role, now)
        };
        checked.map_err(|error| {
            TlsHandshakeError::of_certificate(&error, subject(), last_issuer(&certificate, issuers))
                .into_rustls()
        })
    }

    fn check_chain(
        &self,
        der: &CertificateDer<'_>,
        issuers: &[CertificateDer<'_>],
        role: Role,
        now: UnixTime,
    ) -> Result<(), Error> {
        if self.authorities.is_empty() {
            return Err(CertificateError::UnknownIssuer.into());
        }
        if role == Role::Server {
            let algorithms = self.provider.signature_verification_algorithms.all;
            let certificate = ParsedCertificate::try_from(der)?;
            return verify_server_cert_signed_by_trust_anchor(
                &certificate,
                &self.authorities,
                issuers,
                now,
                algorithms,
            );
        }
        let verifier =
            WebPkiClientVerifier::builder_with_provider(self.authorities.clone(), self.provider.clone());
        let verifier = verifier.build().map_err(|error| Error::General(error.to_string()))?;
        verifier.verify_client_cert(der, issuers, now).map(|_| ())
    }

    /// Version 1 has no extensions: nothing limits its purpose, and it can issue nothing.
    fn check_version_1(&self, certificate: &Certificate<'_>, now: UnixTime) -> Result<(), Error> {
        let is_issuer = |issuer: &Certificate<'_>| {
            issuer.subject == certificate.issuer
                && issuer.is_authority
                && self.provider.signature_verification_algorithms.all.iter().any(|algorithm| {
                    algorithm.signature_alg_id().as_ref() == certificate.signature_algorithm
                        && algorithm.public_key_alg_id().as_ref() == issuer.public_key_algorithm
                        && algorithm
                            .verify_signature(issuer.public_key, certificate.signed, certificate.signature)
                            .is_ok()
                })
        };
        let mut trusted = self.certificates.iter().filter_map(|der| Certificate::read(der).ok());
        if !trusted.any(|issuer| is_issuer(&issuer)) {
            return Err(CertificateError::UnknownIssuer.into());
        }
        let time = |seconds: i64| {
            UnixTime::since_unix_epoch(std::time::Duration::from_secs(u64::try_from(seconds).unwrap_or(0)))
        };
        let (not_before, not_after) = (time(certificate.not_before), time(certificate.not_after));
        if now < not_before {
            return Err(CertificateError::NotValidYetContext { time: now, not_before }.into());
        }
        if now > not_after {
            return Err(CertificateError::ExpiredContext { time: now, not_after }.into());
        }
        Ok(())
    }

    fn check_signature_1_2(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        let certificate = Certificate::read(der).map_err(|_| CertificateError::BadEncoding)?;
        if certificate.version != 1 {
            return verify_tls12_signature(message, der, signed, algorithms);
        }
        let of_scheme = algorithms.mapping.iter().find(|(scheme, _)| *scheme == signed.scheme);
        let is_valid = of_scheme.into_iter().flat_map(|(_, algorithms)| *algorithms).any(|algorithm| {
            algorithm.public_key_alg_id().as_ref() == certificate.public_key_algorithm
                && algorithm.verify_signature(certificate.public_key, message, signed.signature()).is_ok()
        });
        if is_valid {
            Ok(HandshakeSignatureValid::assertion())
        } else {
            Err(CertificateError::BadSignature.into())
        }
    }

    fn check_signature_1_3(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        let certificate = Certificate::read(der).map_err(|_| CertificateError::BadEncoding)?;
        if certificate.version != 1 {
            return verify_tls13_signature(message, der, signed, algorithms);
        }
        let key = SubjectPublicKeyInfoDer::from(certificate.public_key_info);
        rustls::crypto::verify_tls13_signature_with_raw_key(message, &key, signed, algorithms)
    }

    fn schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}

/// The issuer of the last certificate that the peer sent on the way up.
fn last_issuer(certificate: &Certificate<'_>, issuers: &[CertificateDer<'_>]) -> String {
    let mut issuer = certificate.issuer;
    for _ in issuers {
        let sent = issuers.iter().filter_map(|der| Certificate::read(der).ok());
        match { sent }.find(|candidate| candidate.subject == issuer) {
            Some(next) => issuer = next.issuer,
            None => break,
        }
    }
    common_name(issuer).unwrap_or_else(|| "an unnamed issuer".to_owned())
}

/// Judges servers, for clients.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    pub(super) trust: Trust,
    pub(super) endpoint_identification: EndpointIdentification,
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.endpoint_identification == EndpointIdentification::Unverified {
            return Ok(ServerCertVerified::assertion());
        }
        self.trust.check(end_entity, intermediates, Role::Server, now)?;
        let certificate = Certificate::read(end_entity).map_err(|_| CertificateError::BadEncoding)?;
        let is_checked = self.endpoint_identification == EndpointIdentification::Https;
        if is_checked && !host_name::is_for(&certificate, server_name) {
            let expected = server_name.to_str().into_owned();
            return Err(TlsHandshakeError::WrongName { expected, found: certificate.names() }.into_rustls());
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.trust.check_signature_1_2(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.trust.check_signature_1_3(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.trust.schemes()
    }
}

/// Judges clients, for listeners that ask for certificates.
#[derive(Debug)]
pub(super) struct ClientVerifier {
    trust: Trust,
    is_mandatory: bool,
    /// Names that clients choose one of their certificates by.
    accepted_issuers: Vec<DistinguishedName>,
}

impl ClientVerifier {
    pub(super) fn new(trust: Trust, client_auth: ClientAuth) -> Self {
        let subject = |der: &CertificateDer<'_>| {
            let certificate = Certificate::read(der).ok()?;
            let name = DerReader::new(certificate.subject).value().ok()?;
            Some(DistinguishedName::in_sequence(name.content))
        };
        let accepted_issuers = trust.certificates.iter().filter_map(subject).collect();
        Self { trust, is_mandatory: client_auth == ClientAuth::Required, accepted_issuers }
    }
}

impl ClientCertVerifier for ClientVerifier {
    fn client_auth_mandatory(&self) -> bool {
        self.is_mandatory
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.accepted_issuers
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.trust.check(end_entity, intermediates, Role::Client, now)?;
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.trust.check_signature_1_2(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.trust.check_signature_1_3(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.trust.schemes()
    }
}
