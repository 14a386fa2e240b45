//! TLS and SASL from the settings of Kafka's clients: for our client, and for a broker's links to other clusters.

mod msk;

use std::sync::Arc;

use net::NamedJaasFile;
use net::client::{Connector, SaslLogin, TokenSource};
use net::gssapi::KerberosSettings;
use net::tls::{ClientTls, TlsError, TlsSettings};
use oauth::{ProxySettings, SettingError, Settings, Tokens};
use security::Secret;
use security::jaas::{JaasConfig, JaasError, LoginModule};
use security::sasl::{Extensions, Mechanism, UnsupportedMechanism};

const MECHANISM: &str = "sasl.mechanism";
const JAAS: &str = "sasl.jaas.config";

/// TLS and SASL for the connections of a client. By default, neither is used.
#[derive(Clone, Debug, Default)]
pub struct ClientSecurity {
    /// Opens the streams.
    pub connector: Connector,
    /// `None` without SASL.
    pub login: Option<SaslLogin>,
}

/// An invalid security setting: its name and the reason.
#[derive(Debug)]
pub struct SecuritySettingError {
    /// Kafka's key.
    pub key: &'static str,
    /// What is wrong with it, without a secret.
    pub reason: String,
}

impl ClientSecurity {
    /// Reads the settings and the files that they name. `get` returns the value of a setting or its default;
    /// empty if there is neither. TLS is spoken over the streams of `connector`.
    ///
    /// # Errors
    /// If a setting is invalid or missing, or a file cannot be read.
    pub fn new<'a>(
        connector: Connector,
        get: impl Fn(&'static str) -> &'a str,
    ) -> Result<Self, SecuritySettingError> {
        const PROTOCOL: &str = "security.protocol";
        // Kafka's clients accept upper and lower case.
        let (has_tls, has_sasl) = match get(PROTOCOL).trim().to_ascii_uppercase().as_str() {
            "PLAINTEXT" => (false, false),
            "SSL" => (true, false),
            "SASL_PLAINTEXT" => (false, true),
            "SASL_SSL" => (true, true),
            _ => {
                let reason = "there are PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL".to_owned();
                return Err(SecuritySettingError { key: PROTOCOL, reason });
            }
        };
        let failed = |error: TlsError| SecuritySettingError { key: PROTOCOL, reason: error.to_string() };
        let mut security = Self { connector, login: None };
        if has_tls {
            let settings = TlsSettings::read(|key| tls_value(&get, key)).map_err(failed)?;
            let tls = ClientTls::new(settings, io::Clock::System).map_err(failed)?;
            security.connector = security.connector.with_tls(tls);
        }
        if has_sasl {
            security.login = Some(login(&get)?);
        }
        Ok(security)
    }
}

/// A login with OAUTHBEARER that always sends this token.
pub fn token_login(token: Secret) -> SaslLogin {
    SaslLogin::OauthBearer { tokens: Arc::new(GivenToken(token)), extensions: Extensions::default() }
}

struct GivenToken(Secret);

impl TokenSource for GivenToken {
    fn token(&self) -> io::BoxFuture<'_, Result<Secret, String>> {
        Box::pin(std::future::ready(Ok(self.0.clone())))
    }
}

/// The value of a TLS setting; `None` if it is not set.
fn tls_value<'a>(get: &impl Fn(&'static str) -> &'a str, key: &str) -> Option<String> {
    /// An empty value is meaningful: it disables the comparison of the server's name with its certificate.
    const IDENTIFICATION: &str = "ssl.endpoint.identification.algorithm";
    const KEYS: [&str; 14] = [
        IDENTIFICATION,
        "ssl.cipher.suites",
        "ssl.enabled.protocols",
        "ssl.key.password",
        "ssl.keystore.certificate.chain",
        "ssl.keystore.key",
        "ssl.keystore.location",
        "ssl.keystore.password",
        "ssl.keystore.type",
        "ssl.protocol",
        "ssl.truststore.certificates",
        "ssl.truststore.location",
        "ssl.truststore.password",
        "ssl.truststore.type",
    ];
    let known = KEYS.into_iter().find(|known| *known == key)?;
    let value = get(known);
    (!value.is_empty() || known == IDENTIFICATION).then(|| value.to_owned())
}

