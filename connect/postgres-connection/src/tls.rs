//! `sslmode` and its files, with the names and formats of the JDBC driver.

use std::io::Read;

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::BytesMut;
use connect_model::settings::{Config, Problems};
use connector::{Directories, Fault};
use net::client::Stream;
use net::tls::{ClientTls, EndpointIdentification, TlsSettings};
use postgres_protocol::message::frontend;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::errors::{malformed, of_socket};

const FILE_BYTES_MAX: u64 = 4 << 20;

/// `sslmode`, `sslrootcert`, `sslcert`, `sslkey` and `sslpassword`.
pub struct TlsOptions(pub Config);

/// Loaded certificates, and whether a server without TLS is refused.
pub struct Tls {
    client: ClientTls,
    pub(crate) is_required: bool,
}

impl TlsOptions {
    /// Reads the files, and so blocks. `None` stands for `sslmode=disable`.
    pub fn load(&self, directories: &Directories) -> Result<Option<Tls>, Problems> {
        let mode = self.get("sslmode").unwrap_or("prefer");
        let endpoint_identification = match mode {
            "disable" => return Ok(None),
            "verify-full" => EndpointIdentification::Https,
            // Any owner of a domain gets a certificate from the system's authorities.
            "verify-ca" if self.get("sslrootcert").is_none() => {
                return Err(Problems::of("sslrootcert", "needs a value with verify-ca"));
            }
            "verify-ca" | "require" if self.get("sslrootcert").is_some() => EndpointIdentification::Disabled,
            _ => EndpointIdentification::Unverified,
        };
        let key_label = self.get("sslpassword").map_or("PRIVATE KEY", |_| "ENCRYPTED PRIVATE KEY");
        let keys = [
            ("ssl.truststore.type", Some("PEM".into())),
            ("ssl.keystore.type", Some("PEM".into())),
            ("ssl.truststore.certificates", self.pem("sslrootcert", "CERTIFICATE", directories)?),
            ("ssl.keystore.certificate.chain", self.pem("sslcert", "CERTIFICATE", directories)?),
            ("ssl.keystore.key", self.pem("sslkey", key_label, directories)?),
            ("ssl.key.password", self.get("sslpassword").map(Into::into)),
        ];
        let client = TlsSettings::read(|key| keys.iter().find(|found| found.0 == key)?.1.clone())
            .and_then(|read| {
                ClientTls::new(TlsSettings { endpoint_identification, ..read }, io::Clock::System)
            })
            .map_err(|error| match error.key.as_str() {
                key if key.starts_with("ssl.truststore") => Problems::of("sslrootcert", error.problem),
                _ if self.get("sslcert").is_none() => Problems::of("sslcert", error.problem),
                _ => Problems::of("sslkey", error.problem),
            })?;
        Ok(Some(Tls { client, is_required: !matches!(mode, "allow" | "prefer") }))
    }

    /// Whether the user has set `sslmode`, and so has either demanded a verified server or decided to do without.
    pub fn has_mode(&self) -> bool {
        self.get("sslmode").is_some()
    }

    fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str).filter(|text| !text.is_empty())
    }

    /// The file that `key` names, in PEM. A file in DER gets the `label`.
    fn pem(&self, key: &str, label: &str, directories: &Directories) -> Result<Option<String>, Problems> {
        let Some(path) = self.get(key) else { return Ok(None) };
        let path = directories.resolve(path).map_err(|reason| Problems::of(key, reason))?;
        if !path.is_file() {
            return Err(Problems::of(key, "must name a regular file"));
        }
        let mut content = Vec::new();
        std::fs::File::open(path)
            .and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut content))
            .map_err(|error| Problems::of(key, error))?;
        Ok(Some(match String::from_utf8_lossy(&content) {
            text if text.contains("-----BEGIN ") => text.into(),
            _ => format!(
                "-----BEGIN {label}-----\n{}\n-----END {label}-----\n",
                BASE64_STANDARD.encode(&content)
            ),
        }))
    }
}

impl Tls {
    pub(crate) async fn negotiate(
        &self,
        address: &str,
        mut socket: TcpStream,
    ) -> Result<Box<dyn Stream>, Fault> {
        let mut request = BytesMut::new();
        frontend::ssl_request(&mut request);
        socket.write_all(&request).await.map_err(of_socket)?;
        // Only one byte is read, so that no plain text is later taken as encrypted (CVE-2021-23222).
        match socket.read_u8().await.map_err(of_socket)? {
            b'S' => Ok(Box::new(self.client.connect(address, socket).await.map_err(of_socket)?)),
            b'N' if self.is_required => {
                Err(Fault::lasting("the server has no TLS", "set ssl=on in the server, or change sslmode"))
            }
            b'N' => Ok(Box::new(socket)),
            b'E' => Err(Fault::temporary("the server cannot start a session")),
            _ => Err(malformed()),
        }
    }
}
