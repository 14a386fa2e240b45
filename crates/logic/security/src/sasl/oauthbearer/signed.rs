//! Signed tokens (RFC 7515, RFC 7519), as Kafka's `BrokerJwtValidator` checks them.

use std::sync::Arc;

use serde_json::Value;

use super::claims::{Claims, wrong};
use super::jwks::{Algorithm, Jwks, SignatureCheck};
use super::{TokenError, TokenValidator};
use crate::sasl::server::Authenticated;
use crate::{Principal, base64};

/// What a token has to say (`sasl.oauthbearer.*`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TokenRules {
    /// `expected.audience`: one of these has to be in `aud`. If it is empty, tokens with `aud` are refused, because they are
    /// for somebody.
    pub audience: Vec<String>,
    /// `allow.unverified.audience`: if `audience` is empty, `aud` is ignored.
    pub allows_any_audience: bool,
    /// `expected.issuer`.
    pub issuer: Option<String>,
    /// `clock.skew.seconds`.
    pub clock_skew_s: u32,
    /// `scope.claim.name`.
    pub scope_claim: String,
    /// `sub.claim.name`: the claim with the name of the user.
    pub sub_claim: String,
    /// `milena.user.groups.claim`.
    pub groups_claim: Option<String>,
}

impl Default for TokenRules {
    fn default() -> Self {
        Self {
            audience: Vec::new(),
            allows_any_audience: false,
            issuer: None,
            clock_skew_s: 30,
            scope_claim: "scope".to_owned(),
            sub_claim: "sub".to_owned(),
            groups_claim: None,
        }
    }
}

/// Rules, and the keys of those who may sign. When the keys are renewed, the node makes another one.
#[derive(Clone, Debug)]
pub struct SignedTokens {
    /// What a token has to say.
    pub rules: TokenRules,
    /// Who may sign it.
    pub keys: Jwks,
    /// The library that checks signatures.
    pub check: Arc<dyn SignatureCheck>,
}

impl TokenValidator for SignedTokens {
    fn validate(&self, token: &str, now_ms: i64) -> Result<Authenticated, TokenError> {
        let parts: Vec<&str> = token.trim().splitn(4, '.').collect();
        let &[header, claims, signature] = &parts[..] else {
            return Err(TokenError::Malformed("expected three parts"));
        };
        let decoded =
            |part| base64::decode_url(part).ok_or(TokenError::Malformed("expected base64 for URLs"));
        let signed = &token.trim()[..header.len() + 1 + claims.len()];
        self.check_signature(&Claims::parse(&decoded(header)?)?, signed, &decoded(signature)?)?;
        self.rules.check(&Claims::parse(&decoded(claims)?)?, now_ms)
    }
}

impl SignedTokens {
    fn check_signature(&self, header: &Claims, signed: &str, signature: &[u8]) -> Result<(), TokenError> {
        let name = header.text("alg")?.unwrap_or_default();
        let algorithm = Algorithm::from_name(name).ok_or_else(|| TokenError::Algorithm(name.to_owned()))?;
        // Extensions that a reader has to understand, and there are none that this one does.
        let critical = header.value("crit").is_some_and(|it| it.as_array().is_none_or(|it| !it.is_empty()));
        if critical || header.value("b64").is_some() {
            return Err(TokenError::Malformed("it needs an extension that is not supported"));
        }
        let id = header.text("kid")?;
        let mut keys = self.keys.fitting(id, algorithm).peekable();
        if keys.peek().is_none() {
            return Err(TokenError::UnknownKey(id.map(str::to_owned)));
        }
        let is_signed = keys.any(|key| self.check.is_signed(algorithm, key, signed.as_bytes(), signature));
        if is_signed { Ok(()) } else { Err(TokenError::Signature) }
    }
}

impl TokenRules {
    fn check(&self, claims: &Claims, now_ms: i64) -> Result<Authenticated, TokenError> {
        let (now, skew) = (now_ms.div_euclid(1000), i64::from(self.clock_skew_s));
        let required = |name: &str| claims.seconds(name)?.ok_or_else(|| wrong(name));
        let (expires, issued) = (required("exp")?, required("iat")?);
        let not_before = claims.seconds("nbf")?;
        if now.saturating_sub(skew) >= expires {
            return Err(TokenError::Expired);
        }
        let early = not_before.is_some_and(|it| now.saturating_add(skew) < it || it > expires);
        if early || issued > expires {
            return Err(TokenError::NotYetValid);
        }
        if issued < 0 {
            return Err(wrong("iat"));
        }
        self.check_parties(claims)?;
        self.check_scopes(claims)?;
        let user = claims.text(&self.sub_claim)?.map(str::trim).filter(|user| !user.is_empty());
        let user = user.ok_or_else(|| wrong(&self.sub_claim))?;
        let groups = self.groups_claim.as_deref().map(|claim| claims.groups(claim)).transpose()?;
        Ok(Authenticated {
            groups,
            ..Authenticated::new(Principal::user(user), Some(expires.saturating_mul(1000)))
        })
    }

    /// Who made the token, and for whom.
    fn check_parties(&self, claims: &Claims) -> Result<(), TokenError> {
        let is_for_us = (self.audience.is_empty() && self.allows_any_audience)
            || match claims.texts("aud")? {
                None => self.audience.is_empty(),
                Some(named) => named.iter().any(|name| self.audience.iter().any(|expected| expected == name)),
            };
        if !is_for_us {
            return Err(TokenError::Audience);
        }
        let issuer = claims.text("iss")?;
        if self.issuer.as_deref().is_some_and(|expected| issuer != Some(expected)) {
            return Err(TokenError::Issuer);
        }
        claims.text("sub")?;
        claims.text("jti")?;
        Ok(())
    }

    /// Nothing here depends on scopes, but as in Kafka they have to be well formed.
    fn check_scopes(&self, claims: &Claims) -> Result<(), TokenError> {
        let found = claims.value(&self.scope_claim);
        if !found.is_some_and(|it| matches!(it, Value::String(_) | Value::Array(_))) {
            return Ok(());
        }
        let mut scopes: Vec<&str> =
            claims.texts(&self.scope_claim)?.unwrap_or_default().into_iter().map(str::trim).collect();
        let count = scopes.len();
        scopes.sort_unstable();
        scopes.dedup();
        let well_formed = scopes.len() == count && !scopes.contains(&"");
        if well_formed { Ok(()) } else { Err(wrong(&self.scope_claim)) }
    }
}
