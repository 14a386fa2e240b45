//! The controller's side: answers the reports of brokers with leases.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use protocol::private_messages::lease_limits_response::{RateLease, TeamLease};
use types::{BrokerEpoch, NodeId, Offset, Uuid};

use super::rate_pool::RatePool;
use super::storage_pool::StoragePool;
use super::{Leases, Report, TeamReport};
use crate::{Limit, Teams};

/// For this long after a team's last request, every broker reports on the team, so that idle ones give up their leases.
const BUSY_TIME: Duration = Duration::from_secs(1);

/// What the active controller knows about leases. A new controller starts without any of it.
#[derive(Clone, Debug, Default)]
pub struct Lessor {
    brokers: BTreeMap<NodeId, BrokerEpoch>,
    /// A report counts if its broker has applied this offset, and so leads the partitions of the brokers that have left.
    since: Offset,
    /// The brokers that have reported on all teams since then.
    complete: BTreeSet<NodeId>,
    /// The latest report of each broker. An earlier one can arrive late.
    latest: BTreeMap<NodeId, (i64, i64)>,
    pools: BTreeMap<String, Pools>,
    busy_until: BTreeMap<String, Duration>,
}

/// The metadata that leases depend on.
pub struct Cluster<'a> {
    /// The teams.
    pub teams: &'a Teams,
    /// The unfenced brokers that enforce limits.
    pub brokers: BTreeMap<NodeId, BrokerEpoch>,
    /// The last record of the metadata.
    pub offset: Offset,
    /// The name of a topic that exists.
    pub topic_name: &'a dyn Fn(Uuid) -> Option<&'a str>,
}

#[derive(Clone, Debug, Default)]
struct Pools {
    /// [`crate::Limits::of_brokers`] when the holdings were reported.
    limits: [i64; 3],
    rates: [RatePool; 2],
    storage: StoragePool,
}

impl Pools {
    fn forget_holdings(&mut self) {
        self.rates = Default::default();
        self.storage.forget_holdings();
    }
}

impl Lessor {
    /// Answers a report. A broker keeps what it holds of the teams that the response omits.
    pub fn lease(&mut self, report: &Report, cluster: Cluster<'_>, now: Duration) -> Leases {
        if self.brokers != cluster.brokers {
            (self.brokers, self.since) = (cluster.brokers.clone(), cluster.offset);
            self.complete.clear();
            self.latest.retain(|id, _| cluster.brokers.contains_key(id));
            self.pools.values_mut().for_each(Pools::forget_holdings);
        }
        let (broker, number) = (NodeId(report.broker_id), (report.broker_epoch, report.sequence));
        if self.brokers.get(&broker) != Some(&BrokerEpoch(report.broker_epoch))
            || report.metadata_offset < self.since.0
            || self.latest.get(&broker).is_some_and(|latest| *latest >= number)
        {
            return Leases { needs_complete_report: true, ..Default::default() };
        }
        self.latest.insert(broker, number);
        if report.is_complete {
            self.complete.insert(broker);
            self.pools.retain(|name, _| cluster.teams.get(name).is_some());
        }
        let leases = report.teams.iter().filter_map(|team| self.lease_team(report, team, &cluster, now));
        let teams = leases.collect();
        self.busy_until.retain(|_, until| *until > now);
        Leases {
            needs_complete_report: !self.complete.contains(&broker),
            busy_teams: self.busy_until.keys().cloned().collect(),
            teams,
            ..Default::default()
        }
    }

    /// `None` if the broker does not know the team's current limits yet.
    fn lease_team(
        &mut self,
        report: &Report,
        team: &TeamReport,
        cluster: &Cluster<'_>,
        now: Duration,
    ) -> Option<TeamLease> {
        let limits = cluster.teams.get(&team.name).map(|_| cluster.teams.limits(&team.name))?;
        if team.limits != limits.of_brokers() || team.rates.len() != Limit::RATES.len() {
            return None;
        }
        let pools = self.pools.entry(team.name.clone()).or_default();
        if std::mem::replace(&mut pools.limits, limits.of_brokers()) != limits.of_brokers() {
            pools.forget_holdings();
        }
        let (broker, brokers) = (NodeId(report.broker_id), self.brokers.len());
        let mut lease = TeamLease { name: team.name.clone(), ..Default::default() };
        for ((pool, rate), limit) in pools.rates.iter_mut().zip(&team.rates).zip(Limit::RATES) {
            let leased = limits.get(limit).map(|limit| pool.lease((broker, rate), limit, brokers, now));
            lease.rates.push(leased.unwrap_or_else(RateLease::default));
        }
        if let Some(limit) = limits.get(Limit::Storage) {
            pools.storage.note_sizes(team);
            if report.is_complete {
                let holder = |id| (cluster.topic_name)(id).and_then(|name| cluster.teams.holder_of(name));
                pools.storage.retain(|id| holder(id) == Some(&team.name));
            }
            (lease.allowance, lease.stored_bytes) = pools.storage.lease((broker, team), limit, brokers);
        }
        let has_traffic = team.rates.iter().any(|it| it.is_short || it.bytes_per_second > 0);
        if has_traffic || team.has_written || team.wanted_bytes > 0 {
            self.busy_until.insert(team.name.clone(), now + BUSY_TIME);
        }
        Some(lease)
    }
}
