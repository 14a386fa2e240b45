//! Single sign-on by OpenID Connect: the flow with an authorization code and PKCE (RFC 7636).
//!
//! *Invariant:* the console believes no claim. It passes the access token to the brokers, which check it and know the user and the groups.
//! *Invariant:* a login that has begun costs the console no memory: its verifier is in a cookie of that browser.

use std::sync::{Arc, Weak};
use std::time::Duration;

use client::Secret;
use config::Properties;
use io::{BoxFuture, Clock};
use net::client::{SaslLogin, TokenSource};
use net::tls::{ClientTls, TlsSettings};
use registry_client::Credentials;
use serde_json::Value;
use sha2::{Digest, Sha256};
use terminal::failure::{Failure, FailureClass};
use tokio::runtime::Handle;
use tokio::time::Instant;
use types::{Mutex, base64};
use web::client::{Client, HttpAddress, ProxySettings, Reach, Request, header};

use super::refused;
use crate::query::Query;
use crate::services::ServiceAccess;

const PREFIX: &str = "oidc.";
const KEYS: [&str; 7] =
    ["issuer.url", "client.id", "client.secret", "scope", "audience", "resource", "user.claim"];
const TIMEOUT: Duration = Duration::from_secs(10);
/// The life of a token whose provider does not tell it.
const LIFE: Duration = Duration::from_secs(300);

/// The provider of a console.
pub struct SignOn {
    issuer: String,
    client_id: String,
    client_secret: Option<Secret>,
    /// The scope, and what chooses the audience of tokens.
    wishes: Query,
    user_claim: String,
    tls: Option<ClientTls>,
    /// Of the authorization and of tokens, once the provider has told them.
    endpoints: Mutex<Option<(String, String)>>,
}

/// The tokens of one session.
pub(crate) struct Grant {
    provider: Arc<SignOn>,
    user: String,
    /// Held during a renewal, because a refresh token may be valid only once.
    renewal: tokio::sync::Mutex<()>,
    tokens: Mutex<Tokens>,
    services: Mutex<Weak<ServiceAccess>>,
}

#[derive(Clone)]
struct Tokens {
    access: Secret,
    refresh: Option<Secret>,
    renews_at: Instant,
    ends_at: Instant,
}

impl SignOn {
    /// Whether [`Self::read`] takes this key.
    pub fn knows(key: &str) -> bool {
        key.strip_prefix(PREFIX).is_some_and(|key| KEYS.contains(&key) || key.starts_with("ssl.truststore."))
    }

