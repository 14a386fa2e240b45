//! Starts, shows and cancels replays. The router carries them out.

use client::Clock;
use client::admin::OffsetSpec;
use client::admin::acls::AclOperation::Read;
use client::consumer::IsolationLevel;
use serde::Serialize;

use super::Session;
use crate::error::{Error, Outcome};
use crate::model::{Key, Mark, NewReplay, ReplayEntry, Route};
use crate::names::{self, NAME_BYTES_MAX};
use crate::plan::pattern;
use crate::store::{BusState, BusStatus};
use crate::topics::{self, Extent};

const ACTIVE_MAX: usize = 10;
/// Older ones are forgotten.
const ENDED_MAX: usize = 100;

/// A replay, and how far it is. Times are milliseconds since 1970.
#[derive(Clone, Serialize)]
pub struct ReplayInfo {
    /// With the rules that were chosen.
    #[serde(flatten)]
    pub request: NewReplay,
    /// Where it stands.
    pub state: ReplayState,
    /// The dead letters that it sends back or discards; 0 for a replay of the bus.
    pub dead_letters: u64,
    /// The events that it has given to the rules.
    pub events: u64,
    /// The offsets that it still has to read.
    pub remaining: u64,
    /// The offsets that retention has deleted between its start and their turn.
    pub lost: u64,
    /// Whether retention had deleted events that may lie in its time.
    pub begins_late: bool,
    /// When it was requested.
    pub created_ms: i64,
    /// When it had read its last event.
    pub completed_ms: Option<i64>,
    /// The timestamp of the last event so far.
    pub last_event_ms: Option<i64>,
}

/// Where a replay stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
#[allow(missing_docs, reason = "the names say it")]
pub enum ReplayState {
    Starting,
    Running,
    Completed,
    Cancelled,
}

impl ReplayInfo {
    fn of(entry: &ReplayEntry, status: &BusStatus) -> Self {
        let progress = status.replays.get(&entry.id).cloned().unwrap_or_default();
        let (state, positions) = match progress.positions.is_empty() {
            true => (ReplayState::Starting, &entry.start.offsets),
            false => (ReplayState::Running, &progress.positions),
        };
        let state = if entry.is_cancelled { ReplayState::Cancelled } else { state };
        Self {
            request: entry.request.clone(),
            state: progress.completed_ms.map_or(state, |_| ReplayState::Completed),
            dead_letters: entry.letter_count,
            events: progress.events,
            remaining: positions
                .iter()
                .zip(&entry.end.offsets)
                .map(|(at, end)| (end - at).max(0) as u64)
                .sum(),
            lost: progress.lost,
            begins_late: entry.begins_late,
            created_ms: entry.created_ms,
            completed_ms: progress.completed_ms,
            last_event_ms: progress.last_ms,
        }
    }
}

impl Session {
    /// The replays of a bus, by name.
    #[io::boxed]
    pub async fn replays(&self, bus: &str) -> Outcome<Vec<ReplayInfo>> {
        let bus = self.state(bus, Read).await?;
        let status = self.status(&bus).await?;
        Ok(bus.replays.values().map(|entry| ReplayInfo::of(entry, &status)).collect())
    }

    /// Starts a replay for rules that the user may change.
    #[io::boxed]
    pub async fn start_replay(&self, bus: &str, request: NewReplay) -> Outcome<ReplayInfo> {
        let (bus, ownership, mut request) =
            (self.state(bus, Read).await?, self.ownership(bus).await?, request);
        request.pattern.as_deref().map(pattern).transpose()?;
        if request.from_ms < 0 || request.to_ms.is_some_and(|to_ms| to_ms <= request.from_ms) {
            return Err(Error::invalid("a replay begins after 1970, and before its end"));
        }
        if request.rules.is_empty() {
            request
                .rules
                .extend(bus.present_rules().filter(|it| it.current().rule.enabled).map(|it| it.name.clone()));
        }
        request.rules.sort_unstable();
        request.rules.dedup();
        for name in &request.rules {
            let version = bus.rule(name)?.current();
            ownership.require(&version.author.user, name)?;
            version
                .rule
                .enabled
                .then_some(())
                .ok_or_else(|| Error::Conflict(format!("the rule {name} is disabled")))?;
        }
        if request.rules.is_empty() {
            return Err(Error::Conflict(format!("the bus {} has no enabled rule", bus.name)));
        }
        let (admin, name) = (&self.buses.admin, [bus.name.clone()]);
        let extent = topics::extent(admin, &bus.name).await?;
        // The times of producers can be out of order.
        let is_ordered =
            topics::setting(admin, &name, "message.timestamp.type").await?.values().eq(["LogAppendTime"]);
        let start = self.mark_at(&extent, Some(request.from_ms)).await?;
        let end = self.mark_at(&extent, request.to_ms.filter(|_| is_ordered)).await?;
        let begins_late =
            start.offsets.iter().zip(&extent.start.offsets).any(|(own, first)| *first > 0 && own <= first);
        self.add_replay(
            &bus,
            ReplayEntry { begins_late, ..self.replay_entry(request, start, end, Vec::new()) },
        )
        .await
    }

