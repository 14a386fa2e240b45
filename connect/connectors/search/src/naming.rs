//! The index or the data stream for a topic. Transforms can make a topic of any text, which must not address anything but one index.

use std::collections::BTreeMap;

use connect_model::DataError;
use connect_model::settings::{Problems, Settings};

const NAME_BYTES_MAX: usize = 255;
const NAMESPACE_BYTES_MAX: usize = 100;

pub(crate) enum Naming {
    Topic {
        prefix: String,
    },
    /// The pattern can contain `${topic}`.
    Namespace {
        prefix: String,
        pattern: String,
    },
    /// The targets of topics, which the task does not create.
    Existing(BTreeMap<String, String>),
    /// The indexes of some topics. Others have the name of their topic.
    Mapped(BTreeMap<String, String>),
}

impl Naming {
    /// The indexes in `topic.index.map`.
    pub(crate) fn mapped(settings: &Settings) -> Result<Self, Problems> {
        targets(settings, "topic.index.map").map(Self::Mapped)
    }

    /// The targets in the setting `pairs`, if the setting `switch` asks for them.
    pub(crate) fn existing(settings: &Settings, switch: &str, pairs: &str) -> Result<Option<Self>, Problems> {
        let targets = targets(settings, pairs)?;
        if targets.is_empty() != matches!(settings.text(switch), Some("none" | "disabled")) {
            return Err(Problems::of(pairs, format!("must be set together with {switch}")));
        }
        Ok((!targets.is_empty()).then_some(Self::Existing(targets)))
    }

    /// Refuses the setting `key` if no topic would have a valid name.
    pub(crate) fn checked(self, key: &str) -> Result<Self, Problems> {
        self.index("t")
            .map(|_| self)
            .map_err(|_| Problems::of(key, "the parts give no valid name of a data stream"))
    }

    pub(crate) fn index(&self, topic: &str) -> Result<String, DataError> {
        let cut = |text: String, bytes_max| text[..text.floor_char_boundary(bytes_max)].to_owned();
        let name = match self {
            Self::Existing(targets) => {
                return targets
                    .get(topic)
                    .cloned()
                    .ok_or_else(|| DataError::new("the settings map the topic to no resource"));
            }
            Self::Mapped(targets) => {
                return targets
                    .get(topic)
                    .cloned()
                    .map_or_else(|| Self::Topic { prefix: String::new() }.index(topic), Ok);
            }
            Self::Topic { prefix } => {
                let name = cut(topic.to_lowercase().replace(':', "_"), NAME_BYTES_MAX);
                format!("{prefix}{}", name.strip_prefix(['-', '_', '+']).unwrap_or(&name))
            }
            Self::Namespace { prefix, pattern } => {
                prefix.clone() + &cut(pattern.replace("${topic}", &topic.to_lowercase()), NAMESPACE_BYTES_MAX)
            }
        };
        Some(name)
            .filter(|name| is_name(name))
            .ok_or_else(|| DataError::new("the topic gives no valid name of an index"))
    }
}

fn targets(settings: &Settings, key: &str) -> Result<BTreeMap<String, String>, Problems> {
    let mut targets = BTreeMap::new();
    for entry in settings.get::<Vec<String>>(key)? {
        let (topic, name) = entry.split_once(':').unwrap_or_default();
        if !is_name(name.trim()) || targets.insert(topic.trim().into(), name.trim().into()).is_some() {
            return Err(Problems::of(key, "must be one pair TOPIC:NAME for each topic, with a valid name"));
        }
    }
    Ok(targets)
}

/// The server's own indexes begin with a dot.
fn is_name(name: &str) -> bool {
    let is_special =
        |letter: char| r#"\/*?"<>| ,#:"#.contains(letter) || letter.is_control() || letter.is_uppercase();
    (1..=NAME_BYTES_MAX).contains(&name.len())
        && !name.starts_with(['-', '_', '+', '.'])
        && !name.contains(is_special)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topic_names_one_ordinary_index_or_none() {
        let naming = Naming::Topic { prefix: String::new() };
        assert_eq!(naming.index("_Shop.Orders:1").unwrap(), "shop.orders_1");
        assert_eq!(naming.index(&"ä".repeat(200)).unwrap().len(), 254);
        let mapped = Naming::Mapped([("a".into(), "b".into())].into());
        assert_eq!(["a", "C"].map(|topic| mapped.index(topic).unwrap()), ["b", "c"]);
        for topic in ["", "..", ".security", "__all", "a/_doc", "a,b", "a*", "<a-{now}>", "a\n"] {
            assert!(naming.index(topic).is_err(), "{topic}");
        }
    }
}
