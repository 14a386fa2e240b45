//! The metrics of the buses that a worker routes. The brokers report their lag, as that of the group `connect-bus-NAME`.

use connector::Fault;
use metrics::Unit::{Count, Flag, Seconds};
use metrics::{Metric, Page};

use crate::model::{Route, TroubleKind};
use crate::names::{self, ROUTER_PREFIX};
use crate::session::Buses;
use crate::topics;

const ROUTE: &[&str] = &["bus", "rule", "target"];

/// The metrics of buses. An empty `target` means the rule, and an empty `rule` the bus.
#[rustfmt::skip]
pub static METRICS: [Metric; 5] = [
    Metric::gauge("milena_bus_stopped", ROUTE, Flag, "whether a webhook is down or paused, or the author of a rule has lost a permission"),
    Metric::gauge("milena_bus_retrying_events", ROUTE, Count, "events that wait for their next attempt outside their queue"),
    Metric::gauge("milena_bus_dead_letters", ROUTE, Count, "dead letters that were neither sent back nor discarded"),
    Metric::counter("milena_bus_lost_events_total", ROUTE, Count, "offsets that retention has deleted before they were read"),
    Metric::gauge("milena_bus_retention_seconds", &["consumergroup", "topic"], Seconds, "`retention.ms` of a bus or a queue, to compare with `kafka_consumergroup_lag_seconds`"),
];

impl Buses {
    /// Adds the metrics for the bus of a router.
    ///
    /// # Errors
    /// The cluster does not answer. The page then lacks the last metric, or all.
    #[io::boxed]
    pub async fn add_metrics(&self, connector: &str, page: &mut Page) -> Result<(), Fault> {
        let ([stopped, retrying, letters, lost, retention], store) = (&METRICS, self.store().await?);
        let Some(bus) = connector.strip_prefix(ROUTER_PREFIX).and_then(|name| store.bus(name)) else {
            return Ok(());
        };
        let mut routes = store.status(&bus).routes.clone();
        // A counter has to be 0 before its increase can be seen.
        routes.entry(Route::default()).or_default();
        for (route, tally) in routes {
            let labels = [&*bus.name, &route.rule, &route.target];
            let is_stopped = tally
                .outage()
                .or(tally.trouble.as_ref())
                .is_some_and(|trouble| trouble.kind != TroubleKind::Failing);
            page.add(stopped, &labels, is_stopped && bus.has_route(&route));
            page.add(retrying, &labels, tally.retrying);
            page.add(letters, &labels, tally.open_letters());
            page.add(lost, &labels, tally.lost);
        }
        let read = Vec::from_iter(bus.queues().map(|(topic, _)| topic.into()).chain([bus.name.clone()]));
        for (topic, text) in topics::setting(&self.admin, &read, "retention.ms").await? {
            if let Ok(ms) = text.parse::<u64>() {
                page.add(retention, &[&names::group(&bus.name), &topic], ms / 1000);
            }
        }
        Ok(())
    }
}
