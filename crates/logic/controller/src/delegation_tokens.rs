//! Delegation tokens are created, renewed, expired and removed (KIP-48, KIP-373). Times are in milliseconds since 1970.

use std::collections::BTreeSet;

use metadata::MetadataRecord;
use protocol::group_tags;
use protocol::records::delegation_token_record::DelegationTokenRecord;
use protocol::records::remove_delegation_token_record::RemoveDelegationTokenRecord;
use security::{Groups, Identity, Principal, TokenSecret};
use types::Uuid;

use crate::{Controller, ControllerError, Decision};

/// The number of tokens that one decision removes.
const SWEPT_MAX: usize = 1000;
/// The stored tokens of one requester, who needs no right to create them.
pub(crate) const REQUESTED_MAX: usize = 10_000;
/// For the principals of all these tokens together.
const REQUESTED_BYTES_MAX: usize = 4 << 20;
/// For all principals of a token together. No text of a record can be longer.
const PRINCIPAL_BYTES_MAX: usize = i16::MAX as usize;

/// The request for a token.
#[derive(Clone, Debug)]
pub struct NewToken {
    /// As whom it logs in.
    pub owner: Principal,
    /// Who asks for it.
    pub requester: Identity,
    /// Who may renew and expire it, besides its owner.
    pub renewers: Vec<Principal>,
    /// 0 or less: as long as the settings allow.
    pub lifetime_ms_max: i64,
}

impl NewToken {
    /// Whether all renewers are users.
    pub fn has_valid_renewers(&self) -> bool {
        self.renewers.iter().all(|renewer| renewer.kind() == "User")
    }
}

impl Controller {
    /// Creates a token with the random `id`.
    ///
    /// # Errors
    /// If the cluster has no tokens, a renewer is no user, the names are too long, or the requester has too many tokens.
    pub fn decide_create_token(
        &self,
        new: &NewToken,
        id: Uuid,
        now_ms: i64,
    ) -> Result<Decision<DelegationTokenRecord>, ControllerError> {
        self.token_secret()?;
        if !new.has_valid_renewers() {
            return Err(ControllerError::RenewerType);
        }
        let times = self.settings.properties.token_times();
        let max_timestamp = now_ms.saturating_add(granted(new.lifetime_ms_max, times.lifetime_ms_max));
        let groups = new.requester.groups.as_ref().filter(|_| new.owner == new.requester.principal);
        let token = DelegationTokenRecord {
            owner: new.owner.to_string(),
            requester: new.requester.principal.to_string(),
            renewers: new.renewers.iter().map(Principal::to_string).collect(),
            issue_timestamp: now_ms,
            max_timestamp,
            expiration_timestamp: max_timestamp.min(now_ms.saturating_add(times.expiry_ms)),
            token_id: id.to_string(),
            unknown_tagged_fields: group_tags::field(groups.map(Groups::encode)),
        };
        if principal_bytes(&token) > PRINCIPAL_BYTES_MAX {
            return Err(ControllerError::InvalidRequest { reason: "the principals are too long".to_owned() });
        }
        let earlier = self.image().delegation_tokens.iter().filter(|it| it.requester == token.requester);
        let (count, bytes) =
            earlier.fold((0_usize, 0_usize), |(count, bytes), it| (count + 1, bytes + principal_bytes(it)));
        if count >= REQUESTED_MAX || bytes + principal_bytes(&token) > REQUESTED_BYTES_MAX {
            return Err(ControllerError::TooManyTokens);
        }
        Ok(Decision::atomic(vec![token.clone().into()], token))
    }

    /// Lets a token expire after `period_ms`, or after the longest period if that is 0 or less. Answers with the time.
    ///
    /// # Errors
    /// In this order: the cluster has no tokens; the token is unknown, has expired, or belongs to others.
    pub fn decide_renew_token(
        &self,
        client: &Identity,
        hmac: &[u8],
        period_ms: i64,
        now_ms: i64,
    ) -> Result<Decision<i64>, ControllerError> {
        let token = self.token_with(hmac)?;
        check_alive(token, now_ms)?;
        check_renewer(token, &client.principal)?;
        let period_ms = granted(period_ms, self.settings.properties.token_times().expiry_ms);
        Ok(self.expire_after(token, client, period_ms, now_ms))
    }