    /// Reads the keys `oidc.*`; `None` if there are none. Nothing connects.
    ///
    /// # Errors
    /// Names the key that is missing or cannot be used.
    pub fn read(file: &Properties) -> Result<Option<Self>, String> {
        if !file.iter().any(|(key, _)| key.starts_with(PREFIX)) {
            return Ok(None);
        }
        let get = |key: &str| {
            file.get(&format!("{PREFIX}{key}")).map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned)
        };
        let needed = |key| get(key).ok_or(format!("{PREFIX}{key} needs a value"));
        let issuer = needed("issuer.url")?;
        let has_tls =
            confidential(&issuer).map_err(|reason| format!("{PREFIX}issuer.url: {reason}"))?.has_tls;
        let tls = has_tls
            .then(|| TlsSettings::read(get).and_then(|it| ClientTls::new(it, Clock::System)))
            .transpose();
        let scope = Query::of("scope", get("scope").as_deref().unwrap_or("openid"));
        Ok(Some(Self {
            issuer,
            client_id: needed("client.id")?,
            client_secret: get("client.secret").map(Secret::from),
            wishes: ["audience", "resource"]
                .into_iter()
                .fold(scope, |query, key| query.with(key, get(key).unwrap_or_default())),
            user_claim: get("user.claim").unwrap_or("sub".to_owned()),
            tls: tls.map_err(|error| format!("{PREFIX}ssl.*: {error}"))?,
            endpoints: Mutex::default(),
        }))
    }

    /// The challenge of a verifier, which is also the `state` of its login.
    pub(crate) fn challenge(verifier: &str) -> String {
        base64::encode_url(&Sha256::digest(verifier))
    }

    /// Where a browser goes to log in. It returns to `callback`.
    pub(crate) async fn entrance(&self, verifier: &str, callback: &str) -> Result<String, Failure> {
        let (url, challenge) = (self.endpoints().await?.0, Self::challenge(verifier));
        let query = self
            .wishes
            .clone()
            .with("response_type", "code")
            .with("client_id", &self.client_id)
            .with("redirect_uri", callback);
        let query = query
            .with("state", &challenge)
            .with("code_challenge", &challenge)
            .with("code_challenge_method", "S256");
        Ok(format!("{url}{}{}", if url.contains('?') { '&' } else { '?' }, query.encoded()))
    }

    /// Exchanges the code with which a browser has returned.
    pub(crate) async fn redeem(
        self: &Arc<Self>,
        answer: &Query,
        verifier: &str,
        callback: &str,
    ) -> Result<Arc<Grant>, Failure> {
        if answer.text("state") != Self::challenge(verifier)
            || answer.get("iss").is_some_and(|it| !self.is_issuer(it))
        {
            return Err(refused("this response is not for the login that this browser started; try again"));
        }
        let Some(code) = answer.get("code") else {
            return Err(refused(&format!(
                "the provider says: {:.100} {:.300}",
                answer.text("error"),
                answer.text("error_description")
            )));
        };
        let form = Query::of("grant_type", "authorization_code")
            .with("code", code)
            .with("code_verifier", verifier)
            .with("redirect_uri", callback);
        let tokens = self.tokens(form).await?;
        let claims =
            tokens.access.reveal().split('.').nth(1).and_then(base64::decode_url).unwrap_or_default();
        let claims: Value = serde_json::from_slice(&claims).unwrap_or_default();
        let Some(user) = claims[&self.user_claim].as_str() else {
            let help = "many providers issue a JWT only for an oidc.audience or an oidc.resource";
            return Err(refused(&format!(
                "the access token is no JWT with the claim {}; {help}",
                self.user_claim
            )));
        };
        let (provider, user) = (self.clone(), user.to_owned());
        Ok(Arc::new(Grant {
            provider,
            user,
            renewal: Default::default(),
            tokens: Mutex::new(tokens),
            services: Mutex::default(),
        }))
    }

    fn is_issuer(&self, url: &str) -> bool {
        url.trim_end_matches('/') == self.issuer.trim_end_matches('/')
    }

    async fn endpoints(&self) -> Result<(String, String), Failure> {
        if let Some(known) = self.endpoints.lock().clone() {
            return Ok(known);
        }
        let told = self
            .ask(&format!("{}/.well-known/openid-configuration", self.issuer.trim_end_matches('/')), None)
            .await?;
        let text = |name: &str| told[name].as_str().unwrap_or_default().to_owned();
        if !self.is_issuer(&text("issuer")) {
            return Err(failed(&format!(
                "it calls itself {:.200}, which is not oidc.issuer.url",
                text("issuer")
            )));
        }
        confidential(&text("authorization_endpoint"))
            .map_err(|reason| failed(&format!("authorization_endpoint: {reason}")))?;
        Ok(self.endpoints.lock().insert((text("authorization_endpoint"), text("token_endpoint"))).clone())
    }

    async fn tokens(&self, form: Query) -> Result<Tokens, Failure> {
        let form = form.with("client_id", &self.client_id).with("resource", self.wishes.text("resource"));
        let (began, told) = (Instant::now(), self.ask(&self.endpoints().await?.1, Some(form)).await?);
        let life = told["expires_in"]
            .as_u64()
            .map_or(LIFE, |seconds| Duration::from_secs(seconds.min(u32::MAX.into())));
        Ok(Tokens {
            access: told["access_token"]
                .as_str()
                .ok_or_else(|| failed("its response has no access token"))?
                .into(),
            refresh: told["refresh_token"].as_str().map(Secret::from),
            renews_at: began + life * 3 / 4,
            ends_at: began + life,
        })
    }

    /// A GET, or a POST of a form with the login of the console.
    #[io::boxed]
    async fn ask(&self, url: &str, form: Option<Query>) -> Result<Value, Failure> {
        let address = confidential(url).map_err(|reason| failed(&reason))?;
        let client = Client {
            tls: self.tls.clone().filter(|_| address.has_tls),
            proxy: ProxySettings::of_process().on_the_way_to(&address).map_err(|reason| failed(&reason))?,
            reach: Reach::Services,
            connect_timeout: TIMEOUT,
            answer_timeout: TIMEOUT,
        };
        if address.has_tls && client.tls.is_none() {
            return Err(failed("an issuer without TLS names an address with TLS"));
        }
        let mut request = Request::get(&address.path).header(header::ACCEPT, "application/json");
        if form.is_some() {
            request =
                request.method("POST").header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
            if let Some(secret) = &self.client_secret {
                let [id, secret] = [&self.client_id, secret.reveal()]
                    .map(|it| String::from_iter(form_urlencoded::byte_serialize(it.as_bytes())));
                request = request.header(
                    header::AUTHORIZATION,
                    format!("Basic {}", base64::encode(format!("{id}:{secret}").as_bytes())),
                );
            }
        }
        let request = request
            .body(form.map(|form| form.encoded()).unwrap_or_default().into())
            .map_err(|it| failed(&it.to_string()))?;
        let response = client.send(&address, request).await.map_err(|error| failed(&error.to_string()))?;
        let told: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        match (response.status(), told["error"].as_str()) {
            (status, _) if status.is_success() => Ok(told),
            (status, Some(error)) if status.is_client_error() => Err(refused(&format!(
                "the provider says: {error:.100} {:.300}",
                told["error_description"].as_str().unwrap_or_default()
            ))),
            (status, _) => Err(failed(&format!("it responds with {status}"))),
        }
    }
}

