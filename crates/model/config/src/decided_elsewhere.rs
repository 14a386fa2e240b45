//! Settings in the file of a broker that do not count there. Apache Kafka ignores them without a word.

use crate::broker_layers::BrokerLayers;
use crate::node_key::NodeKey;
use crate::roles::Roles;

/// Keys that only controllers read.
const OF_CONTROLLERS: &[&str] = &[
    "auto.leader.rebalance.enable",
    "broker.session.timeout.ms",
    "delete.topic.enable",
    "leader.imbalance.check.interval.seconds",
    "unclean.leader.election.enable",
];

/// With eligible leader replicas, all brokers share one, which the first controller has taken from its own file (KIP-966).
const OF_CLUSTER: &str = "min.insync.replicas";

/// A setting that does not count in the file of this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecidedElsewhere {
    /// The key.
    pub key: &'static str,
    /// Its value in the file.
    pub written: String,
    /// The value of the cluster, which counts; `None`: the files of the controllers decide.
    pub of_cluster: Option<String>,
}

impl BrokerLayers<'_> {
    /// The settings in the file of a node with these roles that ask for something and do not count there.
    pub fn decided_elsewhere(&self, roles: Roles) -> Vec<DecidedElsewhere> {
        let written = |key: &str| self.properties.get(key).map(|value| value.trim().to_owned());
        let of_cluster = |key: &str| self.dynamic_default.get(key).map(|value| value.trim().to_owned());
        let mut found = Vec::new();
        if let (Some(written), Some(counts)) = (written(OF_CLUSTER), of_cluster(OF_CLUSTER))
            && written != counts
        {
            found.push(DecidedElsewhere { key: OF_CLUSTER, written, of_cluster: Some(counts) });
        }
        let keys = OF_CONTROLLERS.iter().filter(|_| roles.is_broker_only());
        found.extend(keys.filter_map(|key| {
            let default = NodeKey::of_broker(key).and_then(|key| key.default).map(str::to_owned);
            let written = written(key).filter(|value| Some(value) != default.as_ref())?;
            let of_cluster = of_cluster(key);
            (of_cluster.as_ref() != Some(&written)).then_some(DecidedElsewhere { key, written, of_cluster })
        }));
        found
    }
}

#[cfg(test)]
mod tests {

    use std::collections::BTreeMap;

    use super::*;
    use crate::properties::Properties;

    const BROKER: Roles = Roles { broker: true, controller: false };
    const BOTH: Roles = Roles { broker: true, controller: true };

    fn check(written: &[(&str, &str)], dynamic: &[(&str, &str)], roles: Roles, expect: &[&str]) {
        let mut properties = Properties::default();
        written.iter().for_each(|(key, value)| properties.set(*key, *value));
        let dynamic = dynamic.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        let none = BTreeMap::new();
        let layers =
            BrokerLayers { properties: &properties, dynamic_default: &dynamic, dynamic_broker: &none };
        let found: Vec<_> = layers.decided_elsewhere(roles).into_iter().map(|it| it.key).collect();
        assert_eq!(found, expect, "{written:?}, {dynamic:?}");
    }

    #[test]
    fn every_key_is_one_of_brokers() {
        assert!(OF_CONTROLLERS.iter().chain([&OF_CLUSTER]).all(|key| NodeKey::of_broker(key).is_some()));
    }

    #[test]
    fn another_minimum_than_the_clusters_is_named() {
        let three = [("min.insync.replicas", " 3 ")];
        check(&three, &[("min.insync.replicas", "1")], BROKER, &["min.insync.replicas"]);
        check(&three, &[("min.insync.replicas", "1")], BOTH, &["min.insync.replicas"]);
        check(&three, &[("min.insync.replicas", "3")], BROKER, &[]);
        // Without eligible leader replicas, each broker follows its own file.
        check(&three, &[], BROKER, &[]);
    }

    #[test]
    fn what_only_controllers_read_is_named_in_the_file_of_a_broker() {
        let unclean = [("unclean.leader.election.enable", "true"), ("delete.topic.enable", "true")];
        check(&unclean, &[], BROKER, &["unclean.leader.election.enable"]);
        check(&unclean, &[("unclean.leader.election.enable", "true")], BROKER, &[]);
        check(&unclean, &[], BOTH, &[]);
    }
}
