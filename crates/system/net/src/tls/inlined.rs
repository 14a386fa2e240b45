//! Settings that name no file, for a process on another machine.

use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::{TlsError, TlsSettings};

/// Replaces the key store and the trust store among these settings by their content, as PEM.
///
/// # Errors
/// If a setting of TLS is invalid, or a store cannot be read.
pub fn inline_stores(settings: &mut Vec<(String, String)>) -> Result<(), TlsError> {
    let read = TlsSettings::read(|key| {
        settings.iter().rfind(|(known, _)| known == key).map(|(_, value)| value.clone())
    })?;
    let mut inlined = Vec::new();
    if let Some(store) = &read.trust_store {
        inlined.extend([
            ("truststore.type", "PEM".to_owned()),
            ("truststore.certificates", chain(&store.load()?.into_trusted())),
        ]);
    }
    if let Some(store) = &read.key_store {
        let keys = store.load()?.keys;
        let [entry] = &keys[..] else {
            return Err(store.error("a link sends one key", "make a store with only that key"));
        };
        let (label, der) = match &entry.key {
            Some(PrivateKeyDer::Pkcs1(key)) => ("RSA PRIVATE KEY", key.secret_pkcs1_der()),
            Some(PrivateKeyDer::Sec1(key)) => ("EC PRIVATE KEY", key.secret_sec1_der()),
            Some(key) => ("PRIVATE KEY", key.secret_der()),
            None => return Err(store.error("its private key cannot be read", "set ssl.key.password")),
        };
        inlined.extend([("keystore.type", "PEM".to_owned()), ("keystore.key", pem(label, der))]);
        inlined.push(("keystore.certificate.chain", chain(&entry.certificates)));
    }
    settings.retain(|(key, _)| {
        !["ssl.keystore.", "ssl.truststore.", "ssl.key."].iter().any(|prefix| key.starts_with(prefix))
    });
    settings.extend(inlined.into_iter().map(|(key, value)| (format!("ssl.{key}"), value)));
    Ok(())
}

fn chain(certificates: &[CertificateDer<'_>]) -> String {
    certificates.iter().map(|it| pem("CERTIFICATE", it)).collect()
}

fn pem(label: &str, der: &[u8]) -> String {
    let lines: String = der.chunks(48).map(|bytes| types::base64::encode(bytes) + "\n").collect();
    format!("-----BEGIN {label}-----\n{lines}-----END {label}-----\n")
}
