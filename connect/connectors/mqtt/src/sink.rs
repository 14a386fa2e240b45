//! The task of the sink: a window of messages at a time, and pings while there are none.
//!
//! Its sessions are clean. In a kept session, the server could take a new message with QoS 2 for the copy of an old one.
//!
//! A server can refuse a message only by closing the connection. So the messages of such a window are repeated one by one. A server
//! can also answer pings and hang up at all messages, so a record is blamed only if the same connections have taken a probe.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connect_model::converters::JsonFormat;
use connect_model::settings::{Problems, Settings};
use connect_model::{DataError, Record, Value};
use connector::{Fault, Feedback, Flush, Origin, Positions, Sink, SinkRecord, Step};
use mqttbytes::QoS;
use mqttbytes::v4::{Packet, PingReq, PubAck, PubComp, PubRel, Publish};
use tokio::time::Instant;
use types::TopicPartition;

use crate::connection::{CLOSED, Connection};
use crate::decoder::Received;
use crate::names::is_topic;
use crate::server::{Server, qos};

/// A window ends with the message that passes this size.
const WINDOW_BYTES: usize = 1 << 20;
/// After this time, `put` lets the worker commit or rebalance.
const PUT_TIME: Duration = Duration::from_millis(200);
/// A message counts as refused when so many connections in a row have ended at it.
const CLOSINGS_MAX: u32 = 5;
const PROBE_TOPIC: &str = "mqtt.probe.topic";

#[derive(Clone)]
pub(crate) struct SinkOptions {
    qos: QoS,
    retains: bool,
    window: u16,
    probe_topic: Option<String>,
}

pub(crate) struct MqttSink {
    server: Server,
    options: SinkOptions,
    /// `None` after a fault.
    connection: Option<Connection>,
    /// How many further messages are sent alone.
    suspects: usize,
    /// The record at which the last connections have ended, and their number.
    closings: Option<(Arc<Origin>, u32)>,
}

impl SinkOptions {
    pub(crate) fn read(settings: &Settings) -> Result<Self, Problems> {
        let qos = qos(settings)?;
        // MQTT 3.1.1 cannot tell how many messages with QoS 2 a server holds, nor that it has dropped one.
        let usual_window = if qos == QoS::ExactlyOnce { 1 } else { 100 };
        let window = settings.optional("mqtt.max.in.flight")?.unwrap_or(usual_window);
        let probe_topic: Option<String> = settings.optional(PROBE_TOPIC)?;
        if probe_topic.as_ref().is_some_and(|topic| !is_topic(topic)) {
            return Err(Problems::of(PROBE_TOPIC, "must be a topic without +, # and control characters"));
        }
        Ok(Self { qos, retains: settings.get("mqtt.retained.enabled")?, window, probe_topic })
    }
}

impl Sink for MqttSink {
    fn assigned<'a>(&'a mut self, _: &'a [TopicPartition], feedback: &'a mut Feedback) -> Step<'a> {
        feedback.flush_within = Some(Duration::ZERO);
        Box::pin(async { Ok(()) })
    }

    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(async {
            let began = Instant::now();
            while !records.is_empty() && began.elapsed() < PUT_TIME {
                let refusal = match self.window(records) {
                    Ok(messages) if self.suspects > 0 => self.publish_suspect(&messages, records).await?,
                    Ok(messages) => {
                        self.publish(&messages, records)
                            .await
                            .inspect_err(|_| self.suspects = messages.len())?;
                        None
                    }
                    Err(error) => Some(error),
                };
                if let Some(error) = refusal {
                    feedback.rejected.extend(records.pop_front().map(|record| (record.origin, error)));
                    break;
                }
            }
            Ok(())
        })
    }

    /// All records that were taken are confirmed already. The calls only keep the connection alive.
    fn flush<'a>(&'a mut self, why: Flush, _: &'a mut Positions, feedback: &'a mut Feedback) -> Step<'a> {
        feedback.flush_within = Some(self.server.ping_interval());
        Box::pin(async move {
            if why == Flush::Due {
                self.check_connection().await?;
            }
            Ok(())
        })
    }
}

impl MqttSink {
    pub(crate) async fn open(server: Server, options: SinkOptions) -> Result<Self, Fault> {
        Ok(Self {
            connection: Some(Connection::open(&server).await?),
            server,
            options,
            suspects: 0,
            closings: None,
        })
    }

