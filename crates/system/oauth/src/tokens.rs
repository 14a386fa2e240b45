//! The token with which this side logs in.

use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;

use io::{Blocking, Clock, Entropy};
use net::client::TokenSource;
use security::Secret;
use security::sasl::TokenLifetime;
use serde_json::Value;
use web::client::{Client, HttpAddress};

use crate::address::Location;
use crate::grant::Grant;
use crate::renewed::{Fetched, Renewed};
use crate::request::ask;
use crate::retry::Retry;
use crate::settings::{SettingError, Settings};
use crate::unsecured::UnsecuredLogin;

const URL: &str = "sasl.oauthbearer.token.endpoint.url";

/// Gives the tokens of logins: those in a file, which is read at each login, or those of a service, which are kept until a part of their
/// lifetime is over. For tests, the login module can name the user, and nobody signs the token.
#[derive(Debug)]
pub struct Tokens {
    source: Source,
    blocking: Blocking,
}

#[derive(Debug)]
enum Source {
    File(PathBuf),
    Service(Arc<Service>, Renewed<Secret>),
    Unsecured(UnsecuredLogin, Clock),
}

#[derive(Debug)]
struct Service {
    address: HttpAddress,
    client: Client,
    grant: Grant,
    retry: Retry,
    renewal: Renewal,
    clock: Clock,
    entropy: Entropy,
}

/// `sasl.login.refresh.*`: when a token is renewed.
#[derive(Clone, Copy, Debug)]
struct Renewal {
    /// The part of its lifetime after which it is.
    factor: f64,
    /// The random part of its lifetime by which it is later.
    jitter: f64,
    period_s_min: i64,
    buffer_s: i64,
}

impl Tokens {
    /// Reads the settings of a login, and the certificates for the service.
    ///
    /// # Errors
    /// For the first setting that cannot be used.
    pub fn new(
        settings: &Settings<'_>,
        clock: Clock,
        entropy: Entropy,
        blocking: Blocking,
    ) -> Result<Self, SettingError> {
        if settings.text(URL).is_none()
            && let Some(login) = UnsecuredLogin::read(settings.jaas)?
        {
            return Ok(Self { source: Source::Unsecured(login, clock), blocking });
        }
        let source = match settings.location(URL)? {
            Location::File(path) => Source::File(path),
            Location::Http(address) => {
                let token = Renewed::new(clock.clone());
                let service = Service {
                    client: settings.client(&address, &clock)?,
                    grant: Grant::read(settings)?,
                    retry: settings
                        .retry("sasl.login.retry.backoff.ms", "sasl.login.retry.backoff.max.ms")?,
                    renewal: Renewal::read(settings)?,
                    address,
                    clock,
                    entropy,
                };
                Source::Service(Arc::new(service), token)
            }
        };
        Ok(Self { source, blocking })
    }
}

impl TokenSource for Tokens {
    fn token(&self) -> Pin<Box<dyn Future<Output = Result<Secret, String>> + Send + '_>> {
        Box::pin(async move {
            match &self.source {
                Source::File(path) => {
                    let path = path.clone();
                    let read = move || match std::fs::read_to_string(&path) {
                        Ok(token) => Ok(Secret::from(token.trim())),
                        Err(error) => Err(format!("cannot read the token in {}: {error}", path.display())),
                    };
                    self.blocking.run(read).await
                }
                Source::Unsecured(login, clock) => Ok(login.token(clock.now_ms())),
                Source::Service(service, token) => {
                    let token = token.get(|| service.clone().fetch(self.blocking)).await;
                    token.map_err(|reason| format!("there is no token from {}: {reason}", service.address))
                }
            }
        })
    }
}

impl Service {
    async fn fetch(self: Arc<Self>, blocking: Blocking) -> Result<Fetched<Secret>, String> {
        let fetched = self.fetch_once(blocking).await;
        if let Err(reason) = &fetched {
            // An earlier token may still be good, so that nobody else tells it.
            tracing::warn!(address = %self.address, reason, "there is no new token");
        }
        fetched
    }

