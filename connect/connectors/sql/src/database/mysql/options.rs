//! The parameters of the JDBC drivers of MySQL and MariaDB.

use std::io::Read;

use connect_model::settings::{Problems, Secret};
use connector::Directories;
use net::tls::{ClientTls, EndpointIdentification, KeyEntry, Store, TlsSettings};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use crate::database::answers::Access;
use crate::times::Zone;
use crate::url::{Url, problem};

const HARMLESS: &str = "allowPublicKeyRetrieval=true autoReconnect=true tcpKeepAlive=true rewriteBatchedStatements=true \
    useUnicode=true useUnicode=yes characterEncoding=utf8 characterEncoding=UTF-8 characterEncoding=utf8mb4 \
    useCursorFetch=true useServerPrepStmts=false allowMultiQueries=true nullCatalogMeansCurrent=true \
    nullDatabaseMeansCurrent=true tinyInt1isBit=false useLegacyDatetimeCode=false allowLoadLocalInfile=false \
    allowLocalInfile=false allowUrlInLocalInfile=false trustCertificateKeyStoreType=JKS \
    trustCertificateKeyStoreType=PKCS12 clientCertificateKeyStoreType=JKS clientCertificateKeyStoreType=PKCS12";
const FILE_BYTES_MAX: u64 = 4 << 20;

const SESSION: &str = "SET NAMES utf8mb4, time_zone = '+00:00', autocommit = 1, lock_wait_timeout = 5, innodb_lock_wait_timeout = 5";
/// A source stops reading while Kafka is slow. MySQL would show a day-old `AUTO_INCREMENT`.
const READER: &str = "SET net_write_timeout = 3600 /*!80003 , information_schema_stats_expiry = 0 */";
/// Without the strict mode, the server cuts values off. The timeout ends the locks of a worker that hangs before its rollback.
/// The link reads the summary of an update, which must be in English.
const WRITER: &str =
    "SET sql_mode = CONCAT(@@sql_mode, ',STRICT_ALL_TABLES'), wait_timeout = 60, lc_messages = 'en_US'";
/// Otherwise each upsert of the key 0 would make a row with a new key.
const UPSERTER: &str = "SET sql_mode = CONCAT(@@sql_mode, ',NO_AUTO_VALUE_ON_ZERO')";

