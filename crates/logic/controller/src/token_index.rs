//! Finds a delegation token by its HMAC, which is all that a request to renew or expire it names.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::Properties;
use metadata::{MetadataImage, MetadataRecord};
use security::{TokenSecret, base64};

/// So many of the 64 bytes of an HMAC are its key. The time of a search tells nothing about the others.
const KEY_BYTES: usize = 18;

/// The ids of tokens by the beginnings of their HMACs; cheap to clone. Without a secret, it is empty.
#[derive(Clone, Debug, Default)]
pub(crate) struct TokenIndex(Arc<BTreeMap<String, String>>);

impl TokenIndex {
    /// The index of the tokens in an image.
    pub(crate) fn of(image: &MetadataImage, properties: &Properties) -> Self {
        let mut index = Self::default();
        for token in image.delegation_tokens.iter() {
            index.set(&token.token_id, true, properties);
        }
        index
    }

    /// Follows a record of the log.
    pub(crate) fn replay(&mut self, record: &MetadataRecord, properties: &Properties) {
        match record {
            MetadataRecord::DelegationToken(token) => self.set(&token.token_id, true, properties),
            MetadataRecord::RemoveDelegationToken(token) => self.set(&token.token_id, false, properties),
            _ => {}
        }
    }

    /// The id of the token with this HMAC.
    pub(crate) fn find(&self, secret: &TokenSecret, hmac: &[u8]) -> Option<&str> {
        self.0.get(&key(hmac)).map(String::as_str).filter(|id| secret.is_hmac_of(id, hmac))
    }

    fn set(&mut self, id: &str, exists: bool, properties: &Properties) {
        let Some(secret) = properties.token_secret() else { return };
        let (ids, key) = (Arc::make_mut(&mut self.0), key(&TokenSecret::new(secret).hmac(id)));
        if exists {
            ids.insert(key, id.to_owned());
        } else {
            ids.remove(&key);
        }
    }
}

fn key(hmac: &[u8]) -> String {
    base64::encode(&hmac[..hmac.len().min(KEY_BYTES)])
}
