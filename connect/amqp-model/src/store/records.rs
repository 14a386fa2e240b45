//! The records of the compacted topic with the state. Their values are JSON.
//!
//! | key | value |
//! |---|---|
//! | `destination/NAME` | [`DestinationRecord`] |
//! | `subscription/ID` | [`Definition`] |
//! | `position/ID/PARTITION` | [`PositionRecord`] |
//! | `page/ID/PARTITION/NUMBER` | [`PageRecord`]; only where messages behind the first open one have a state |

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::SubscriptionId;

/// The offsets of a page. A record stays small, however many messages are finished out of order.
pub(crate) const PAGE_OFFSETS: i64 = 4096;

/// A key, and its value; `None` deletes the key.
pub type StateRecord = (String, Option<Vec<u8>>);

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub(crate) struct DestinationRecord {
    #[serde(with = "shared_text")]
    pub(crate) topic: Arc<str>,
    pub(crate) topic_id: [u8; 16],
    /// Where the topic has that id. A link copies the state and the offsets to another cluster, but not the ids.
    #[serde(default)]
    pub(crate) cluster_id: String,
    /// Whether the server has created the topic, and so deletes its finished records.
    pub(crate) is_own: bool,
    /// Whether a client has used it as a topic.
    pub(crate) is_topic: bool,
}

/// By this, a client finds its subscription again.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub(crate) struct SubscriptionName {
    /// `None` for a shared subscription of clients without ids.
    pub(crate) client_id: Option<String>,
    pub(crate) name: String,
    pub(crate) is_durable: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub(crate) struct Definition {
    #[serde(with = "shared_text")]
    pub(crate) destination: Arc<str>,
    /// `None` for a queue, and for a subscription that ends with its link.
    pub(crate) name: Option<SubscriptionName>,
    pub(crate) is_shared: bool,
    pub(crate) selector: Option<String>,
    /// The origin whose messages it skips.
    pub(crate) no_local: Option<u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize, Serialize)]
pub(crate) struct PositionRecord {
    pub(crate) first_open: i64,
    /// Open messages before this offset may be with a consumer.
    pub(crate) bound: i64,
}

/// Offsets count from the beginning of the page. A range is its first offset and its length.
#[derive(Debug, Default, PartialEq, Deserialize, Serialize)]
pub(crate) struct PageRecord {
    pub(crate) done: Vec<(i64, i64)>,
    pub(crate) marked: Vec<(i64, i64)>,
    pub(crate) failures: Vec<(i64, u32)>,
}

pub(crate) enum Key<'a> {
    Destination(&'a str),
    Subscription(SubscriptionId),
    Position(SubscriptionId, usize),
    Page(SubscriptionId, usize, i64),
}

impl<'a> Key<'a> {
    pub(crate) fn parse(text: &'a str) -> Option<Self> {
        let (kind, rest) = text.split_once('/')?;
        if kind == "destination" {
            return Some(Self::Destination(rest));
        }
        let numbers = rest.split('/').map(|it| it.parse().ok()).collect::<Option<Vec<u64>>>()?;
        let partition = |number: u64| (number < 1 << 20).then_some(number as usize);
        Some(match (kind, &numbers[..]) {
            ("subscription", &[id]) => Self::Subscription(SubscriptionId(id)),
            ("position", &[id, at]) => Self::Position(SubscriptionId(id), partition(at)?),
            ("page", &[id, at, page]) if page < 1 << 50 => {
                Self::Page(SubscriptionId(id), partition(at)?, page as i64)
            }
            _ => return None,
        })
    }

    pub(crate) fn with(&self, value: &impl Serialize) -> StateRecord {
        (self.deleted().0, Some(serde_json::to_vec(value).expect("the records have no maps")))
    }

    pub(crate) fn deleted(&self) -> StateRecord {
        let key = match self {
            Self::Destination(name) => format!("destination/{name}"),
            Self::Subscription(id) => format!("subscription/{}", id.0),
            Self::Position(id, partition) => format!("position/{}/{partition}", id.0),
            Self::Page(id, partition, number) => format!("page/{}/{partition}/{number}", id.0),
        };
        (key, None)
    }
}

/// The feature `rc` of serde would compile all libraries of the worker a second time.
mod shared_text {
    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(text: &str, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(text)
    }

    pub(super) fn deserialize<'a, D: Deserializer<'a>>(from: D) -> Result<std::sync::Arc<str>, D::Error> {
        String::deserialize(from).map(Into::into)
    }
}