    async fn fetch_once(self: &Arc<Self>, blocking: Blocking) -> Result<Fetched<Secret>, String> {
        let this = self.clone();
        let request =
            blocking.run(move || this.grant.request(&this.address, &this.clock, &this.entropy)).await?;
        let answer = self.retry.run(|| ask(&self.client, &self.address, request.clone())).await;
        let token = token(&answer.map_err(|error| error.to_string())?)?;
        let lifetime = TokenLifetime::of(token.reveal());
        let lifetime = lifetime.map_err(|error| format!("its token cannot be used: {error}"))?;
        let now_ms = self.clock.now_ms();
        let random = self.entropy.below(1 << 32) as f64 / (1_u64 << 32) as f64;
        Ok(Fetched {
            value: token,
            renew_at_ms: self.renewal.at_ms(lifetime, now_ms, random),
            expires_at_ms: lifetime.expires_at_ms,
        })
    }
}

/// The token in an answer (RFC 6749). Some services only have `id_token`, which Kafka takes, too.
fn token(answer: &[u8]) -> Result<Secret, String> {
    let answer: Value = serde_json::from_slice(answer).map_err(|_| "its response is not JSON".to_owned())?;
    let token = ["access_token", "id_token"].iter().find_map(|name| answer.get(name)?.as_str());
    token.map(Secret::from).ok_or_else(|| "its response has no access_token".to_owned())
}

impl Renewal {
    fn read(settings: &Settings<'_>) -> Result<Self, SettingError> {
        Ok(Self {
            factor: settings.parsed("sasl.login.refresh.window.factor", 0.8)?,
            jitter: settings.parsed("sasl.login.refresh.window.jitter", 0.05)?,
            period_s_min: settings.parsed("sasl.login.refresh.min.period.seconds", 60)?,
            buffer_s: settings.parsed("sasl.login.refresh.buffer.seconds", 300)?,
        })
    }

    /// When a token that came now is renewed. As in Kafka, the limits do not apply to one for which there is no time between them.
    fn at_ms(self, lifetime: TokenLifetime, now_ms: i64, random: f64) -> i64 {
        let begin_ms = lifetime.issued_at_ms.unwrap_or(now_ms).min(now_ms);
        let length_ms = lifetime.expires_at_ms.saturating_sub(begin_ms) as f64;
        let wanted_ms = begin_ms.saturating_add((length_ms * (self.factor + self.jitter * random)) as i64);
        let earliest_ms = now_ms.saturating_add(self.period_s_min.saturating_mul(1000));
        let latest_ms = lifetime.expires_at_ms.saturating_sub(self.buffer_s.saturating_mul(1000));
        if earliest_ms > latest_ms { wanted_ms } else { wanted_ms.clamp(earliest_ms, latest_ms) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_renewed_before_it_expires() {
        let renewal = Renewal { factor: 0.8, jitter: 0.05, period_s_min: 60, buffer_s: 300 };
        let at_s = |length_s: i64, random| {
            let lifetime = TokenLifetime { issued_at_ms: Some(0), expires_at_ms: length_s * 1000 };
            renewal.at_ms(lifetime, 0, random) / 1000
        };
        assert_eq!((at_s(3600, 0.0), at_s(3600, 1.0)), (2880, 3060));
        assert_eq!(at_s(1000, 0.0), 700, "300 s remain");
        assert_eq!(at_s(100, 0.0), 80, "there is no time between the limits");
    }

    #[test]
    fn an_answer_without_a_token_is_told() {
        assert_eq!(token(br#"{"access_token":"a","id_token":"b"}"#).expect("a token").reveal(), "a");
        assert_eq!(token(br#"{"id_token":"b"}"#).expect("a token").reveal(), "b");
        for wrong in [&b"<html>"[..], b"", b"{}", br#"{"access_token":7}"#] {
            assert!(token(wrong).is_err(), "{wrong:?}");
        }
    }
}
