//! The limits that a team has reached, for `milena why`.

use std::sync::atomic::Ordering::Relaxed;

use teams::{Limit, Team, Teams};
use waits::TeamWait;

use super::{Direction, TeamLimits};

/// With less room than this, a team counts as full, because a batch of the usual maximum size no longer fits.
const BATCH_BYTES: i64 = 1 << 20;

impl TeamLimits {
    /// What holds up the clients of a topic: the storage of its owner, and the rates of those teams among `visible` that use the topic.
    pub fn why_topic(&self, topic: &str, visible: &Teams) -> Vec<TeamWait> {
        let teams = &self.state.load().teams;
        let Some(owner) = teams.holder_of(topic) else { return Vec::new() };
        let shares = teams.get(owner).into_iter().flat_map(Team::shares).filter(|it| it.topic == topic);
        let mut users = Vec::from_iter(std::iter::once(owner).chain(shares.map(|share| share.team)));
        users.dedup();
        let rates = users.into_iter().flat_map(|team| {
            [Direction::Write, Direction::Read].map(|direction| self.why_rate(team, direction, visible))
        });
        self.why_storage(owner).into_iter().chain(rates.flatten()).collect()
    }

    /// What holds up the consumers of a group, if its owner is among `visible`.
    pub fn why_group(&self, group: &str, visible: &Teams) -> Option<TeamWait> {
        let teams = &self.state.load().teams;
        self.why_rate(teams.owner_of(group).map_or(teams::NO_TEAM, Team::name), Direction::Read, visible)
    }

    fn why_storage(&self, team: &str) -> Option<TeamWait> {
        let meter = self.meter(team)?;
        let (stored, limit) = meter.shares.lock().storage().map(|it| (it.stored(), it.limit()))?;
        (limit - stored <= BATCH_BYTES.min(limit / 10).max(meter.unfitting_bytes.load(Relaxed) as i64)).then(
            || TeamWait::StorageLimit { team: teams::subject(team), limit: Limit::Storage.words(limit) },
        )
    }

    fn why_rate(&self, team: &str, direction: Direction, visible: &Teams) -> Option<TeamWait> {
        // Of a team that only shares topics with the client, the prefix is not visible.
        let meter = self.meter(team).filter(|_| {
            team == teams::NO_TEAM || visible.get(team).is_some_and(|it| !it.prefix().is_empty())
        })?;
        let limit = meter.shares.lock().rate(direction).filter(|it| it.is_exhausted())?.limit();
        let (team, limit) = (teams::subject(team), Limit::RATES[direction as usize].words(limit));
        Some(match direction {
            Direction::Write => TeamWait::WriteLimit { team, limit },
            Direction::Read => TeamWait::ReadLimit { team, limit },
        })
    }
}