    /// The messages of the first records with packet ids from 1, or the error of the very first record.
    fn window(&self, records: &VecDeque<SinkRecord>) -> Result<Vec<Publish>, DataError> {
        let window = if self.suspects > 0 { 1 } else { self.options.window };
        let mut messages = Vec::new();
        let mut size_bytes = 0;
        for (pkid, SinkRecord { record, .. }) in (1..=window).zip(records) {
            match payload(record, self.server.payload_bytes_max) {
                Ok(payload) if size_bytes < WINDOW_BYTES => {
                    size_bytes += record.topic.len() + payload.len();
                    messages.push(self.message(pkid, &record.topic, payload));
                }
                Err(error) if messages.is_empty() => return Err(error),
                _ => break,
            }
        }
        Ok(messages)
    }

    fn message(&self, pkid: u16, topic: &str, payload: Bytes) -> Publish {
        Publish {
            pkid,
            retain: self.options.retains,
            ..Publish::from_bytes(topic, self.options.qos, payload)
        }
    }

    /// Publishes the first record alone. Returns its error if it counts as refused.
    async fn publish_suspect(
        &mut self,
        message: &[Publish],
        records: &mut VecDeque<SinkRecord>,
    ) -> Result<Option<DataError>, Fault> {
        let origin = records[0].origin.clone();
        let closings =
            self.closings.take().filter(|last| Arc::ptr_eq(&last.0, &origin)).map_or(0, |last| last.1);
        if let Some(topic) = self.options.probe_topic.as_ref().filter(|_| closings > 0) {
            let probe = [self.message(1, topic, Bytes::new())];
            self.publish(&probe, &mut VecDeque::new()).await.map_err(|fault| fault.about(PROBE_TOPIC))?;
            if closings >= CLOSINGS_MAX {
                return Ok(Some(DataError::new("the MQTT server closes each connection at this message")));
            }
        }
        if let Err(fault) = self.publish(message, records).await {
            self.closings = fault.has_code(CLOSED).then(|| (origin.clone(), closings.saturating_add(1)));
            return Err(fault.about(format!("{} at offset {}", origin.partition, origin.offset)));
        }
        self.suspects -= 1;
        Ok(None)
    }

    /// Removes each record when its message and all earlier ones are confirmed.
    async fn publish(
        &mut self,
        messages: &[Publish],
        records: &mut VecDeque<SinkRecord>,
    ) -> Result<(), Fault> {
        let (mut connection, mut confirmed) = (self.take_connection().await?, BTreeSet::new());
        messages.iter().for_each(|message| connection.queue(|out| message.write(out)));
        if self.options.qos == QoS::AtMostOnce {
            // The answer shows at least that the server has read the messages.
            ping(&mut connection).await?;
            confirmed.extend(messages.iter().map(|message| message.pkid));
        }
        for message in messages {
            while !confirmed.contains(&message.pkid) {
                connection.flush().await?;
                match connection.receive().await? {
                    Received::Packet(Packet::PubRec(receipt)) => {
                        connection.queue(|out| PubRel::new(receipt.pkid).write(out))
                    }
                    Received::Packet(Packet::PubAck(PubAck { pkid }) | Packet::PubComp(PubComp { pkid })) => {
                        confirmed.insert(pkid);
                    }
                    _ => return Err(connection.unexpected()),
                }
            }
            records.pop_front();
        }
        self.connection = Some(connection);
        Ok(())
    }

    async fn check_connection(&mut self) -> Result<(), Fault> {
        let mut connection = self.take_connection().await?;
        ping(&mut connection).await?;
        self.connection = Some(connection);
        Ok(())
    }

    async fn take_connection(&mut self) -> Result<Connection, Fault> {
        match self.connection.take() {
            Some(connection) => Ok(connection),
            None => Connection::open(&self.server).await,
        }
    }
}

async fn ping(connection: &mut Connection) -> Result<(), Fault> {
    connection.queue(|out| PingReq.write(out));
    connection.flush().await?;
    match connection.receive().await? {
        Received::Packet(Packet::PingResp) => Ok(()),
        _ => Err(connection.unexpected()),
    }
}

/// The payload of a record that can be published.
fn payload(record: &Record, bytes_max: usize) -> Result<Bytes, DataError> {
    if !is_topic(&record.topic) {
        return Err(DataError::new(
            "a topic of MQTT needs 1 to 65535 bytes without +, # and control characters",
        ));
    }
    let payload = match &record.value.value {
        Value::Null => Bytes::new(),
        Value::Bytes(bytes) => bytes.clone(),
        Value::String(text) => Bytes::copy_from_slice(text.as_bytes()),
        value => {
            let mut json = Vec::new();
            JsonFormat::default().write(record.value.schema.as_ref(), value, &mut json)?;
            json.into()
        }
    };
    if payload.len() > bytes_max {
        return Err(DataError::new(format!(
            "the value has {} bytes, more than mqtt.message.max.bytes",
            payload.len()
        )));
    }
    Ok(payload)
}