    /// Stops a replay. Its events that are in queues are still delivered. Fails with `Conflict` if it has ended.
    #[io::boxed]
    pub async fn cancel_replay(&self, bus: &str, name: &str) -> Outcome<ReplayInfo> {
        let (bus, ownership) = (self.state(bus, Read).await?, self.ownership(bus).await?);
        let known =
            bus.replays.get(name).ok_or_else(|| Error::NotFound(format!("the replay {name:.100}")))?;
        ownership.require(&known.user, name)?;
        let status = self.status(&bus).await?;
        if known.is_cancelled || status.is_completed(&known.id) {
            return Err(Error::Conflict(format!("the replay {name} has ended")));
        }
        let (key, entry) = (
            Key::Replay(bus.name.clone(), name.into()),
            ReplayEntry { is_cancelled: true, ..(**known).clone() },
        );
        self.store.change(&|rules| rules.same_bus(&bus).map(|_| vec![key.with(&entry)])).await?;
        Ok(ReplayInfo::of(&entry, &status))
    }

    pub(super) fn replay_entry(
        &self,
        request: NewReplay,
        start: Mark,
        end: Mark,
        letters: Vec<(Route, u64)>,
    ) -> ReplayEntry {
        let (id, user, created_ms) = (names::new_id(), self.user().map(Into::into), Clock::System.now_ms());
        ReplayEntry { id, request, user, created_ms, start, end, letters, ..ReplayEntry::default() }
    }

    pub(super) async fn add_replay(&self, bus: &BusState, entry: ReplayEntry) -> Outcome<ReplayInfo> {
        let (name, status) = (&entry.request.name, self.status(bus).await?);
        names::check("replay", name, NAME_BYTES_MAX)?;
        if entry.request.rate.is_some_and(|rate| !(0.001..=1e6).contains(&rate)) {
            return Err(Error::invalid("rate: from 0.001 to 1000000"));
        }
        let key = |replay: &ReplayEntry| Key::Replay(bus.name.clone(), replay.request.name.clone());
        self.store
            .change(&|rules| {
                let all = &rules.same_bus(bus)?.replays;
                if all.contains_key(name) {
                    return Err(Error::Exists(format!("the replay {name}")));
                }
                let mut ended =
                    Vec::from_iter(all.values().filter(|it| it.is_cancelled || status.is_completed(&it.id)));
                if all.len() - ended.len() >= ACTIVE_MAX {
                    return Err(Error::Limit(format!("a bus runs at most {ACTIVE_MAX} replays at a time")));
                }
                ended.sort_unstable_by_key(|replay| -replay.created_ms);
                Ok(ended
                    .iter()
                    .skip(ENDED_MAX)
                    .map(|old| key(old).removed())
                    .chain([key(&entry).with(&entry)])
                    .collect())
            })
            .await?;
        Ok(ReplayInfo::of(&entry, &status))
    }

    /// The first records from a time on, or else the end.
    async fn mark_at(&self, extent: &Extent, time_ms: Option<i64>) -> Outcome<Mark> {
        let mut mark = extent.end.clone();
        let Some(time_ms) = time_ms else { return Ok(mark) };
        let asked =
            extent.partitions().map(|(_, partition)| (partition, OffsetSpec::Timestamp(time_ms))).collect();
        for (partition, listed) in
            self.buses.admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await?
        {
            let end = &mut mark.offsets[partition.partition.0 as usize];
            *end = listed?.offset.map_or(*end, |offset| offset.0.min(*end));
        }
        Ok(mark)
    }
}
