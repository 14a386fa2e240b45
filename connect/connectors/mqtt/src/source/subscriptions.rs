//! The filters of a session. A server keeps them and does not list them, so the offsets of the connector do. They also keep
//! the loss of a session, which the server shows only to the first connection after it.

use connect_model::{Map, Value};
use connector::Offsets;

/// What the offsets say about a client id, compared with the settings.
#[derive(Default)]
pub(super) struct Subscriptions {
    /// Whether the client id has subscribed before.
    pub(super) are_known: bool,
    /// The offsets for the filters that are new in the settings.
    pub(super) additions: Offsets,
    /// The filters that the settings no longer have.
    pub(super) outdated: Vec<String>,
    /// The removals of their offsets.
    pub(super) removals: Offsets,
}

impl Subscriptions {
    pub(super) fn compare(client_id: &str, filters: &[String], stored: &Offsets) -> Self {
        let partition = |filter: &str| Map::from_iter([("client_id", client_id), ("filter", filter)]);
        let mut found = Self::default();
        for new in filters.iter().map(|filter| partition(filter)).filter(|own| stored.get(own).is_none()) {
            found.additions.set(new, Some(Map::from_iter([("subscribed", true)])));
        }
        for (known, _) in stored.iter().filter(|(_, offset)| offset.is_some()) {
            let text = |name| known.get(name).and_then(Value::as_str);
            let Some(filter) = text("filter").filter(|_| text("client_id") == Some(client_id)) else {
                continue;
            };
            found.are_known = true;
            if crate::names::is_filter(filter) && !filters.iter().any(|wanted| wanted == filter) {
                found.outdated.push(filter.into());
                found.removals.set(known.clone(), None);
            }
        }
        found
    }
}

/// The partition that has an offset from the loss of a session until a user accepts that loss.
pub(super) fn loss_partition(client_id: &str) -> Map {
    Map::from_iter([("client_id", client_id)])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_is_outdated_until_its_offset_is_removed() {
        let compare = |id, filters: [&str; 2], stored: &Offsets| {
            Subscriptions::compare(id, &filters.map(String::from), stored)
        };
        let mut stored = compare("own", ["a", "b"], &Offsets::default()).additions;
        assert!(!compare("other", ["b", "c"], &stored).are_known);
        let changed = compare("own", ["b", "c"], &stored);
        assert_eq!(
            (changed.are_known, changed.outdated, changed.additions.iter().count()),
            (true, vec!["a".into()], 1)
        );
        stored.update(changed.removals);
        assert!(compare("own", ["b", "c"], &stored).outdated.is_empty());
    }
}
