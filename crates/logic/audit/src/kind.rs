//! The kinds of events, and the choice among them.

use serde::{Deserialize, Serialize};

/// What an event is about.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// A login by SASL, a certificate or HTTP.
    Login,
    /// A change of topics, settings, rights, users, groups, schemas or the cluster.
    #[default]
    Admin,
    /// A request that only lists or describes.
    Describe,
    /// Writing records, also in transactions.
    Produce,
    /// Reading records, and what the members of groups do.
    Consume,
    /// What nodes ask of each other.
    Cluster,
    /// A request to the console, the registry or the HTTP API that is no login and no administrative change.
    Http,
    /// The trail itself. Its `request` is `started`, `stopped` or `missing`.
    Trail,
}

impl Kind {
    /// The kinds that a setting can name.
    pub const CHOICES: [Self; 7] =
        [Self::Login, Self::Admin, Self::Describe, Self::Produce, Self::Consume, Self::Cluster, Self::Http];

    /// Its name in settings and in JSON.
    pub fn name(self) -> &'static str {
        ["login", "admin", "describe", "produce", "consume", "cluster", "http", "trail"][self as usize]
    }
}

/// A choice of events; none by default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Kinds {
    allowed: u8,
    refused: u8,
}

impl Kinds {
    /// Reads names with commas between them. `refused` stands for the refusals of every kind, and `all` for everything.
    ///
    /// # Errors
    /// For an unknown name.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut kinds = Self::default();
        for name in text.split(',').map(str::trim).filter(|name| !name.is_empty()) {
            match (name, Kind::CHOICES.into_iter().find(|kind| kind.name() == name)) {
                (_, Some(kind)) => kinds.allowed |= 1 << kind as u8,
                ("all", _) => kinds.allowed = u8::MAX,
                ("refused", _) => kinds.refused = u8::MAX,
                _ => {
                    let known = Kind::CHOICES.map(Kind::name).join(", ");
                    return Err(format!("{name:?} is none of {known}, refused, all"));
                }
            }
        }
        kinds.refused |= kinds.allowed;
        Ok(kinds)
    }

    /// Whether nothing is chosen.
    pub fn is_empty(self) -> bool {
        self.refused == 0
    }

    /// Whether such an event is chosen.
    #[inline]
    pub fn wants(self, kind: Kind, is_allowed: bool) -> bool {
        (if is_allowed { self.allowed } else { self.refused }) & (1 << kind as u8) != 0
    }
}
