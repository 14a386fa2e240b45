//! LeaseLimits: brokers get their shares of each team's rates and free storage. Nothing of this is in the log.

use std::sync::Arc;
use std::time::Duration;

use metadata::TEAMS;
use teams::leases::{Cluster, Leases, Report};

use crate::Controller;

impl Controller {
    /// Answers the report of a broker.
    pub fn lease_limits(&mut self, report: &Report, now: Duration) -> Leases {
        let mut lessor = std::mem::take(Arc::make_mut(&mut self.lessor));
        let image = self.image();
        let enforcing =
            image.cluster.unfenced_brokers().filter(|it| it.supported_features.contains_key(TEAMS));
        let cluster = Cluster {
            teams: &image.teams,
            brokers: enforcing.map(|broker| (broker.id, broker.epoch)).collect(),
            offset: image.provenance.offset,
            topic_name: &|id| image.topics.by_id(id).map(|topic| &*topic.name),
        };
        let leases = lessor.lease(report, cluster, now);
        *Arc::make_mut(&mut self.lessor) = lessor;
        leases
    }
}
