//! SASL of the listeners: `sasl.enabled.mechanisms`, and who knows the clients of each mechanism.

use std::sync::Arc;
use std::time::Duration;

use config::{GROUPS_CLAIM, NodeConfig};
use handlers::{CheckedBy, EnabledMechanism, SaslListener, SaslListeners};
use net::NamedJaasFile;
use net::gssapi::{KerberosSettings, ReplayCache};
use oauth::{ProxySettings, Settings, SigningKeys};
use security::jaas::{JaasConfig, JaasError, LoginModule, has_initial_password};
use security::sasl::{Mechanism, TokenRules, UnsupportedMechanism};

use super::{ScramUsers, SecurityError};
use crate::Environment;

const ENABLED: &str = "sasl.enabled.mechanisms";
/// Kafka's class that accepts tokens without a signature, for tests. It is set by one of these keys.
const UNSIGNED_TOKENS: &str = "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
const CALLBACK_HANDLER: &str = "sasl.server.callback.handler.class";
const OWN_CALLBACK_HANDLER: &str = "oauthbearer.sasl.server.callback.handler.class";

/// What each listener with SASL accepts.
pub(super) fn listeners(
    config: &NodeConfig,
    environment: &Environment,
    scram_users: &Arc<ScramUsers>,
) -> Result<SaslListeners, SecurityError> {
    let replays = Arc::new(ReplayCache::default());
    let mut listeners = Vec::new();
    for listener in config.listeners.iter().filter(|listener| config.protocol(&listener.name).uses_sasl()) {
        listeners.push((
            listener.name.clone(),
            of_listener(config, environment, &listener.name, scram_users, &replays)?,
        ));
    }
    Ok(SaslListeners::new(listeners, environment.clock.clone(), environment.entropy.clone()))
}

fn of_listener(
    config: &NodeConfig,
    environment: &Environment,
    listener: &str,
    scram_users: &Arc<ScramUsers>,
    replays: &Arc<ReplayCache>,
) -> Result<SaslListener, SecurityError> {
    let number = |key: &str, default: i64| -> Result<i64, SecurityError> {
        let Some(text) = config.setting_of_listener(listener, key) else { return Ok(default) };
        text.parse().map_err(|_| error(key, format!("{text:?} is not a number")))
    };
    let names = config.setting_of_listener(listener, ENABLED).unwrap_or("GSSAPI");
    let mut mechanisms = Vec::new();
    for name in names.split(',').map(str::trim).filter(|name| !name.is_empty()) {
        let mechanism: Mechanism =
            name.parse().map_err(|unknown: UnsupportedMechanism| error(ENABLED, unknown.to_string()))?;
        let reauth_key = format!("{}.connections.max.reauth.ms", mechanism.name().to_lowercase());
        let common = number("connections.max.reauth.ms", 0)?;
        mechanisms.push(EnabledMechanism {
            checked_by: checked_by(config, environment, listener, mechanism, scram_users, replays)?,
            reauth_ms_max: number(&reauth_key, common)?,
        });
    }
    if mechanisms.is_empty() {
        return Err(error(ENABLED, format!("the listener {listener} needs at least one")));
    }
    let delay_ms = number("connection.failed.authentication.delay.ms", 100)?;
    Ok(SaslListener {
        mechanisms,
        message_bytes_max: usize::try_from(number("sasl.server.max.receive.size", 524_288)?).unwrap_or(0),
        refusal_delay: Duration::from_millis(u64::try_from(delay_ms).unwrap_or(0)),
    })
}

fn checked_by(
    config: &NodeConfig,
    environment: &Environment,
    listener: &str,
    mechanism: Mechanism,
    scram_users: &Arc<ScramUsers>,
    replays: &Arc<ReplayCache>,
) -> Result<CheckedBy, SecurityError> {
    if let Mechanism::Scram(mechanism) = mechanism {
        return Ok(CheckedBy::Scram(mechanism, scram_users.clone()));
    }
    let key = jaas_key(listener, mechanism);
    let Some(jaas) = jaas(config, listener, mechanism)? else {
        return Err(missing(&key, mechanism, ENABLED));
    };
    Ok(match mechanism {
        Mechanism::OauthBearer => match signed_tokens(config, environment, listener, &jaas)? {
            Some(keys) => CheckedBy::SignedTokens(Arc::new(keys)),
            None => {
                let mut tokens =
                    jaas.unsecured_tokens().map_err(|invalid| error(&key, invalid.to_string()))?;
                tokens.groups_claim =
                    setting_of_tokens(config, listener, GROUPS_CLAIM).filter(|claim| !claim.is_empty());
                CheckedBy::UnsecuredTokens(Arc::new(tokens))
            }
        },
        Mechanism::Gssapi => {
            let get = |key: &'static str| config.setting_of_listener(listener, key).map(str::to_owned);
            let (clock, blocking) = (environment.clock.clone(), environment.blocking);
            let keys = KerberosSettings { get: &get, jaas: &jaas, clock, blocking }.listener(replays.clone());
            CheckedBy::Kerberos(Arc::new(keys.map_err(|reason| error(&key, reason))?))
        }
        _ if has_initial_password(config.properties.iter()) => {
            CheckedBy::Plain(Arc::new(jaas.users().with_initial_password(scram_users.clone())))
        }
        _ => CheckedBy::Plain(Arc::new(jaas.users())),
    })
}

