//! The table of `_bus_status`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use client::consumer::RecordView;
use connect_model::DataError;
use connector::log::Table;

use super::rules::{parsed, set, unreadable};
use crate::model::{Progress, Route, StatusKey, Tally};

/// By the id of the bus.
#[derive(Default)]
pub(crate) struct Statuses(pub BTreeMap<String, Arc<BusStatus>>);

#[derive(Clone, Default)]
pub(crate) struct BusStatus {
    pub routes: BTreeMap<Route, Tally>,
    /// By the id of the replay.
    pub replays: BTreeMap<String, Progress>,
}

impl BusStatus {
    pub fn tally(&self, route: &Route) -> Tally {
        self.routes.get(route).cloned().unwrap_or_default()
    }

    /// The rule's own route, and those of its targets.
    pub fn of_rule<'a>(&'a self, rule: &'a str) -> impl Iterator<Item = (&'a Route, &'a Tally)> {
        self.routes.range(Route::new(rule, "")..).take_while(move |(route, _)| route.rule == rule)
    }

    /// The topics for which results wait.
    pub fn held_topics(&self) -> BTreeSet<String> {
        self.routes.values().flat_map(|tally| tally.held.keys().cloned()).collect()
    }

    pub fn is_completed(&self, replay_id: &str) -> bool {
        self.replays.get(replay_id).is_some_and(|progress| progress.completed_ms.is_some())
    }
}

impl Table for Statuses {
    fn replay(&mut self, key: &[u8], record: &RecordView<'_>) -> Result<(), DataError> {
        let key: StatusKey = serde_json::from_slice(key).map_err(unreadable)?;
        let (StatusKey::Route(bus, _) | StatusKey::Replay(bus, _)) = &key;
        let status = Arc::make_mut(self.0.entry(bus.clone()).or_default());
        match key {
            StatusKey::Route(_, route) => set(&mut status.routes, route, parsed(record.value)?),
            StatusKey::Replay(_, id) => set(&mut status.replays, id, parsed(record.value)?),
        }
        Ok(())
    }
}
