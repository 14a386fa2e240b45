//! Where signals from Kafka are read.

use client::settings::ClientKind;
use connect_model::settings::{Problems, Settings};
use connector::OwnCluster;

pub(crate) const SUBJECT: &str = "signal.kafka.topic";

pub(crate) struct SignalSettings {
    pub(crate) topic: String,
    pub(crate) cluster: OwnCluster,
}

impl SignalSettings {
    pub(super) fn read(settings: &Settings) -> Result<Option<Self>, Problems> {
        let cluster = OwnCluster::read(
            settings,
            "signal.kafka.bootstrap.servers",
            "signal.consumer.",
            ClientKind::Consumer,
        )?;
        Ok(settings.optional(SUBJECT)?.map(|topic| Self { topic, cluster }))
    }
}
