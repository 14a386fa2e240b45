//! The order of the settings in the record of a connector. No reader depends on it, but with it the record has Java's bytes.

use std::sync::Arc;

use crate::json::{self, Json};
use crate::settings::Config;
use crate::{Map, Text};

/// The keys that are written first. All others follow by name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyOrder(Arc<[Text]>);

impl KeyOrder {
    /// The order of a POST or a PUT, whose body is an object of settings, or has one as `config`. It is empty for other content.
    pub fn of_request(body: &[u8]) -> Self {
        let body = json::parse(body).unwrap_or(Json::Null);
        let inner = body.get("config");
        Self::of_members(if matches!(inner, Json::Object(_)) { inner } else { &body })
    }

    /// The order after a PATCH. Java reads the record into a hash map, and changes a copy of that map.
    pub fn patched(&self, before: &Config, patch: &Self, after: &Config) -> Self {
        let read = self.arrange(before).in_java_order();
        let mut copy = Self(keys(&read).chain(patch.0.iter().cloned()).collect()).arrange(after);
        copy.reorder(read.capacity_of_copy());
        Self(keys(&copy).collect())
    }

    pub(super) fn of_members(object: &Json<'_>) -> Self {
        let Json::Object(members) = object else { return Self::default() };
        Self(members.iter().map(|(name, _)| Text::new(name)).collect())
    }

    pub(super) fn arrange(&self, config: &Config) -> Map {
        let mut rest = config.clone();
        let first = Vec::from_iter(self.0.iter().filter_map(|key| rest.remove_entry(key.as_str())));
        first.into_iter().chain(rest).collect()
    }
}

fn keys(map: &Map) -> impl Iterator<Item = Text> {
    map.iter().filter_map(|(key, _)| key.as_str().map(Text::new))
}
