//! The login at a registry: `basic.auth.*` and `bearer.auth.*` of Confluent's clients.

use std::sync::Arc;

use net::client::TokenSource;
use oauth::Tokens;
use security::jaas::{JaasConfig, JaasError, LoginModule};
use web::access::Credentials;
use web::client::ProxySettings;
use web::client::header::HeaderValue;

use crate::error::{Outcome, RegistryError};

const BASIC: &str = "basic.auth.credentials.source";
const BEARER: &str = "bearer.auth.credentials.source";
const USER_INFO: &str = "basic.auth.user.info";
const TOKEN: &str = "bearer.auth.token";
const JAAS: &str = "sasl.jaas.config";

/// Kafka's keys for the service that issues tokens, and Confluent's keys with the same meaning.
const ISSUER_KEYS: [(&str, &str); 4] = [
    ("sasl.oauthbearer.token.endpoint.url", "bearer.auth.issuer.endpoint.url"),
    ("sasl.oauthbearer.client.credentials.client.id", "bearer.auth.client.id"),
    ("sasl.oauthbearer.client.credentials.client.secret", "bearer.auth.client.secret"),
    ("sasl.oauthbearer.scope", "bearer.auth.scope"),
];

type Get<'a> = &'a dyn Fn(&str) -> Option<String>;

/// A password, a token, or a service that issues tokens.
#[derive(Clone, Debug)]
pub struct Login(Source);

#[derive(Clone, Debug)]
enum Source {
    Given(Credentials),
    Issued(Arc<Tokens>),
}

impl From<Credentials> for Login {
    fn from(credentials: Credentials) -> Self {
        Self(Source::Given(credentials))
    }
}

impl Login {
    /// The login that the keys choose. `in_url` is the user of a URL, and `inherit` gives the login at the cluster.
    pub(crate) fn read(
        get: Get<'_>,
        in_url: Option<Credentials>,
        inherit: &dyn Fn() -> Outcome<Self>,
    ) -> Outcome<Option<Self>> {
        let needed = |key| get(key).ok_or_else(|| RegistryError::setting(key, &"it is not set"));
        // Clients in other languages than Java need no source beside the credentials.
        let source = |key, implied_by, implied: &str| {
            get(key)
                .map(|name| name.to_ascii_uppercase())
                .or_else(|| get(implied_by).map(|_| implied.to_owned()))
        };
        let (basic, bearer) = (source(BASIC, USER_INFO, "USER_INFO"), source(BEARER, TOKEN, "STATIC_TOKEN"));
        Ok(Some(match (basic.as_deref().filter(|name| *name != "URL"), bearer.as_deref()) {
            (None, None) => return Ok(in_url.map(Self::from)),
            (Some("USER_INFO"), None) => match needed(USER_INFO)?.split_once(':') {
                Some((user, password)) => {
                    Credentials::Password { user: user.to_owned(), password: password.into() }.into()
                }
                None => return Err(RegistryError::setting(USER_INFO, &"expected USER:PASSWORD")),
            },
            (None, Some("STATIC_TOKEN")) => Credentials::Token(needed(TOKEN)?.into()).into(),
            (None, Some("OAUTHBEARER")) => Self::of_issuer(get)?,
            (Some("SASL_INHERIT"), None) | (None, Some("SASL_OAUTHBEARER_INHERIT")) => inherit()?,
            (Some(_), Some(_)) => {
                return Err(RegistryError::setting("basic.auth.*", &"it excludes bearer.auth.*"));
            }
            (Some(_), None) => {
                return Err(RegistryError::setting(BASIC, &"expected URL, USER_INFO or SASL_INHERIT"));
            }
            (None, Some(_)) => {
                return Err(RegistryError::setting(
                    BEARER,
                    &"expected STATIC_TOKEN, OAUTHBEARER or SASL_OAUTHBEARER_INHERIT",
                ));
            }
        }))
    }

    /// The login of a Kafka client with these settings.
    pub(crate) fn of_cluster(get: Get<'_>) -> Outcome<Self> {
        let jaas = get(JAAS).ok_or_else(|| RegistryError::setting(JAAS, &"it is not set"))?;
        let jaas: JaasConfig =
            jaas.parse().map_err(|error: JaasError| RegistryError::setting(JAAS, &error))?;
        if jaas.module() == LoginModule::OauthBearer {
            return Self::issued(get, &jaas, |key| key);
        }
        let (user, password) = jaas
            .credentials()
            .ok_or_else(|| RegistryError::setting(JAAS, &"it has no username and password"))?;
        Ok(Credentials::Password { user: user.to_owned(), password: password.clone() }.into())
    }

    fn of_issuer(get: Get<'_>) -> Outcome<Self> {
        fn renamed(key: &str) -> Option<&'static str> {
            ISSUER_KEYS.iter().find(|(of_kafka, _)| *of_kafka == key).map(|(_, of_confluent)| *of_confluent)
        }
        let module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;";
        let jaas = module.parse().expect("the login module is Kafka's own");
        Self::issued(&|key| get(renamed(key)?), &jaas, |key| renamed(key).unwrap_or(key))
    }

    fn issued(get: Get<'_>, jaas: &JaasConfig, shown_key: fn(&str) -> &str) -> Outcome<Self> {
        let entropy = io::Entropy::from_system().map_err(|error| RegistryError::Login(error.to_string()))?;
        let settings = oauth::Settings { get: &|key| get(key), jaas, proxy: &ProxySettings::of_process() };
        match Tokens::new(&settings, io::Clock::System, entropy, io::Blocking::Threads) {
            Ok(tokens) => Ok(Self(Source::Issued(Arc::new(tokens)))),
            Err(error) => Err(RegistryError::setting(shown_key(error.key), &error.reason)),
        }
    }

    /// The value of `Authorization`.
    ///
    /// # Errors
    /// If no token is issued, or HTTP cannot carry the login.
    #[doc(hidden)]
    #[io::boxed]
    pub async fn header(&self) -> Result<HeaderValue, RegistryError> {
        let header = match &self.0 {
            Source::Given(credentials) => credentials.header(),
            Source::Issued(tokens) => {
                Credentials::Token(tokens.token().await.map_err(RegistryError::Login)?).header()
            }
        };
        let reason = "HTTP allows no colon in the name of a user, and no control character in a token";
        header.ok_or_else(|| RegistryError::Login(reason.to_owned()))
    }
}
