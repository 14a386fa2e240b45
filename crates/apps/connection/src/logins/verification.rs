//! Asks a cluster whether it accepts a password or a token.

use client::admin::{Admin, FencedBrokers};
use client::{ClientConfig, ClientError, ErrorCause, NetworkClient, Secret};
use net::client::SaslLogin;
use security::sasl::{Mechanism, ScramMechanism};
use terminal::failure::Failure;
use types::SecurityProtocol;

use crate::randomness::entropy;

const PROTOCOL: &str = "security.protocol";

/// Whether a password that SCRAM has refused is tried with PLAIN, which sends the password itself. A cluster without SCRAM always gets PLAIN.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlainFallback {
    /// PLAIN is tried.
    Allowed,
    /// The refusal is final.
    Forbidden,
}

impl PlainFallback {
    /// `Allowed` if these client settings choose TLS or PLAIN.
    pub fn of(settings: &[(String, String)]) -> Self {
        let has_tls = protocol(settings).is_some_and(SecurityProtocol::uses_tls);
        if has_tls || get(settings, "sasl.mechanism") == Some("PLAIN") {
            Self::Allowed
        } else {
            Self::Forbidden
        }
    }
}

/// Whether the SASL mechanism with this name uses a password.
pub fn takes_password(mechanism: &str) -> bool {
    matches!(mechanism.parse(), Ok(Mechanism::Plain | Mechanism::Scram(_)))
}

/// Client settings without SASL, for a configuration that gets the login of a user later.
pub fn without_login(settings: &[(String, String)]) -> Vec<(String, String)> {
    let mut own: Vec<_> = settings.iter().filter(|(key, _)| !key.starts_with("sasl.")).cloned().collect();
    if let Some(protocol) = protocol(settings) {
        own.retain(|(key, _)| key != PROTOCOL);
        own.push((PROTOCOL.to_owned(), if protocol.uses_tls() { "SSL" } else { "PLAINTEXT" }.to_owned()));
    }
    own
}

pub(super) fn protocol(settings: &[(String, String)]) -> Option<SecurityProtocol> {
    // Clients accept lower case, too. A protocol that was missed here would turn the logins off.
    SecurityProtocol::find(&get(settings, PROTOCOL)?.to_ascii_uppercase())
}

fn get<'a>(settings: &'a [(String, String)], key: &str) -> Option<&'a str> {
    settings.iter().rfind(|(name, _)| name == key).map(|(_, value)| value.trim())
}

/// Logs in with SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN, in this order. Returns the connected client; `None` if the cluster refuses the password.
///
/// # Errors
/// If the cluster does not answer.
#[io::boxed]
pub async fn verify_password(
    config: &ClientConfig,
    user: &str,
    password: &Secret,
    plain: PlainFallback,
) -> Result<Option<Admin>, Failure> {
    let is_possible = |text: &str| (1..=4096).contains(&text.len()) && !text.contains(char::is_control);
    if !is_possible(user) || !is_possible(password.reveal()) {
        return Ok(None);
    }
    let mut has_scram = false;
    for mechanism in [ScramMechanism::Sha512, ScramMechanism::Sha256] {
        let login = SaslLogin::Scram {
            mechanism,
            user: user.to_owned(),
            password: password.clone(),
            entropy: entropy()?,
        };
        match connect(config.clone().with_login(login)).await {
            Err(error) if error.is_login_refused() => {
                has_scram |= !matches!(error.known_cause(), Some(ErrorCause::MechanismRefused(_)));
            }
            connected => return Ok(Some(connected?)),
        }
    }
    if has_scram && plain == PlainFallback::Forbidden {
        return Ok(None);
    }
    verify(config.clone().with_login(SaslLogin::Plain { user: user.to_owned(), password: password.clone() }))
        .await
}

/// Whether the cluster accepts a password with this one mechanism.
///
/// # Errors
/// If the cluster does not respond.
#[io::boxed]
pub async fn verify_scram(
    config: &ClientConfig,
    mechanism: ScramMechanism,
    user: &str,
    password: &Secret,
) -> Result<bool, Failure> {
    let login = SaslLogin::Scram {
        mechanism,
        user: user.to_owned(),
        password: password.clone(),
        entropy: entropy()?,
    };
    Ok(verify(config.clone().with_login(login)).await?.is_some())
}

/// Same as [`verify_password`], for the login that `config` has.
pub(super) async fn verify(config: ClientConfig) -> Result<Option<Admin>, Failure> {
    match connect(config).await {
        Err(error) if error.is_login_refused() => Ok(None),
        connected => Ok(Some(connected?)),
    }
}

async fn connect(config: ClientConfig) -> Result<Admin, ClientError> {
    let admin = Admin::new(NetworkClient::new(config));
    match admin.describe_cluster(FencedBrokers::Excluded).await {
        // A broker answers DescribeCluster only after authentication, so an error code in the response also proves a successful login.
        Ok(_) | Err(ClientError::Server { .. }) => Ok(admin),
        Err(error) => Err(error),
    }
}
