//! The limits of a team that hold up its clients.

use super::Explanation;

/// A limit that a team has reached. `team` is the subject of a sentence, and `limit` the value with its unit.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the explanations say it")]
pub enum TeamWait {
    StorageLimit { team: String, limit: String },
    WriteLimit { team: String, limit: String },
    ReadLimit { team: String, limit: String },
}

impl From<&TeamWait> for Explanation {
    fn from(wait: &TeamWait) -> Self {
        match wait {
            TeamWait::StorageLimit { team, limit } => Self::of(
                "team.storage-limit",
                "new records are rejected, because the storage limit is reached",
                format!("the limit storage of {team} is {limit}"),
                "deleted topics or records, a shorter retention, or a higher limit",
            ),
            TeamWait::WriteLimit { team, limit } => Self::of(
                "team.write-limit",
                "producers are throttled",
                format!("the limit write of {team} is {limit}, for all brokers together"),
                "fewer or compressed records, or a higher limit",
            ),
            TeamWait::ReadLimit { team, limit } => Self::of(
                "team.read-limit",
                "consumers are throttled",
                format!("the limit read of {team} is {limit}, for all brokers together"),
                "fewer readers, or a higher limit",
            ),
        }
    }
}
