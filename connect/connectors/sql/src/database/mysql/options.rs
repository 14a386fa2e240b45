//! The parameters of the JDBC drivers of MySQL and MariaDB.

use connect_model::settings::Problems;
use connector::Directories;
use mysql_connection::{Login, TlsMode as Tls, read_store};
use net::tls::{ClientTls, Store};

use crate::database::answers::Access;
use crate::times::Zone;
use crate::url::{Url, problem};

const HARMLESS: &str = "useUnicode=true useUnicode=yes characterEncoding=utf8 characterEncoding=UTF-8 \
    characterEncoding=utf8mb4 nullCatalogMeansCurrent=true nullDatabaseMeansCurrent=true tinyInt1isBit=false allowLoadLocalInfile=false \
    useLegacyDatetimeCode=false allowLocalInfile=false allowUrlInLocalInfile=false trustCertificateKeyStoreType=JKS \
    trustCertificateKeyStoreType=PKCS12 clientCertificateKeyStoreType=JKS clientCertificateKeyStoreType=PKCS12";

const SESSION: &str = "SET NAMES utf8mb4, time_zone = '+00:00', autocommit = 1, lock_wait_timeout = 5, innodb_lock_wait_timeout = 5, \
    sql_select_limit = 18446744073709551615";
/// A source stops reading while Kafka is slow. MySQL would show a day-old `AUTO_INCREMENT`.
const READER: &str = "SET net_write_timeout = 3600 /*!80003 , information_schema_stats_expiry = 0 */";
/// Without the strict mode, the server cuts values off. The timeout ends the locks of a worker that hangs before its rollback.
/// The link reads the summary of an update, which must be in English. Padding would make the key of a `char` column differ.
const WRITER: &str = "SET sql_mode = CONCAT(REPLACE(@@sql_mode, 'PAD_CHAR_TO_FULL_LENGTH', ''), ',STRICT_ALL_TABLES'), \
    wait_timeout = 60, lc_messages = 'en_US'";
/// Otherwise each upsert of the key 0 would make a row with a new key.
const UPSERTER: &str = "SET sql_mode = CONCAT(@@sql_mode, ',NO_AUTO_VALUE_ON_ZERO')";

pub(in crate::database) struct Options {
    pub(super) login: Login,
    /// The first statements of a session.
    pub(super) setup: Vec<String>,
    pub(in crate::database) has_null_for_zero_dates: bool,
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
            None | Some("exception" | "EXCEPTION") => false,
            Some(_) => {
                return Err(problem(
                    "the parameter zeroDateTimeBehavior must be CONVERT_TO_NULL or EXCEPTION",
                ));
            }
        };
        let mut setup =
            Vec::from_iter(url.take::<String>("sessionVariables")?.map(|list| format!("SET {list}")));
        setup.extend([SESSION, if access == Access::Read { READER } else { WRITER }].map(String::from));
        setup.extend((access == Access::Upsert).then(|| UPSERTER.to_owned()));
        let chosen = mode(&mut url)?;
        let tls = chosen.unwrap_or(Tls::Preferred);
        let login = Login {
            address: format!("{}:{}", url.host, url.port),
            database: Some(url.database.clone()).filter(|name| !name.is_empty()),
            user: url.take("user")?.unwrap_or_default(),
            password: url.take("password")?.unwrap_or_else(|| "".into()),
            tls: (tls != Tls::Disabled).then(|| certificates(&mut url, tls, directories)).transpose()?,
            needs_tls: tls.is_needed(),
            has_tls_mode: chosen.is_some(),
            trusts_any_key: url.take("allowPublicKeyRetrieval")?.unwrap_or(false),
        };
        url.finish(HARMLESS).map(|()| Self { login, setup, has_null_for_zero_dates })
    }
}

/// `None` if no parameter chooses one.
fn mode(url: &mut Url) -> Result<Option<Tls>, Problems> {
    let trusts_all = url.take::<bool>("trustServerCertificate")?;
    let verifies = url.take("verifyServerCertificate")?.or(trusts_all.map(|trusts| !trusts));
    let of_old_parameters = match (url.take("useSSL")?, url.take("requireSSL")?, verifies) {
        (Some(false), ..) => Some(Tls::Disabled),
        (.., Some(true)) => Some(Tls::Verified),
        (Some(true), _, None) if url.is_mariadb => Some(Tls::Verified),
        (Some(true), ..) | (_, Some(true), _) => Some(Tls::Required),
        (.., Some(false)) => Some(Tls::Preferred),
        _ => None,
    };
    let unknown = || {
        problem("the parameter sslMode must be DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY")
    };
    url.take::<String>("sslMode ssl-mode")?
        .map_or(Ok(of_old_parameters), |mode| Tls::named(&mode).map(Some).ok_or_else(unknown))
}

fn certificates(url: &mut Url, tls: Tls, directories: &Directories) -> Result<ClientTls, Problems> {
    let own = ["clientCertificateKeyStoreUrl keyStore", "clientCertificateKeyStorePassword keyStorePassword"];
    let trusted = [
        "trustCertificateKeyStoreUrl trustStore serverSslCert",
        "trustCertificateKeyStorePassword trustStorePassword",
    ];
    tls.client(store(url, own, directories)?, store(url, trusted, directories)?).map_err(problem)
}

fn store(
    url: &mut Url,
    [file, password]: [&str; 2],
    directories: &Directories,
) -> Result<Option<Store>, Problems> {
    let Some(path) = url.take::<String>(file)? else { return Ok(None) };
    let read = read_store(&path, url.take::<String>(password)?.as_deref(), directories);
    read.map(Some).map_err(|why| problem(format!("the parameter {}: {why}", file.replace(' ', " or "))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_spelling_gives_less_protection_than_in_its_driver() {
        for (text, expected) in [
            ("mysql://db?sslMode=PREFERRED", Tls::Preferred),
            ("mysql://db?useSSL=false", Tls::Disabled),
            ("mysql://db?verifyServerCertificate=false&useSSL=true&requireSSL=true", Tls::Required),
            ("mysql://db?useSSL=false&sslMode=VERIFY_CA", Tls::Authority),
            ("mariadb://db?useSsl=true", Tls::Verified),
            ("mariadb://db?useSsl=true&trustServerCertificate=true", Tls::Required),
        ] {
            let mut url = Url::parse(&format!("jdbc:{text}"), Default::default(), Zone::UTC).unwrap();
            assert_eq!(mode(&mut url), Ok(Some(expected)), "{text}");
        }
    }

    #[test]
    fn a_plain_url_trusts_no_server_and_changes_no_date() {
        for text in ["jdbc:mysql://db", "jdbc:mariadb://db"] {
            let url = Url::parse(text, Default::default(), Zone::UTC).unwrap();
            let options = Options::read(url, Access::Read, &Directories::default()).unwrap();
            assert!(
                !options.login.has_tls_mode
                    && !options.login.trusts_any_key
                    && !options.has_null_for_zero_dates
            );
        }
    }
}
