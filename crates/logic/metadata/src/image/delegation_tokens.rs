//! Delegation tokens (KIP-48, KIP-900), kept as their records.

use std::sync::Arc;

use protocol::group_tags;
use protocol::records::delegation_token_record::DelegationTokenRecord;
use protocol::records::remove_delegation_token_record::RemoveDelegationTokenRecord;
use security::sasl::Authenticated;
use security::{Groups, Principal, Proof};

use crate::chunked_map::ChunkedMap;
use crate::{MetadataRecord, MetadataVersion};

/// Tokens by their ids.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DelegationTokensImage {
    tokens: ChunkedMap<String, Arc<DelegationTokenRecord>>,
}

impl DelegationTokensImage {
    /// The token with this id.
    pub fn get(&self, token_id: &str) -> Option<&DelegationTokenRecord> {
        self.tokens.get(token_id).map(Arc::as_ref)
    }

    /// When a token expires, in milliseconds since 1970; `None` also if a session's `groups` are known, and are not the token's.
    pub fn expires_at_ms(&self, token_id: &str, groups: Option<&Groups>) -> Option<i64> {
        let token = self.get(token_id)?;
        let are_stored = |groups: &Groups| {
            group_tags::value(&token.unknown_tagged_fields).is_some_and(|bytes| groups.is_encoded_as(&bytes))
        };
        groups.is_none_or(are_stored).then_some(token.expiration_timestamp.min(token.max_timestamp))
    }

    /// As whom a token logs in. As in Kafka, that is a user, whatever the type of its owner.
    pub fn owner(&self, token_id: &str) -> Option<Authenticated> {
        let token = self.get(token_id)?;
        Some(Authenticated {
            principal: Principal::user(token.owner.split_once(':')?.1),
            expires_at_ms: self.expires_at_ms(token_id, None),
            groups: group_tags::value(&token.unknown_tagged_fields).and_then(|bytes| Groups::decode(&bytes)),
            proof: Proof::Token(token_id.to_owned()),
        })
    }

    /// Every token.
    pub fn iter(&self) -> impl Iterator<Item = &DelegationTokenRecord> {
        self.tokens.iter().map(|(_, token)| &**token)
    }

    pub(super) fn insert(&mut self, record: &DelegationTokenRecord) {
        self.tokens.insert(record.token_id.clone(), Arc::new(record.clone()));
    }

    pub(super) fn remove(&mut self, record: &RemoveDelegationTokenRecord) {
        self.tokens.remove(&record.token_id);
    }

    pub(super) fn records(&self, version: MetadataVersion) -> impl Iterator<Item = MetadataRecord> {
        let written = version.has_delegation_tokens().then(|| self.iter());
        written.into_iter().flatten().cloned().map(MetadataRecord::from)
    }
}
