//! One team, as the settings that the metadata log stores for it.
//!
//! Each member and each shared topic is a setting of its own, so that concurrent changes do not overwrite each other.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Bound;

use crate::Limit;

const MEMBER: &str = "member/";
const SHARE: &str = "share/";

/// A team, or the defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Team {
    pub(crate) name: String,
    /// Includes the keys that only a later release knows.
    pub(crate) settings: BTreeMap<String, String>,
}

/// The key of a team's setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key<'a> {
    /// The beginning of all names that the team owns.
    Prefix,
    /// The id of the link that has copied the team from another cluster.
    Link,
    /// A limit, as a decimal number.
    Limit(Limit),
    /// A principal such as `User:ann` or `Group:analysts`, with an empty value.
    Member(&'a str),
    /// A shared topic, with an empty value.
    Share(Share<'a>),
}

/// The access of another team to one topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Share<'a> {
    pub topic: &'a str,
    pub team: &'a str,
    pub access: Access,
}

/// What the members of another team may do with a shared topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Access {
    Read,
    Write,
}

impl Access {
    /// Both.
    pub const ALL: [Self; 2] = [Self::Read, Self::Write];

    /// Its name in keys and in output.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write => "write",
        }
    }
}

impl<'a> Key<'a> {
    /// `None` for a key that this release does not know.
    pub fn parse(key: &'a str) -> Option<Self> {
        if let Some(principal) = key.strip_prefix(MEMBER) {
            return Some(Self::Member(principal));
        }
        if let Some(share) = key.strip_prefix(SHARE) {
            let (topic, rest) = share.split_once('/')?;
            let (team, access) = rest.split_once('/')?;
            let access = Access::ALL.into_iter().find(|it| it.name() == access)?;
            return Some(Self::Share(Share { topic, team, access }));
        }
        match key {
            "prefix" => Some(Self::Prefix),
            "link" => Some(Self::Link),
            _ => Limit::ALL.into_iter().find(|limit| limit.name() == key).map(Self::Limit),
        }
    }
}

impl fmt::Display for Key<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Prefix => f.write_str("prefix"),
            Self::Link => f.write_str("link"),
            Self::Limit(limit) => f.write_str(limit.name()),
            Self::Member(principal) => write!(f, "{MEMBER}{principal}"),
            Self::Share(Share { topic, team, access }) => {
                write!(f, "{SHARE}{topic}/{team}/{}", access.name())
            }
        }
    }
}

impl Team {
    /// Its name; [`crate::NO_TEAM`] for the defaults.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// All its settings, by key.
    pub fn settings(&self) -> &BTreeMap<String, String> {
        &self.settings
    }

    /// The value of one setting.
    pub fn get(&self, key: Key<'_>) -> Option<&str> {
        self.settings.get(&key.to_string()).map(String::as_str)
    }

    /// The beginning of all names that it owns; empty for the defaults.
    pub fn prefix(&self) -> &str {
        self.get(Key::Prefix).unwrap_or_default()
    }

    /// The value that is set for this team, which may be [`Limit::UNLIMITED`].
    pub fn own_limit(&self, limit: Limit) -> Option<i64> {
        self.settings.get(limit.name())?.parse().ok()
    }

    /// Its members, as principals.
    pub fn members(&self) -> impl Iterator<Item = &str> {
        self.keys_below(MEMBER).map(|key| &key[MEMBER.len()..])
    }

    /// Whether one of these principals is a member.
    pub fn has_any(&self, principals: &[String]) -> bool {
        principals.iter().any(|principal| self.get(Key::Member(principal)).is_some())
    }

    /// What it shares with other teams.
    pub fn shares(&self) -> impl Iterator<Item = Share<'_>> {
        self.keys_below(SHARE).filter_map(|key| match Key::parse(key)? {
            Key::Share(share) => Some(share),
            _ => None,
        })
    }

    fn keys_below(&self, start: &'static str) -> impl Iterator<Item = &str> {
        let keys = self.settings.range::<str, _>((Bound::Included(start), Bound::Unbounded));
        keys.map(|(key, _)| key.as_str()).take_while(move |key| key.starts_with(start))
    }
}