fn login<'a>(get: &impl Fn(&'static str) -> &'a str) -> Result<SaslLogin, SecuritySettingError> {
    let wrong = |key, reason| SecuritySettingError { key, reason };
    let entropy = || io::Entropy::from_system().map_err(|error| wrong(MECHANISM, error.to_string()));
    if security::aws::msk::is_chosen(get) {
        let jaas = get(JAAS).parse().map_err(|error: JaasError| wrong(JAAS, error.to_string()))?;
        let tokens =
            msk::MskTokens::new(&jaas, get("bootstrap.servers")).map_err(|reason| wrong(JAAS, reason))?;
        return Ok(SaslLogin::OauthBearer { tokens: Arc::new(tokens), extensions: Extensions::default() });
    }
    let mechanism: Mechanism =
        get(MECHANISM).parse().map_err(|error: UnsupportedMechanism| wrong(MECHANISM, error.to_string()))?;
    let jaas: JaasConfig = match get(JAAS) {
        "" if mechanism == Mechanism::Gssapi => {
            jaas_of_file(mechanism).map_err(|reason| without_kerberos(&reason))?
        }
        "" => jaas_of_file(mechanism).map_err(|reason| wrong(JAAS, reason))?,
        text => text.parse().map_err(|error: JaasError| wrong(JAAS, error.to_string()))?,
    };
    if mechanism == Mechanism::Gssapi {
        if jaas.module() != LoginModule::Kerberos {
            return Err(without_kerberos("its login module is not Krb5LoginModule"));
        }
        let settings = KerberosSettings {
            get: &|key| Some(get(key).to_owned()).filter(|value| !value.is_empty()),
            jaas: &jaas,
            clock: io::Clock::System,
            blocking: io::Blocking::Threads,
        };
        return settings.login(Connector::Tcp).map_err(|reason| wrong(JAAS, reason));
    }
    if mechanism == Mechanism::OauthBearer {
        let extensions = jaas.extensions().map_err(|error| wrong(JAAS, error.to_string()))?;
        let settings = Settings {
            get: &|key| Some(get(key).to_owned()),
            jaas: &jaas,
            proxy: &ProxySettings::of_process(),
        };
        let tokens = Tokens::new(&settings, io::Clock::System, entropy()?, io::Blocking::Threads);
        let tokens = tokens.map_err(|SettingError { key, reason }| wrong(key, reason))?;
        return Ok(SaslLogin::OauthBearer { tokens: Arc::new(tokens), extensions });
    }
    let Some((user, password)) = jaas.credentials() else {
        return Err(wrong(JAAS, "it has no username and password".to_owned()));
    };
    let (user, password) = (user.to_owned(), password.clone());
    match mechanism {
        Mechanism::Plain => Ok(SaslLogin::Plain { user, password }),
        Mechanism::Scram(mechanism) if jaas.is_delegation_token() => {
            Ok(SaslLogin::DelegationToken { mechanism, id: user, hmac: password, entropy: entropy()? })
        }
        Mechanism::Scram(mechanism) => {
            Ok(SaslLogin::Scram { mechanism, user, password, entropy: entropy()? })
        }
        Mechanism::OauthBearer | Mechanism::Gssapi => unreachable!("it has no password"),
    }
}

/// GSSAPI without its login module most often means that the mechanism was forgotten.
fn without_kerberos(reason: &str) -> SecuritySettingError {
    let others = "the other mechanisms are PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER";
    let reason = format!("Kerberos, the default, is not set up ({JAAS}: {reason}); {others}");
    SecuritySettingError { key: MECHANISM, reason }
}

/// The login module in the section KafkaClient of the JAAS file. Kafka's clients also use it if
/// `sasl.jaas.config` is not set.
fn jaas_of_file(mechanism: Mechanism) -> Result<JaasConfig, String> {
    let file = NamedJaasFile::of_process()?.ok_or_else(|| format!("{mechanism} needs it"))?;
    let jaas = file.modules.of_client(LoginModule::of(mechanism)).cloned();
    jaas.ok_or_else(|| {
        format!("{mechanism} needs it, or its login module in the section KafkaClient of {}", file.path)
    })
}
