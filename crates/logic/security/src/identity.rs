//! What a login has established: the user, its groups, and whether a delegation token was the proof.

use std::sync::Arc;

use crate::Principal;

const GROUPS_MAX: usize = 1000;
/// Of all names together. They travel with each forwarded request, and are stored with each token.
const NAME_BYTES_MAX: usize = 32 << 10;

/// Who a client is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The user; after a login with a delegation token, the token's owner.
    pub principal: Principal,
    /// Its groups; `None` if they are unknown, as after authentication with a password.
    pub groups: Option<Groups>,
    /// How it has logged in.
    pub proof: Proof,
}

/// Whether a client has logged in with a delegation token (KIP-48).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proof {
    /// With credentials of its own, or not at all.
    Own,
    /// With the token of this id.
    Token(String),
    /// With a token, on the node that has passed its request on.
    TokenElsewhere,
}

/// The groups of a user; cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Groups {
    principals: Arc<[Principal]>,
}

/// Where a login has its groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupSource {
    /// In a claim of its OAuth token.
    Claim = 0,
    /// In the subject of its certificate.
    Certificate = 1,
}

/// More groups than a login may have. None is left out instead, because an ACL may deny something to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the user has more than {GROUPS_MAX} groups, or their names have more than {NAME_BYTES_MAX} bytes")]
pub struct TooManyGroups;

impl Identity {
    /// Whether it has logged in with a delegation token.
    pub fn is_by_token(&self) -> bool {
        self.proof != Proof::Own
    }
}

/// A user with credentials of its own, whose groups are unknown.
impl From<Principal> for Identity {
    fn from(principal: Principal) -> Self {
        Self { principal, groups: None, proof: Proof::Own }
    }
}

impl GroupSource {
    /// All, in the order of their numbers.
    pub const ALL: [Self; 2] = [Self::Claim, Self::Certificate];

    /// The setting with which a node reads it. The node's registration has a feature of the same name.
    pub fn setting(self) -> &'static str {
        match self {
            Self::Claim => "milena.user.groups.claim",
            Self::Certificate => "milena.user.groups.certificate.field",
        }
    }
}

impl Groups {
    /// The groups with these names.
    ///
    /// # Errors
    /// For more than 1,000 names, or more than 32 KiB.
    pub fn new(names: &[&str]) -> Result<Self, TooManyGroups> {
        if names.len() > GROUPS_MAX || names.iter().map(|name| name.len()).sum::<usize>() > NAME_BYTES_MAX {
            return Err(TooManyGroups);
        }
        Ok(Self { principals: names.iter().copied().map(Principal::group).collect() })
    }

    /// Each as `Group:NAME`.
    pub fn principals(&self) -> &[Principal] {
        &self.principals
    }

    /// For envelopes and the metadata log: each name after its length in two bytes.
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        for group in self.principals() {
            bytes.extend_from_slice(&(group.name().len() as u16).to_be_bytes());
            bytes.extend_from_slice(group.name().as_bytes());
        }
        bytes
    }

    /// Whether [`Self::encode`] gives these bytes. It allocates nothing.
    pub fn is_encoded_as(&self, bytes: &[u8]) -> bool {
        let rest = self.principals().iter().try_fold(bytes, |rest, group| {
            let name = group.name().as_bytes();
            rest.strip_prefix(&(name.len() as u16).to_be_bytes())?.strip_prefix(name)
        });
        rest.is_some_and(<[u8]>::is_empty)
    }

    /// Reads what [`Self::encode`] has written; `None` for anything else.
    pub fn decode(mut bytes: &[u8]) -> Option<Self> {
        let mut names = Vec::new();
        while !bytes.is_empty() && names.len() <= GROUPS_MAX {
            let (length, rest) = bytes.split_first_chunk()?;
            let (name, rest) = rest.split_at_checked(usize::from(u16::from_be_bytes(*length)))?;
            names.push(std::str::from_utf8(name).ok()?);
            bytes = rest;
        }
        Self::new(&names).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_are_read_whole_or_not_at_all() {
        let groups = Groups::new(&["ops", "a,b"]).expect("few");
        assert_eq!(groups.encode(), b"\0\x03ops\0\x03a,b");
        assert_eq!(Groups::decode(&groups.encode()), Some(groups));
        assert!(Groups::decode(&b"\0\x01a".repeat(GROUPS_MAX)).is_some());
        for bytes in [&b"\0"[..], b"\0\x02a", b"\0\x01\xff", &b"\0\x01a".repeat(GROUPS_MAX + 9)] {
            assert_eq!(Groups::decode(bytes), None);
        }
        assert_eq!(Groups::new(&[&"a".repeat(NAME_BYTES_MAX), "b"]), Err(TooManyGroups));
    }

    #[test]
    fn groups_know_only_their_own_encoding() {
        let lists: [&[&str]; 5] = [&[], &["a"], &["b"], &["ab"], &["a", "b"]];
        let all = lists.map(|names| Groups::new(names).unwrap());
        for one in &all {
            for other in &all {
                assert_eq!(one.is_encoded_as(&other.encode()), one == other);
            }
        }
    }
}
