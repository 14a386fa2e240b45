//! A broker's side: what it holds of each team, and when it reports what.

use std::collections::BTreeSet;
use std::time::Duration;

use protocol::private_messages::lease_limits_response::TeamLease;

use super::{Direction, Leases, REPORT_INTERVAL, RateShare, Report, StorageShare, TeamReport};
use crate::{Limit, Limits};

/// The time between reports on all teams. They tell the controller what retention has deleted.
const COMPLETE_INTERVAL: Duration = Duration::from_secs(5);
/// The time until the next report if another broker or a request waits for it.
const HURRIED_INTERVAL: Duration = Duration::from_millis(10);

/// What a broker holds of one team's limits.
#[derive(Clone, Debug, Default)]
pub struct Shares {
    limits: Limits,
    rates: [Option<RateShare>; 2],
    storage: Option<StorageShare>,
}

impl Shares {
    /// Follows a change of the team's limits. `brokers` is the number of unfenced brokers.
    pub fn set_limits(&mut self, limits: Limits, brokers: usize, now: Duration) {
        self.limits = limits;
        for (rate, limit) in self.rates.iter_mut().zip(Limit::RATES) {
            *rate = limits.get(limit).map(|limit| {
                let mut share = rate.take().unwrap_or_else(|| RateShare::new(limit, brokers, now));
                share.rescale(limit, now);
                share
            });
        }
        self.storage = limits.get(Limit::Storage).map(|limit| {
            let mut share = self.storage.take().unwrap_or_default();
            share.limit = limit;
            share
        });
    }

    /// `None` if the team has no such rate.
    pub fn rate(&mut self, direction: Direction) -> Option<&mut RateShare> {
        self.rates[direction as usize].as_mut()
    }

    /// `None` if the team has no storage limit.
    pub fn storage(&mut self) -> Option<&mut StorageShare> {
        self.storage.as_mut()
    }

    fn is_active(&self) -> bool {
        self.rates.iter().flatten().any(RateShare::is_active)
            || self.storage.as_ref().is_some_and(StorageShare::is_active)
    }
}

/// The reports of one broker. It has one report in progress at a time.
#[derive(Clone, Debug, Default)]
pub struct Lessee {
    sequence: i64,
    complete_due_at: Duration,
    /// The teams of the next report, apart from those with requests on this broker.
    requested: BTreeSet<String>,
    /// When a report last came early. Reports that only move leases back and forth must not follow each other without a pause.
    hurried_at: Option<Duration>,
}

impl Lessee {
    /// Makes the next report cover all teams, because teams, topics or brokers have changed.
    pub fn note_change(&mut self) {
        self.complete_due_at = Duration::ZERO;
    }

    /// A report without teams. The caller adds who the broker is.
    pub fn begin(&mut self, now: Duration) -> Report {
        self.sequence += 1;
        Report { sequence: self.sequence, is_complete: now >= self.complete_due_at, ..Default::default() }
    }

    /// Adds a team to the report if it belongs there. The caller then adds the sizes of its partitions.
    pub fn add<'a>(
        &self,
        report: &'a mut Report,
        (name, shares): (&str, &mut Shares),
        now: Duration,
    ) -> Option<&'a mut TeamReport> {
        if !report.is_complete && !shares.is_active() && !self.requested.contains(name) {
            return None;
        }
        let rates =
            shares.rates.iter_mut().map(|it| it.as_mut().map(|it| it.report(now)).unwrap_or_default());
        let mut team = TeamReport {
            name: name.to_owned(),
            limits: shares.limits.of_brokers().into(),
            rates: rates.collect(),
            ..Default::default()
        };
        if let Some(storage) = &mut shares.storage {
            storage.report(&mut team);
        }
        report.teams.push(team);
        report.teams.last_mut()
    }

    /// Takes the response to `report`, and calls `with_shares` for each team in it. Returns the time until the next report.
    pub fn finish(
        &mut self,
        (report, leases): (&Report, Leases),
        mut with_shares: impl FnMut(&str, &mut dyn FnMut(&mut Shares)),
        now: Duration,
    ) -> Duration {
        let mut reported = report.teams.iter();
        self.requested = leases.busy_teams.into_iter().collect();
        let mut is_awaited =
            self.requested.len() > report.teams.iter().filter(|it| self.requested.contains(&it.name)).count();
        for lease in &leases.teams {
            // Leases are in the order of the report.
            let Some(team) = reported.find(|team| team.name == lease.name) else { break };
            with_shares(&lease.name, &mut |shares| {
                // The controller counts the larger lease until this broker confirms the smaller one.
                if team.limits == shares.limits.of_brokers() && apply(lease, shares, now) {
                    self.requested.insert(lease.name.clone());
                    is_awaited = true;
                }
            });
        }
        if leases.needs_complete_report {
            self.note_change();
        } else if report.is_complete {
            self.complete_due_at = now + COMPLETE_INTERVAL;
        }
        let may_hurry = self.hurried_at.is_none_or(|at| now >= at + REPORT_INTERVAL);
        if report.teams.iter().any(|team| team.wanted_bytes > 0) {
            5 * HURRIED_INTERVAL
        } else if may_hurry && (is_awaited || leases.needs_complete_report) {
            self.hurried_at = Some(now);
            HURRIED_INTERVAL
        } else {
            REPORT_INTERVAL
        }
    }
}

/// Returns whether the broker now holds less.
fn apply(lease: &TeamLease, shares: &mut Shares, now: Duration) -> bool {
    let mut is_smaller = shares.storage.as_mut().is_some_and(|storage| storage.apply(lease));
    for (rate, lease) in shares.rates.iter_mut().zip(&lease.rates) {
        is_smaller |= rate.as_mut().is_some_and(|rate| rate.apply(lease, now));
    }
    is_smaller
}