    /// Lets a token expire after `period_ms`, or removes it if that is negative. Answers with the time.
    ///
    /// # Errors
    /// In this order: the cluster has no tokens; the token is unknown, belongs to others, or has expired and is to stay.
    pub fn decide_expire_token(
        &self,
        client: &Identity,
        hmac: &[u8],
        period_ms: i64,
        now_ms: i64,
    ) -> Result<Decision<i64>, ControllerError> {
        let token = self.token_with(hmac)?;
        check_renewer(token, &client.principal)?;
        if period_ms < 0 {
            return Ok(Decision::atomic(vec![removal(token)], now_ms));
        }
        check_alive(token, now_ms)?;
        Ok(self.expire_after(token, client, period_ms, now_ms))
    }

    /// Removes expired tokens. Answers whether some are left.
    pub fn decide_sweep_tokens(&self, now_ms: i64) -> Decision<bool> {
        let mut expired =
            self.image().delegation_tokens.iter().filter(|token| check_alive(token, now_ms).is_err());
        let records = expired.by_ref().take(SWEPT_MAX).map(removal).collect();
        Decision::sequence(records, expired.next().is_some())
    }

    /// An owner who has requested the token shows its groups anew. No single request lets groups last longer than a renewal does.
    fn expire_after(
        &self,
        token: &DelegationTokenRecord,
        client: &Identity,
        mut period_ms: i64,
        now_ms: i64,
    ) -> Decision<i64> {
        let (mut token, name) = (token.clone(), client.principal.to_string());
        if token.owner == name && token.requester == name {
            token.unknown_tagged_fields = group_tags::field(client.groups.as_ref().map(Groups::encode));
        }
        if group_tags::value(&token.unknown_tagged_fields).is_some() {
            period_ms = period_ms.min(self.settings.properties.token_times().expiry_ms);
        }
        let at_ms = now_ms.saturating_add(period_ms).min(token.max_timestamp);
        token.expiration_timestamp = at_ms;
        Decision::atomic(vec![token.into()], at_ms)
    }

    /// The records that remove all tokens that these principals own or have requested. A requester knows the HMAC, too.
    pub(crate) fn token_removals(&self, principals: &BTreeSet<String>) -> Vec<MetadataRecord> {
        let tokens = self.image().delegation_tokens.iter();
        let theirs = tokens.filter(|it| principals.contains(&it.owner) || principals.contains(&it.requester));
        theirs.map(removal).collect()
    }

    fn token_secret(&self) -> Result<TokenSecret, ControllerError> {
        let secret = self.settings.properties.token_secret().ok_or(ControllerError::TokensDisabled)?;
        if !self.metadata_version().has_delegation_tokens() {
            return Err(ControllerError::Unsupported {
                reason: "this metadata version has no delegation tokens",
            });
        }
        Ok(TokenSecret::new(secret))
    }

    /// The token with this HMAC.
    ///
    /// # Errors
    /// If the cluster has no tokens, or not this one.
    pub fn token_with(&self, hmac: &[u8]) -> Result<&DelegationTokenRecord, ControllerError> {
        let id = self.token_index.find(&self.token_secret()?, hmac);
        id.and_then(|id| self.image().delegation_tokens.get(id)).ok_or(ControllerError::UnknownToken)
    }
}

fn principal_bytes(token: &DelegationTokenRecord) -> usize {
    token.renewers.iter().chain([&token.owner, &token.requester]).map(String::len).sum()
}

fn granted(asked_ms: i64, limit_ms: i64) -> i64 {
    if asked_ms > 0 { asked_ms.min(limit_ms) } else { limit_ms }
}

fn check_alive(token: &DelegationTokenRecord, now_ms: i64) -> Result<(), ControllerError> {
    let is_alive = token.expiration_timestamp.min(token.max_timestamp) >= now_ms;
    if is_alive { Ok(()) } else { Err(ControllerError::TokenExpired) }
}

/// As in Kafka, to have requested a token is not enough.
fn check_renewer(token: &DelegationTokenRecord, client: &Principal) -> Result<(), ControllerError> {
    let client = client.to_string();
    let may = token.owner == client || token.renewers.contains(&client);
    if may { Ok(()) } else { Err(ControllerError::TokenOfOthers) }
}

fn removal(token: &DelegationTokenRecord) -> MetadataRecord {
    RemoveDelegationTokenRecord { token_id: token.token_id.clone(), ..Default::default() }.into()
}
