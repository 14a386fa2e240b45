//! The mechanisms by their names.

use std::fmt;
use std::str::FromStr;

use super::scram::ScramMechanism;

/// A way to say who one is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Mechanism {
    /// Name and password in clear text (RFC 4616).
    Plain,
    /// Proof of a password that the server does not know (RFC 5802).
    Scram(ScramMechanism),
    /// A token that somebody else has signed (RFC 7628).
    OauthBearer,
    /// A Kerberos ticket (RFC 4752). It is Kafka's default.
    Gssapi,
}

/// A mechanism that this program does not have.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the SASL mechanism {0} is not supported: there are PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI"
)]
pub struct UnsupportedMechanism(pub String);

impl Mechanism {
    /// Every mechanism.
    pub const ALL: &'static [Self] = &[
        Self::Plain,
        Self::Scram(ScramMechanism::Sha256),
        Self::Scram(ScramMechanism::Sha512),
        Self::OauthBearer,
        Self::Gssapi,
    ];

    /// Its name, as in `sasl.enabled.mechanisms` and in SaslHandshake.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Plain => "PLAIN",
            Self::Scram(mechanism) => mechanism.name(),
            Self::OauthBearer => "OAUTHBEARER",
            Self::Gssapi => "GSSAPI",
        }
    }
}

impl fmt::Display for Mechanism {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FromStr for Mechanism {
    type Err = UnsupportedMechanism;

    fn from_str(name: &str) -> Result<Self, UnsupportedMechanism> {
        let known = Self::ALL.iter().copied().find(|mechanism| mechanism.name() == name);
        known.ok_or_else(|| UnsupportedMechanism(name.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mechanism_is_known_by_its_exact_name() {
        for mechanism in Mechanism::ALL {
            assert_eq!(mechanism.name().parse(), Ok(*mechanism));
        }
        for name in ["GS2-KRB5", "plain", "SCRAM-SHA-1", ""] {
            assert_eq!(name.parse::<Mechanism>(), Err(UnsupportedMechanism(name.to_owned())));
        }
    }
}
