//! Principals: the names by which ACLs, quotas and logs know a client (KIP-11).

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

/// A principal, such as `User:alice`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Principal {
    kind: Cow<'static, str>,
    name: Cow<'static, str>,
}

/// A text that is no `TYPE:NAME`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not a principal: expected TYPE:NAME, such as User:alice")]
pub struct ParsePrincipalError {
    text: String,
}

impl Principal {
    /// A client that has not said who it is: `User:ANONYMOUS`.
    pub const ANONYMOUS: &'static Self =
        &Self { kind: Cow::Borrowed("User"), name: Cow::Borrowed("ANONYMOUS") };

    /// In ACLs, every principal of every type: `User:*`.
    pub const EVERYBODY: &'static Self = &Self { kind: Cow::Borrowed("User"), name: Cow::Borrowed("*") };

    /// In the order of principals, no group comes before this one.
    pub(crate) const FIRST_GROUP: &'static Self =
        &Self { kind: Cow::Borrowed("Group"), name: Cow::Borrowed("") };

    /// A group of users: `Group:NAME`.
    pub fn group(name: impl Into<String>) -> Self {
        Self { name: Cow::Owned(name.into()), ..Self::FIRST_GROUP.clone() }
    }

    /// Whether it is a group of users.
    pub fn is_group(&self) -> bool {
        self.kind == Self::FIRST_GROUP.kind
    }

    /// A user.
    pub fn user(name: impl Into<String>) -> Self {
        Self::new("User", name)
    }

    /// A principal of any type.
    pub fn new(kind: impl Into<String>, name: impl Into<String>) -> Self {
        Self { kind: Cow::Owned(kind.into()), name: Cow::Owned(name.into()) }
    }

    /// Its type: `User` or `Group`, unless other programs have written others into ACLs.
    pub fn kind(&self) -> &str {
        &self.kind
    }

    /// Its name, which may contain any character.
    pub fn name(&self) -> &str {
        &self.name
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.kind, self.name)
    }
}

impl FromStr for Principal {
    type Err = ParsePrincipalError;

    /// Reads `TYPE:NAME`; the name may contain more colons.
    fn from_str(text: &str) -> Result<Self, ParsePrincipalError> {
        match text.split_once(':') {
            Some((kind, name)) if !kind.is_empty() && !name.is_empty() => Ok(Self::new(kind, name)),
            _ => Err(ParsePrincipalError { text: text.to_owned() }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_principal_is_read_as_it_is_written() {
        for text in ["User:alice", "User:CN=a:b,O=c", "User:*", "Group:ops"] {
            assert_eq!(text.parse::<Principal>().map(|it| it.to_string()).as_deref(), Ok(text));
        }
        assert_eq!(Principal::ANONYMOUS.to_string(), "User:ANONYMOUS");
        assert_eq!("User:ANONYMOUS".parse().as_ref(), Ok(Principal::ANONYMOUS));
        for text in ["", "alice", ":alice", "User:"] {
            assert!(text.parse::<Principal>().is_err(), "{text}");
        }
    }
}
