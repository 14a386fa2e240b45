//! Tokens without a signature, for tests alone: everybody can write them. As Kafka's
//! `OAuthBearerUnsecuredValidatorCallbackHandler` checks them.

use serde_json::Value;

use super::claims::{Claims, wrong};
use super::{TokenError, TokenValidator};
use crate::sasl::server::Authenticated;
use crate::{Principal, base64};

/// The options `unsecuredValidator…` of the login module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnsecuredTokens {
    /// `unsecuredValidatorPrincipalClaimName`.
    pub principal_claim: String,
    /// `unsecuredValidatorScopeClaimName`.
    pub scope_claim: String,
    /// `unsecuredValidatorRequiredScope`: a token needs all of them.
    pub required_scopes: Vec<String>,
    /// `unsecuredValidatorAllowableClockSkewMs`.
    pub clock_skew_ms: u32,
    /// `milena.user.groups.claim`.
    pub groups_claim: Option<String>,
}

impl Default for UnsecuredTokens {
    fn default() -> Self {
        Self {
            principal_claim: "sub".to_owned(),
            scope_claim: "scope".to_owned(),
            required_scopes: Vec::new(),
            clock_skew_ms: 0,
            groups_claim: None,
        }
    }
}

impl TokenValidator for UnsecuredTokens {
    fn validate(&self, token: &str, now_ms: i64) -> Result<Authenticated, TokenError> {
        let parts: Vec<&str> = token.splitn(4, '.').collect();
        let &[header, claims, ""] = &parts[..] else {
            return Err(TokenError::Malformed("expected two parts and an empty signature"));
        };
        let parse = |part| {
            let json = base64::decode_any(part).ok_or(TokenError::Malformed("expected base64"))?;
            Claims::parse(&json)
        };
        let (header, claims) = (parse(header)?, parse(claims)?);
        let algorithm = header.text("alg")?.unwrap_or_default();
        if algorithm != "none" {
            return Err(TokenError::Algorithm(algorithm.to_owned()));
        }
        let expires_at_ms = self.check_times(&claims, now_ms)?;
        let user = claims.value(&self.principal_claim).and_then(text);
        let user = user.filter(|it| !it.trim().is_empty()).ok_or_else(|| wrong(&self.principal_claim))?;
        let scopes = self.scopes(&claims)?;
        if self.required_scopes.iter().any(|required| !scopes.contains(required)) {
            return Err(TokenError::Scope(self.required_scopes.clone()));
        }
        let groups = self.groups_claim.as_deref().map(|claim| claims.groups(claim)).transpose()?;
        Ok(Authenticated { groups, ..Authenticated::new(Principal::user(user), Some(expires_at_ms)) })
    }
}

impl UnsecuredTokens {
    /// The rules from the options of the login module. Kafka ignores blank options.
    ///
    /// # Errors
    /// The name of the option that is not a number.
    pub fn from_options(option: impl Fn(&str) -> Option<String>) -> Result<Self, &'static str> {
        let option = |name: &str| {
            let value = option(name).map(|value| value.trim().to_owned());
            value.filter(|value| !value.is_empty())
        };
        let default = Self::default();
        let skew = "unsecuredValidatorAllowableClockSkewMs";
        let clock_skew_ms = option(skew).map_or(Ok(0), |ms| ms.parse()).map_err(|_| skew)?;
        let scopes = option("unsecuredValidatorRequiredScope").unwrap_or_default();
        Ok(Self {
            principal_claim: option("unsecuredValidatorPrincipalClaimName")
                .unwrap_or(default.principal_claim),
            scope_claim: option("unsecuredValidatorScopeClaimName").unwrap_or(default.scope_claim),
            required_scopes: scopes.split_whitespace().map(str::to_owned).collect(),
            clock_skew_ms,
            groups_claim: None,
        })
    }

    /// When the token expires, in milliseconds since 1970.
    fn check_times(&self, claims: &Claims, now_ms: i64) -> Result<i64, TokenError> {
        let ms = |name: &str| match claims.value(name) {
            None => Ok(None),
            Some(value) => value.as_f64().map(|seconds| Some(seconds * 1000.0)).ok_or_else(|| wrong(name)),
        };
        let (now, skew) = (now_ms as f64, f64::from(self.clock_skew_ms));
        let expires = ms("exp")?.ok_or_else(|| wrong("exp"))?;
        if now - skew >= expires {
            return Err(TokenError::Expired);
        }
        if ms("iat")?.is_some_and(|issued| issued > now + skew || issued >= expires) {
            return Err(TokenError::NotYetValid);
        }
        Ok(expires.round() as i64)
    }

    fn scopes(&self, claims: &Claims) -> Result<Vec<String>, TokenError> {
        let found = match claims.value(&self.scope_claim) {
            None => Vec::new(),
            Some(Value::Array(scopes)) => {
                let number = |scope: &Value| scope.as_number().map(ToString::to_string);
                scopes.iter().filter_map(|scope| number(scope).or_else(|| text(scope))).collect()
            }
            Some(scope) => vec![text(scope).ok_or_else(|| wrong(&self.scope_claim))?],
        };
        Ok(found.iter().map(|scope| scope.trim().to_owned()).collect())
    }
}

/// A value as Kafka's JSON library turns it into a text; numbers have a type of their own there.
fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Null => Some(value.to_string()),
        Value::Number(_) | Value::Array(_) | Value::Object(_) => None,
    }
}