/// Who may sign tokens, and what they have to say; `None` if the settings ask for tokens without a signature.
fn signed_tokens(
    config: &NodeConfig,
    environment: &Environment,
    listener: &str,
    jaas: &JaasConfig,
) -> Result<Option<SigningKeys>, SecurityError> {
    const KEYS: &str = "sasl.oauthbearer.jwks.endpoint.url";
    const SKEW: &str = "sasl.oauthbearer.clock.skew.seconds";
    let get = |key: &'static str| setting_of_tokens(config, listener, key).filter(|value| !value.is_empty());
    if get(KEYS).is_none() {
        let handler = get(OWN_CALLBACK_HANDLER).or_else(|| get(CALLBACK_HANDLER));
        if handler.is_some_and(|class| class.trim() == UNSIGNED_TOKENS) {
            return Ok(None);
        }
        let own_key = format!("listener.name.{}.{OWN_CALLBACK_HANDLER}", listener.to_lowercase());
        let reason = format!(
            "OAUTHBEARER on the listener {listener} needs the keys that sign tokens. For tests only, \
             {own_key}={UNSIGNED_TOKENS} accepts unsigned tokens, with which anyone can be any user"
        );
        return Err(error(KEYS, reason));
    }
    let defaults = TokenRules::default();
    let audience = get("sasl.oauthbearer.expected.audience").unwrap_or_default();
    let audience = audience.split(',').map(str::trim).filter(|name| !name.is_empty());
    let is_true = |key| get(key).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"));
    let rules = TokenRules {
        audience: audience.map(str::to_owned).collect(),
        allows_any_audience: is_true("sasl.oauthbearer.allow.unverified.audience"),
        issuer: get("sasl.oauthbearer.expected.issuer"),
        clock_skew_s: match get(SKEW) {
            Some(text) => {
                text.parse().map_err(|_| error(SKEW, format!("{text:?} is not a number of seconds")))?
            }
            None => defaults.clock_skew_s,
        },
        scope_claim: get("sasl.oauthbearer.scope.claim.name").unwrap_or(defaults.scope_claim),
        sub_claim: get("sasl.oauthbearer.sub.claim.name").unwrap_or(defaults.sub_claim),
        groups_claim: get(GROUPS_CLAIM),
    };
    for (party, is_settled) in [
        ("audience", !rules.audience.is_empty() || rules.allows_any_audience),
        ("issuer", rules.issuer.is_some() || is_true("sasl.oauthbearer.allow.unverified.issuer")),
    ] {
        if !is_settled {
            let reason = format!(
                "OAUTHBEARER on the listener {listener} needs it; sasl.oauthbearer.allow.unverified.{party}=true accepts \
                 tokens with any {party}"
            );
            return Err(error(&format!("sasl.oauthbearer.expected.{party}"), reason));
        }
    }
    let settings = Settings { get: &get, jaas, proxy: &ProxySettings::of_process() };
    let keys = SigningKeys::new(&settings, rules, environment.clock.clone(), environment.blocking);
    Ok(Some(keys.map_err(|invalid| error(invalid.key, invalid.reason))?))
}

/// The value of a key about tokens that applies to a listener.
pub(super) fn setting_of_tokens(config: &NodeConfig, listener: &str, key: &str) -> Option<String> {
    // Kafka has this key only for clients.
    let value = config.setting_of_listener(listener, key).filter(|_| !key.ends_with(".header.urlencode"));
    value.map(str::to_owned)
}

/// The key with the login module of a listener and a mechanism.
pub(super) fn jaas_key(listener: &str, mechanism: Mechanism) -> String {
    let (listener, mechanism) = (listener.to_lowercase(), mechanism.name().to_lowercase());
    format!("listener.name.{listener}.{mechanism}.sasl.jaas.config")
}

/// The login module of a listener and a mechanism: in the settings, or else in the JAAS file.
pub(super) fn jaas(
    config: &NodeConfig,
    listener: &str,
    mechanism: Mechanism,
) -> Result<Option<JaasConfig>, SecurityError> {
    let key = jaas_key(listener, mechanism);
    let expected = LoginModule::of(mechanism);
    let jaas = match config.properties.get(&key) {
        Some(text) => text.parse().map_err(|invalid: JaasError| error(&key, invalid.to_string()))?,
        None => {
            let file = NamedJaasFile::of_process().map_err(|reason| error(&key, reason))?;
            let found = file.and_then(|file| file.modules.of_listener(listener, expected).cloned());
            let Some(jaas) = found else { return Ok(None) };
            jaas
        }
    };
    if jaas.module() != expected {
        return Err(error(&key, format!("its login module is not the one of {mechanism}")));
    }
    for option in jaas.unknown_options() {
        tracing::warn!(key, option, "the login module does not have this option: it is ignored");
    }
    Ok(Some(jaas))
}

/// Why a listener without a login module cannot be used.
pub(super) fn missing(key: &str, mechanism: Mechanism, mechanism_key: &str) -> SecurityError {
    let place = match NamedJaasFile::of_process() {
        Ok(Some(file)) => format!(", or its login module in the section KafkaServer of {}", file.path),
        _ => String::new(),
    };
    if mechanism == Mechanism::Gssapi {
        let others = "the other mechanisms are PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER";
        return error(mechanism_key, format!("GSSAPI (Kerberos, the default) needs {key}{place}; {others}"));
    }
    error(key, format!("{mechanism} needs it{place}"))
}

fn error(key: &str, reason: String) -> SecurityError {
    SecurityError { key: key.to_owned(), reason }
}
