//! What teams and users have used, and the limits of teams.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;

use ::metrics::Page;
use ::metrics::items::teams as items;
use metadata::MetadataImage;
use teams::{Limit, NO_TEAM, Team};

use crate::Broker;

pub(super) fn write(broker: &Broker, image: &MetadataImage, page: &mut Page) {
    let ((by_team, by_user), teams) = (broker.usage().totals(), &image.teams);
    for (user, [written, read]) in by_user {
        page.add(&items::USER_WRITTEN, &[&user], written);
        page.add(&items::USER_READ, &[&user], read);
    }
    if teams.is_empty() {
        return;
    }
    let mut sizes =
        BTreeMap::from_iter(teams.iter().map(Team::name).chain([NO_TEAM]).map(|team| (team, [0; 4])));
    for topic in broker.usage().describe_own(None).topics {
        let Some(sums) = teams.holder_of(&topic.name).and_then(|team| sizes.get_mut(team)) else { continue };
        let values =
            [topic.stored_bytes, topic.local_bytes, topic.remote_bytes, topic.measured_partitions.into()];
        sums.iter_mut().zip(values).for_each(|(sum, value)| *sum += value);
    }
    for (team, sums) in sizes {
        let metrics = [&items::STORED, &items::LOCAL, &items::REMOTE, &items::PARTITIONS];
        metrics.into_iter().zip(sums).for_each(|(metric, sum)| page.add(metric, &[team], sum));
        let [written, read] = by_team.get(team).copied().unwrap_or_default();
        page.add(&items::WRITTEN, &[team], written);
        page.add(&items::READ, &[team], read);
        let (limits, meter) = (teams.limits(team), broker.team_limits().meter(team));
        if let Some(limit) = limits.get(Limit::Partitions) {
            page.add(&items::PARTITION_LIMIT, &[team], limit);
        }
        let Some(meter) = meter else { continue };
        if let Some(limit) = limits.get(Limit::Storage) {
            page.add(&items::STORAGE_LIMIT, &[team], limit);
            page.add(&items::REJECTED, &[team], meter.rejected.load(Relaxed));
        }
        for (limit, delayed_ms) in Limit::RATES.into_iter().zip(&meter.delayed_ms) {
            let Some(value) = limits.get(limit) else { continue };
            page.add(&items::RATE_LIMIT, &[team, limit.name()], value);
            page.add(&items::DELAYED, &[team, limit.name()], delayed_ms.load(Relaxed) as f64 / 1e3);
        }
    }
}
