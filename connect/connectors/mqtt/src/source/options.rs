//! The settings of the source, and the record that they make of a message.

use bytes::Bytes;
use connect_model::settings::{Problems, Settings};
use connect_model::{Data, Header, Record, Text, Type};
use mqttbytes::QoS;
use mqttbytes::v4::Publish;

use crate::names::is_filter;
use crate::server::qos;

#[derive(Clone)]
pub(crate) struct SourceOptions {
    pub(super) filters: Vec<String>,
    pub(super) qos: QoS,
    pub(super) waiting_max: usize,
    pub(super) batch_max: usize,
    pub(super) server_queue: usize,
    pub(super) skips_oversized: bool,
    pub(super) checks_continuity: bool,
    skips_retained: bool,
    topic: Text,
}

impl SourceOptions {
    pub(crate) fn read(settings: &Settings) -> Result<Self, Problems> {
        let filters: Vec<String> = settings.get("mqtt.topics")?;
        if !filters.iter().all(|filter| is_filter(filter)) {
            return Err(Problems::of(
                "mqtt.topics",
                "must be filters of MQTT: + is a whole level, and # the whole last one",
            ));
        }
        Ok(Self {
            filters,
            qos: qos(settings)?,
            waiting_max: settings.get("records.buffer.queue.size")?,
            batch_max: settings.get("records.buffer.queue.max.batch.size")?,
            server_queue: settings.get("mqtt.server.queue.size")?,
            skips_oversized: settings.text("errors.tolerance") == Some("all"),
            // With QoS 0, a session need not keep messages anyway.
            checks_continuity: settings.get::<bool>("milena.check.continuity")?
                && qos(settings)? != QoS::AtMostOnce,
            skips_retained: settings.text("mqtt.retained.messages") == Some("skip"),
            topic: settings.filled("kafka.topic")?,
        })
    }

    pub(super) fn skips(&self, message: &Publish) -> bool {
        message.retain && self.skips_retained
    }

    pub(super) fn record(&self, message: &Publish) -> Record {
        let headers = [
            ("mqtt.message.id", Data::new(Type::Int32, i32::from(message.pkid))),
            ("mqtt.qos", Data::new(Type::Int32, message.qos as i32)),
            ("mqtt.retained", Data::new(Type::Boolean, message.retain)),
            ("mqtt.duplicate", Data::new(Type::Boolean, message.dup)),
        ];
        Record {
            topic: self.topic.clone(),
            key: Data::new(Type::String, &*message.topic),
            // A part of the input would keep the whole buffer alive.
            value: Data::new(Type::Bytes, Bytes::copy_from_slice(&message.payload)),
            headers: headers.map(|(name, data)| Header { name: name.into(), data }).into(),
            ..Record::default()
        }
    }
}