pub(in crate::database) struct Options {
    /// `host:port`.
    pub(super) address: String,
    pub(super) database: Option<String>,
    pub(super) user: String,
    pub(super) password: Secret,
    pub(super) tls: Option<ClientTls>,
    pub(super) needs_tls: bool,
    /// The first statements of a session.
    pub(super) setup: Vec<String>,
    pub(in crate::database) has_null_for_zero_dates: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Tls {
    Disabled,
    Preferred,
    Required,
    /// The name of the host is not checked.
    Authority,
    Verified,
}

impl Options {
    pub(in crate::database) fn read(
        mut url: Url,
        access: Access,
        directories: &Directories,
    ) -> Result<Self, Problems> {
        let zone = url.take::<Zone>("serverTimezone connectionTimeZone")?;
        if zone.is_some_and(|zone| zone != Zone::UTC && zone != url.zone) {
            return Err(problem(
                "the parameter serverTimezone must be UTC, or equal to db.timezone or use.time.zone",
            ));
        }
        let has_null_for_zero_dates = match url.take::<String>("zeroDateTimeBehavior")?.as_deref() {
            Some("convertToNull" | "CONVERT_TO_NULL") => true,
            Some("exception" | "EXCEPTION") => false,
            Some(_) => {
                return Err(problem(
                    "the parameter zeroDateTimeBehavior must be CONVERT_TO_NULL or EXCEPTION",
                ));
            }
            None => url.is_mariadb,
        };
        let mut setup =
            Vec::from_iter(url.take::<String>("sessionVariables")?.map(|list| format!("SET {list}")));
        setup.extend([SESSION, if access == Access::Read { READER } else { WRITER }].map(String::from));
        setup.extend((access == Access::Upsert).then(|| UPSERTER.to_owned()));
        let tls = mode(&mut url)?;
        let options = Self {
            address: format!("{}:{}", url.host, url.port),
            database: Some(url.database.clone()).filter(|name| !name.is_empty()),
            user: url.take("user")?.unwrap_or_default(),
            password: url.take("password")?.unwrap_or_else(|| "".into()),
            tls: (tls != Tls::Disabled).then(|| certificates(&mut url, tls, directories)).transpose()?,
            needs_tls: !matches!(tls, Tls::Disabled | Tls::Preferred),
            setup,
            has_null_for_zero_dates,
        };
        url.finish(HARMLESS).map(|()| options)
    }
}

fn mode(url: &mut Url) -> Result<Tls, Problems> {
    let trusts_all = url.take::<bool>("trustServerCertificate")?;
    let verifies = url.take("verifyServerCertificate")?.or(trusts_all.map(|trusts| !trusts));
    let of_old_parameters = match (url.take("useSSL")?, url.take("requireSSL")?, verifies) {
        (Some(false), ..) => Tls::Disabled,
        (.., Some(true)) => Tls::Verified,
        (Some(true), _, None) if url.is_mariadb => Tls::Verified,
        (Some(true), ..) | (_, Some(true), _) => Tls::Required,
        _ => Tls::Preferred,
    };
    let mode = url.take::<String>("sslMode ssl-mode")?.map(|mode| mode.to_lowercase().replace('_', "-"));
    Ok(match mode.as_deref() {
        None => of_old_parameters,
        Some("disabled" | "disable") => Tls::Disabled,
        Some("preferred") => Tls::Preferred,
        Some("required" | "trust") => Tls::Required,
        Some("verify-ca") => Tls::Authority,
        Some("verify-identity" | "verify-full") => Tls::Verified,
        Some(_) => {
            return Err(problem(
                "the parameter sslMode must be DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY",
            ));
        }
    })
}

fn certificates(url: &mut Url, tls: Tls, directories: &Directories) -> Result<ClientTls, Problems> {
    let own = ["clientCertificateKeyStoreUrl keyStore", "clientCertificateKeyStorePassword keyStorePassword"];
    let own = store(url, own, directories)?.map(|store| {
        store.keys.iter().find_map(identity).ok_or_else(|| problem("the key store has no readable key"))
    });
    let (chain, key) = own.transpose()?.unzip();
    let trusted = [
        "trustCertificateKeyStoreUrl trustStore serverSslCert",
        "trustCertificateKeyStorePassword trustStorePassword",
    ];
    let trusted = store(url, trusted, directories)?.map(|store| chain_in_pem(&store.trusted));
    let endpoint_identification = match (&trusted, tls) {
        (Some(chain), _) if chain.is_empty() => return Err(problem("the trust store has no certificate")),
        (Some(_), Tls::Authority) => EndpointIdentification::Disabled,
        // Any owner of a domain gets a certificate from the system's authorities.
        (_, Tls::Authority | Tls::Verified) => EndpointIdentification::Https,
        (Some(_), _) => return Err(problem("a trust store needs sslMode=VERIFY_IDENTITY")),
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
        .and_then(|read| ClientTls::new(TlsSettings { endpoint_identification, ..read }, io::Clock::System))
        .map_err(|error| problem(format!("the certificates: {}", error.problem)))
}

/// A file in PEM, PKCS12 or JKS.
fn store(
    url: &mut Url,
    [file, password]: [&str; 2],
    directories: &Directories,
) -> Result<Option<Store>, Problems> {
    let Some(path) = url.take::<String>(file)? else { return Ok(None) };
    let password = url.take::<String>(password)?;
    let read = || -> Result<_, Box<dyn std::error::Error>> {
        let path = directories.resolve(path.trim_start_matches("file:"))?;
        let path = path.is_file().then_some(path).ok_or("must name a regular file")?;
        let mut content = Vec::new();
        std::fs::File::open(path)?.take(FILE_BYTES_MAX).read_to_end(&mut content)?;
        let mut store = Store::read(&content, password.as_deref(), password.as_deref())?;
        // `read` takes a file in PEM for a key store.
        store.trusted.extend(CertificateDer::pem_slice_iter(&content).map_while(Result::ok));
        Ok(store)
    };
    read().map(Some).map_err(|why| problem(format!("the parameter {}: {why}", file.replace(' ', " or "))))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_spelling_gives_less_protection_than_in_its_driver() {
        for (text, expected) in [
            ("mysql://db", Tls::Preferred),
            ("mysql://db?useSSL=false", Tls::Disabled),
            ("mysql://db?verifyServerCertificate=false&useSSL=true&requireSSL=true", Tls::Required),
            ("mysql://db?useSSL=false&sslMode=VERIFY_CA", Tls::Authority),
            ("mariadb://db?useSsl=true", Tls::Verified),
            ("mariadb://db?useSsl=true&trustServerCertificate=true", Tls::Required),
        ] {
            let mut url = Url::parse(&format!("jdbc:{text}"), Default::default(), Zone::UTC).unwrap();
            assert_eq!(mode(&mut url), Ok(expected), "{text}");
        }
    }
}