impl Grant {
    /// The name for pages and the audit trail.
    pub(crate) fn user(&self) -> &str {
        &self.user
    }

    pub(crate) fn login(self: &Arc<Self>) -> SaslLogin {
        SaslLogin::OauthBearer { tokens: self.clone(), extensions: Default::default() }
    }

    /// Gives the services this token, and each later one.
    pub(crate) fn serve(&self, services: &Arc<ServiceAccess>) {
        services.renew(Credentials::Token(self.tokens.lock().access.clone()));
        *self.services.lock() = Arc::downgrade(services);
    }

    /// Renews the token if it is due. The call blocks.
    pub(crate) fn keep_fresh(&self, runtime: &Handle) {
        drop(connection::block_in(runtime, self.token()));
    }

    /// Whether the token has expired. The brokers may still serve the open connections.
    pub(crate) fn has_ended(&self) -> bool {
        self.tokens.lock().ends_at <= Instant::now()
    }
}

impl TokenSource for Grant {
    fn token(&self) -> BoxFuture<'_, Result<Secret, String>> {
        Box::pin(async {
            let _turn = self.renewal.lock().await;
            let present = self.tokens.lock().clone();
            if let Some(refresh) = present.refresh.filter(|_| present.renews_at <= Instant::now()) {
                match self
                    .provider
                    .tokens(Query::of("grant_type", "refresh_token").with("refresh_token", refresh.reveal()))
                    .await
                {
                    Ok(new) => {
                        self.services
                            .lock()
                            .upgrade()
                            .inspect(|it| it.renew(Credentials::Token(new.access.clone())));
                        *self.tokens.lock() =
                            Tokens { refresh: new.refresh.clone().or(Some(refresh)), ..new };
                    }
                    Err(failure) if failure.is_denied() => self.tokens.lock().refresh = None,
                    Err(failure) => tracing::warn!(%failure, "the token of a session is not renewed"),
                }
            }
            // The brokers refuse a token that has expired, which ends the session.
            Ok(self.tokens.lock().access.clone())
        })
    }
}

/// An address to which secrets may go.
fn confidential(url: &str) -> Result<HttpAddress, String> {
    let address = HttpAddress::parse(url).map_err(|error| error.to_string())?;
    let is_loopback = address.host == "localhost"
        || address.host.parse().is_ok_and(|it: std::net::IpAddr| it.is_loopback());
    if address.has_tls || is_loopback {
        Ok(address)
    } else {
        Err("expected https://, or a loopback address".to_owned())
    }
}

fn failed(reason: &str) -> Failure {
    Failure::new(FailureClass::Unanswered, "unanswered", format!("the provider of single sign-on: {reason}"))
}
