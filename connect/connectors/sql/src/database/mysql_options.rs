//! The parameters of the JDBC drivers of MySQL and MariaDB.

use std::io::Read;
use std::time::Duration;

use connect_model::settings::Problems;
use connector::Directories;
use mysql_async::{ClientIdentity, Opts, OptsBuilder, SslOpts};
use net::tls::{KeyEntry, Store};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::answers::Access;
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
/// A source stops reading while Kafka is slow.
const READER: &str = "SET net_write_timeout = 3600";
/// Without the strict mode, the server cuts values off. The timeout ends the locks of a worker that hangs before its rollback.
const WRITER: &str = "SET sql_mode = CONCAT(@@sql_mode, ',STRICT_ALL_TABLES'), wait_timeout = 60";
/// Otherwise each upsert of the key 0 would make a row with a new key.
const UPSERTER: &str = "SET sql_mode = CONCAT(@@sql_mode, ',NO_AUTO_VALUE_ON_ZERO')";

pub(super) struct Options {
    pub(super) login: Opts,
    pub(super) allows_plain_text: bool,
    pub(super) has_null_for_zero_dates: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Tls {
    Disabled,
    Preferred,
    Required,
    /// The library cannot check the authority without the name, so `VERIFY_CA` checks both.
    Verified,
}

impl Options {
    /// No handler for `LOCAL INFILE` is set, so the server gets no file.
    pub(super) fn read(mut url: Url, access: Access, directories: &Directories) -> Result<Self, Problems> {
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
        let login = OptsBuilder::default()
            .ip_or_hostname(url.host.trim_matches(['[', ']']))
            .tcp_port(url.port)
            .tcp_keepalive(Some(Duration::from_secs(60)))
            // Otherwise the library opens any Unix socket that the server names.
            .prefer_socket(false)
            .db_name(Some(url.database.clone()).filter(|name| !name.is_empty()))
            .user(url.take::<String>("user")?)
            .pass(url.take::<String>("password")?)
            .ssl_opts((tls != Tls::Disabled).then(|| certificates(&mut url, tls, directories)).transpose()?)
            .init(setup);
        url.finish(HARMLESS)?;
        Ok(Self { login: login.into(), allows_plain_text: tls == Tls::Preferred, has_null_for_zero_dates })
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
        Some("verify-ca" | "verify-identity" | "verify-full") => Tls::Verified,
        Some(_) => {
            return Err(problem(
                "the parameter sslMode must be DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY",
            ));
        }
    })
}

fn certificates(url: &mut Url, tls: Tls, directories: &Directories) -> Result<SslOpts, Problems> {
    let own = ["clientCertificateKeyStoreUrl keyStore", "clientCertificateKeyStorePassword keyStorePassword"];
    let own = store(url, own, directories)?.map(|store| {
        store.keys.iter().find_map(identity).ok_or_else(|| problem("the key store has no readable key"))
    });
    let options = SslOpts::default().with_client_identity(own.transpose()?);
    let trusted = [
        "trustCertificateKeyStoreUrl trustStore serverSslCert",
        "trustCertificateKeyStorePassword trustStorePassword",
    ];
    let trusted = match (store(url, trusted, directories)?, tls) {
        (Some(store), Tls::Verified) => store.trusted,
        (None, Tls::Verified) => rustls_native_certs::load_native_certs().certs,
        (Some(_), _) => return Err(problem("a trust store needs sslMode=VERIFY_IDENTITY")),
        (None, _) => return Ok(options.with_danger_accept_invalid_certs(true)),
    };
    Ok(options
        .with_disable_built_in_roots(true)
        .with_root_certs(trusted.iter().map(|it| it.to_vec().into()).collect()))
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

fn identity(entry: &KeyEntry) -> Option<ClientIdentity> {
    let pem = |label: &str, der: &[u8]| {
        format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", types::base64::encode(der))
            .into_bytes()
    };
    let key = entry.key.as_ref()?;
    let label = match key {
        PrivateKeyDer::Pkcs1(_) => "RSA PRIVATE KEY",
        PrivateKeyDer::Sec1(_) => "EC PRIVATE KEY",
        _ => "PRIVATE KEY",
    };
    let chain = Vec::from_iter(entry.certificates.iter().flat_map(|der| pem("CERTIFICATE", der)));
    Some(ClientIdentity::new(chain.into(), pem(label, key.secret_der()).into()))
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
            ("mysql://db?useSSL=false&sslMode=VERIFY_CA", Tls::Verified),
            ("mariadb://db?useSsl=true", Tls::Verified),
            ("mariadb://db?useSsl=true&trustServerCertificate=true", Tls::Required),
        ] {
            let mut url = Url::parse(&format!("jdbc:{text}"), Default::default(), Zone::UTC).unwrap();
            assert_eq!(mode(&mut url), Ok(expected), "{text}");
        }
    }
}
