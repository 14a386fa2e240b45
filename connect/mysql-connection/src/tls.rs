//! The modes of TLS, and the stores of Java's drivers.

use std::io::Read;

use connector::Directories;
use net::tls::{ClientTls, EndpointIdentification, KeyEntry, Store, TlsSettings};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

const FILE_BYTES_MAX: u64 = 4 << 20;

/// What a connection demands.
#[derive(Clone, Copy, Debug, PartialEq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum TlsMode {
    Disabled,
    Preferred,
    Required,
    /// The name of the host is not checked.
    Authority,
    Verified,
}

impl TlsMode {
    /// The mode with this name in the driver of MySQL or of MariaDB.
    pub fn named(name: &str) -> Option<Self> {
        Some(match name.to_lowercase().replace('_', "-").as_str() {
            "disabled" | "disable" => Self::Disabled,
            "preferred" => Self::Preferred,
            "required" | "trust" => Self::Required,
            "verify-ca" => Self::Authority,
            "verify-identity" | "verify-full" => Self::Verified,
            _ => return None,
        })
    }

    /// Whether a server without TLS is refused.
    pub fn is_needed(self) -> bool {
        !matches!(self, Self::Disabled | Self::Preferred)
    }

    /// The client for this mode, with the key in `own`.
    ///
    /// # Errors
    /// A store has no usable content, or the mode would ignore `trusted`.
    pub fn client(self, own: Option<Store>, trusted: Option<Store>) -> Result<ClientTls, String> {
        let own =
            own.map(|store| store.keys.iter().find_map(identity).ok_or("the key store has no readable key"));
        let (chain, key) = own.transpose()?.unzip();
        let trusted = trusted.map(|store| chain_in_pem(&store.trusted));
        let endpoint_identification = match (&trusted, self) {
            (Some(chain), _) if chain.is_empty() => return Err("the trust store has no certificate".into()),
            (Some(_), Self::Authority) => EndpointIdentification::Disabled,
            // Any owner of a domain gets a certificate from the system's authorities.
            (_, Self::Authority | Self::Verified) => EndpointIdentification::Https,
            (Some(_), _) => return Err("a trust store needs the mode VERIFY_IDENTITY".into()),
            (None, _) => EndpointIdentification::Unverified,
        };
        let settings = TlsSettings::read(|name| match name {
            "ssl.truststore.type" | "ssl.keystore.type" => Some("PEM".into()),
            "ssl.truststore.certificates" => trusted.clone(),
            "ssl.keystore.certificate.chain" => chain.clone(),
            "ssl.keystore.key" => key.clone(),
            _ => None,
        });
        settings
            .and_then(|read| {
                ClientTls::new(TlsSettings { endpoint_identification, ..read }, io::Clock::System)
            })
            .map_err(|error| format!("the certificates: {}", error.problem))
    }
}

/// Reads a file in PEM, PKCS12 or JKS. The call blocks.
///
/// # Errors
/// The file is outside `directories`, or is no such store.
pub fn read_store(
    path: &str,
    password: Option<&str>,
    directories: &Directories,
) -> Result<Store, Box<dyn std::error::Error>> {
    let path = directories.resolve(path.trim_start_matches("file:"))?;
    let path = path.is_file().then_some(path).ok_or("must name a regular file")?;
    let mut content = Vec::new();
    std::fs::File::open(path)?.take(FILE_BYTES_MAX).read_to_end(&mut content)?;
    let mut store = Store::read(&content, password, password)?;
    // `read` takes a file in PEM for a key store.
    store.trusted.extend(CertificateDer::pem_slice_iter(&content).map_while(Result::ok));
    Ok(store)
}

/// The chain and the key, in PEM.
fn identity(entry: &KeyEntry) -> Option<(String, String)> {
    let key = entry.key.as_ref()?;
    let label = match key {
        PrivateKeyDer::Pkcs1(_) => "RSA PRIVATE KEY",
        PrivateKeyDer::Sec1(_) => "EC PRIVATE KEY",
        _ => "PRIVATE KEY",
    };
    Some((chain_in_pem(&entry.certificates), pem(label, key.secret_der())))
}

fn chain_in_pem(certificates: &[CertificateDer<'_>]) -> String {
    certificates.iter().map(|der| pem("CERTIFICATE", der)).collect()
}

fn pem(label: &str, der: &[u8]) -> String {
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", types::base64::encode(der))
}
