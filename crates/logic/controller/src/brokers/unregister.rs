//! UnregisterBroker: a broker that will not come back.

use protocol::records::unregister_broker_record::UnregisterBrokerRecord;
use types::NodeId;

use crate::partitions::BrokerEvent;
use crate::{Controller, ControllerError, Decision};

impl Controller {
    /// Removes a broker's registration; it leaves ISRs and eligible leader replicas first.
    ///
    /// # Errors
    /// [`ControllerError::UnknownBroker`].
    pub fn decide_unregister_broker(&self, id: NodeId) -> Result<Decision<()>, ControllerError> {
        let broker = self.image().cluster.broker(id).ok_or(ControllerError::UnknownBroker { id })?;
        let mut records = self.partition_changes(BrokerEvent::IsRemoved(id), |it| it.isr.contains(&id));
        records.extend(self.end_candidacies(id));
        let record =
            UnregisterBrokerRecord { broker_id: id.0, broker_epoch: broker.epoch.0, ..Default::default() };
        let place = records.len();
        records.push(record.into());
        let rest = self.after(&records).shrinking_records();
        // Before it: if a controller dies in between, the request can be repeated, and what is missing is written then.
        records.splice(place..place, rest);
        Ok(Decision::sequence(records, ()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::Cluster;
    use crate::protection::tests::grown;

    #[test]
    fn an_unregistration_that_was_only_written_in_part_is_completed_by_the_next() {
        let shrink = |cut: usize| {
            let mut cluster = grown(5);
            cluster.assign("t", &[&[1, 2, 3], &[2, 3, 4], &[1, 4, 5], &[4, 3, 2]]);
            cluster.unregister(NodeId(5));
            cluster.unregister(NodeId(4));
            cluster.fence(NodeId(3));
            let decide = |cluster: &Cluster| cluster.controller.decide_unregister_broker(NodeId(3));
            let records = decide(&cluster).expect("it is registered").records;
            cluster.append(&records[..cut.min(records.len())]);
            if let Ok(rest) = decide(&cluster) {
                cluster.append(&rest.records);
            }
            let partitions: Vec<_> = (0..4).map(|index| cluster.partition("t", index)).collect();
            (records.len(), partitions, cluster.controller.image().configs.clone())
        };
        let whole = shrink(usize::MAX);
        assert!(whole.0 > 5, "{whole:?}");
        for cut in 0..whole.0 {
            assert_eq!(shrink(cut), whole, "after {cut} records");
        }
    }

    #[test]
    fn an_unregistered_broker_leads_nothing_and_is_unknown() {
        let mut cluster = Cluster::of(2);
        cluster.assign("t", &[&[1, 2]]);
        let decided = cluster.controller.decide_unregister_broker(NodeId(1)).expect("it is registered");
        cluster.append(&decided.records);
        assert_eq!(cluster.partition("t", 0).leader, Some(NodeId(2)));
        assert_eq!(cluster.controller.image().cluster.broker(NodeId(1)), None);
        let again = cluster.controller.decide_unregister_broker(NodeId(1));
        assert_eq!(again, Err(ControllerError::UnknownBroker { id: NodeId(1) }));
    }
}
