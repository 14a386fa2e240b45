//! The settings of continuous balancing, and of cordoned directories.

use std::time::Duration;

use crate::broker_layers::BrokerLayers;
use crate::node_key::{CORDONED_LOG_DIRS, NodeKey, Value};

/// How the active controller balances the brokers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct BalanceConfig {
    /// `milena.balance.enable`.
    pub is_enabled: bool,
    /// `milena.balance.interval.ms`.
    pub interval: Duration,
    /// `milena.balance.threshold.percent`, as a share of the mean.
    pub threshold: f64,
    /// `milena.balance.throttled.rate`, in bytes a second.
    pub throttled_rate: u64,
}

impl BrokerLayers<'_> {
    /// The settings of balancing, if this node is the active controller.
    pub fn balance(&self) -> BalanceConfig {
        let number = |name| match self.value(name) {
            Some(Value::Number(number)) => number.unsigned_abs(),
            _ => unreachable!("{name} has a number as its default"),
        };
        BalanceConfig {
            is_enabled: matches!(self.value("milena.balance.enable"), Some(Value::Boolean(true))),
            interval: Duration::from_millis(number("milena.balance.interval.ms")),
            threshold: number("milena.balance.threshold.percent") as f64 / 100.0,
            throttled_rate: number("milena.balance.throttled.rate"),
        }
    }

    /// The paths in `cordoned.log.dirs`, or `*`.
    pub fn cordoned_log_dirs(&self) -> Vec<String> {
        match self.value(CORDONED_LOG_DIRS) {
            Some(Value::List(paths)) => paths,
            _ => Vec::new(),
        }
    }

    /// The first valid value in the layers.
    fn value(&self, name: &str) -> Option<Value> {
        let key = NodeKey::find(name).expect("the table has every key that is looked up");
        self.layers().find_map(|(_, layer)| key.parse(&layer(name)?).ok())
    }
}
