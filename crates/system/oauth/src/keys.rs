//! The keys that sign tokens, for listeners.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, SystemTime};

use arc_swap::ArcSwap;
use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use io::{Blocking, Clock};
use net::tls::TokenSignatures;
use security::sasl::{Authenticated, Jwks, SignedTokens, TokenError, TokenRules, TokenValidator};
use web::client::{Client, HttpAddress};

use crate::address::Location;
use crate::renewed::{Fetched, Renewed};
use crate::request::ask;
use crate::retry::Retry;
use crate::settings::{SettingError, Settings};

const URL: &str = "sasl.oauthbearer.jwks.endpoint.url";
/// Tokens with an unknown key have the keys fetched again, but not more often: everybody can write such a token.
const EXPEDITED_MS_MIN: i64 = 10_000;

/// Tokens that one of the keys at `sasl.oauthbearer.jwks.endpoint.url` has signed. [`SigningKeys::renew`] keeps up with the keys.
#[derive(Debug)]
pub struct SigningKeys {
    rules: TokenRules,
    origin: Origin,
    clock: Clock,
    blocking: Blocking,
    current: ArcSwap<SignedTokens>,
}

#[derive(Debug)]
enum Origin {
    /// With the version that was read.
    File(PathBuf, tokio::sync::Mutex<Version>),
    Service(Arc<Service>, Renewed<Arc<SignedTokens>>),
}

/// Changes with the file.
type Version = Option<(SystemTime, u64)>;

#[derive(Debug)]
struct Service {
    address: HttpAddress,
    client: Client,
    retry: Retry,
    refresh: Duration,
    rules: TokenRules,
    clock: Clock,
    /// In milliseconds since 1970.
    fetched_at_ms: AtomicI64,
}

impl SigningKeys {
    /// Reads the settings of a listener, and the file that they name. An address is asked later, by [`SigningKeys::renew`].
    ///
    /// # Errors
    /// For a setting or a file that cannot be used.
    pub fn new(
        settings: &Settings<'_>,
        rules: TokenRules,
        clock: Clock,
        blocking: Blocking,
    ) -> Result<Self, SettingError> {
        let (origin, tokens) = match settings.location(URL)? {
            Location::File(path) => {
                let version = version(&path);
                let tokens = read(&path, &rules).map_err(|reason| SettingError::new(URL, reason))?;
                (Origin::File(path, version.into()), tokens)
            }
            Location::Http(address) => {
                if !address.has_tls {
                    tracing::warn!(%address, "the keys that sign tokens are fetched without TLS: others can replace them");
                }
                const PREFIX: [&str; 2] = [
                    "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms",
                    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
                ];
                let service = Service {
                    client: settings.client(&address, &clock)?,
                    address,
                    retry: settings.retry(PREFIX[0], PREFIX[1])?,
                    refresh: settings.millis("sasl.oauthbearer.jwks.endpoint.refresh.ms", 3_600_000)?,
                    rules: rules.clone(),
                    clock: clock.clone(),
                    fetched_at_ms: AtomicI64::new(i64::MIN),
                };
                let keys = Renewed::new(clock.clone());
                (Origin::Service(Arc::new(service), keys), signed_by(Jwks::default(), &rules))
            }
        };
        Ok(Self { rules, origin, clock, blocking, current: ArcSwap::new(tokens) })
    }

    /// Sees to it that the keys are the present ones. Called before each authentication. If there are no new ones, the earlier ones stay,
    /// and the log says why.
    #[io::boxed]
    pub async fn renew(&self) {
        match &self.origin {
            Origin::File(path, known) => self.read_again(path, known).await,
            Origin::Service(service, keys) => {
                if let Ok(tokens) = keys.get(|| service.clone().fetch()).await {
                    self.current.store(tokens);
                }
            }
        }
    }

    async fn read_again(&self, path: &Path, known: &tokio::sync::Mutex<Version>) {
        let mut known = known.lock().await;
        let (path, rules, before) = (path.to_owned(), self.rules.clone(), *known);
        let read = move || {
            let version = version(&path);
            (version != before).then(|| (version, read(&path, &rules)))
        };
        let Some((version, tokens)) = self.blocking.run(read).await else { return };
        *known = version;
        match tokens {
            Ok(tokens) => {
                tracing::info!(keys = tokens.keys.len(), "the keys that sign tokens are renewed");
                self.current.store(tokens);
            }
            Err(error) => {
                tracing::error!(code = "keys-not-renewed", error, "the keys that sign tokens are not renewed")
            }
        }
    }
}

impl TokenValidator for SigningKeys {
    fn validate(&self, token: &str, now_ms: i64) -> Result<Authenticated, TokenError> {
        let verdict = self.current.load().validate(token, now_ms);
        if let (Err(TokenError::UnknownKey(_)), Origin::Service(service, keys)) = (&verdict, &self.origin) {
            // The key may be new. As in Kafka, this token is refused, and the next one is checked with the present keys.
            let age_ms = self.clock.now_ms().saturating_sub(service.fetched_at_ms.load(Ordering::Relaxed));
            if age_ms >= EXPEDITED_MS_MIN {
                keys.outdate();
            }
        }
        verdict
    }
}

impl Service {
    async fn fetch(self: Arc<Self>) -> Result<Fetched<Arc<SignedTokens>>, String> {
        let fetched = self.fetch_once().await;
        if let Err(reason) = &fetched {
            tracing::error!(
                code = "keys-not-renewed",
                address = %self.address,
                reason,
                "the keys that sign tokens are not fetched"
            );
        }
        fetched
    }

    async fn fetch_once(&self) -> Result<Fetched<Arc<SignedTokens>>, String> {
        let request = || {
            let request = Request::get(&self.address.path).body(Full::<Bytes>::default());
            request.expect("the path was part of a URL")
        };
        let answer = self.retry.run(|| ask(&self.client, &self.address, request())).await;
        let tokens = parse(&answer.map_err(|error| error.to_string())?, &self.rules)?;
        let now_ms = self.clock.now_ms();
        self.fetched_at_ms.store(now_ms, Ordering::Relaxed);
        tracing::info!(keys = tokens.keys.len(), "the keys that sign tokens are fetched");
        let refresh_ms = i64::try_from(self.refresh.as_millis()).unwrap_or(i64::MAX);
        Ok(Fetched {
            value: tokens,
            renew_at_ms: now_ms.saturating_add(refresh_ms),
            // Kafka, too, uses them until it gets others.
            expires_at_ms: i64::MAX,
        })
    }
}

fn version(path: &Path) -> Version {
    let file = std::fs::metadata(path).ok()?;
    Some((file.modified().ok()?, file.len()))
}

fn read(path: &Path, rules: &TokenRules) -> Result<Arc<SignedTokens>, String> {
    let json = std::fs::read(path).map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    parse(&json, rules).map_err(|reason| format!("{}: {reason}", path.display()))
}

fn parse(json: &[u8], rules: &TokenRules) -> Result<Arc<SignedTokens>, String> {
    let keys = Jwks::parse(json).map_err(|error| error.to_string())?;
    if keys.is_empty() {
        return Err("there is no key that can check a signature".to_owned());
    }
    Ok(signed_by(keys, rules))
}

fn signed_by(keys: Jwks, rules: &TokenRules) -> Arc<SignedTokens> {
    Arc::new(SignedTokens { rules: rules.clone(), keys, check: Arc::new(TokenSignatures) })
}
