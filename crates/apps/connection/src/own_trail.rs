//! The audit trail of a server that runs alone. It writes the topic with the server's own login, never with that of a visitor.

use std::time::Duration;

use audit::Settings;
use audit_trail::{Setup, Trail, TrailDriver, Writer};
use client::producer::{Producer, ProducerConfig, ProducerRecord};
use client::{ClientConfig, ClientError, NetworkClient};
use config::Properties;
use io::{Blocking, BoxFuture, Clock};
use terminal::failure::Failure;
use tokio::runtime::Runtime;
use types::PartitionIndex;

use crate::client_settings::{client_config, has_sasl};

const STOP_TIME: Duration = Duration::from_secs(3);
const WRITE_TIME: Duration = Duration::from_secs(10);

/// Writes what waits when it is dropped, which must happen outside a runtime. A trail that is off has no threads.
pub struct OwnTrail(Option<(TrailDriver, Runtime)>);

impl OwnTrail {
    /// Starts the trail of the keys `milena.audit.*`. `client` has the settings for the cluster; `None` if there are several.
    ///
    /// # Errors
    /// If a setting cannot be used.
    pub fn start(properties: &Properties, client: Option<&[(String, String)]>) -> Result<Self, Failure> {
        let wrong = |error: audit::SettingError| Failure::usage("config-value", error);
        let settings = Settings::read(&|key| properties.get(key).map(str::to_owned)).map_err(wrong)?;
        if settings.kinds.is_empty() {
            return Ok(Self(None));
        }
        let config = settings.topic.as_ref().map(|_| own_config(client)).transpose().map_err(|reason| {
            let help = "for a file only, set milena.audit.file and an empty milena.audit.topic";
            Failure::usage("config-conflict", format!("cannot write the audit topic: {reason}; {help}"))
        })?;
        let (runtime, entropy) = (crate::runtime()?, crate::entropy()?);
        let entered = runtime.enter();
        let setup = Setup {
            node: None,
            data_directories: &[],
            clock: Clock::System,
            entropy: &entropy,
            blocking: Blocking::Threads,
        };
        let mut driver = TrailDriver::start(&settings, setup).map_err(wrong)?;
        if let Some((topic, config)) = settings.topic.zip(config) {
            let client = NetworkClient::without_auto_creation(config);
            // Readers skip repeats. Without a producer id, a right that is granted later takes effect.
            let config = ProducerConfig {
                enable_idempotence: false,
                max_in_flight: 1,
                delivery_timeout: WRITE_TIME,
                max_block: WRITE_TIME,
                batch_size: 768 << 10,
                // Only the flush sends: the lines are one batch, so none arrives without those before it.
                linger: WRITE_TIME / 2,
                ..ProducerConfig::default()
            };
            let producer = Producer::new(client, config, Clock::System, entropy);
            driver.connect_topic(Box::new(TopicWriter { topic, producer }));
        }
        drop(entered);
        Ok(Self(Some((driver, runtime))))
    }

    /// Returns if a task of the trail has panicked.
    pub async fn failed(&mut self) -> Failure {
        let Some((driver, _)) = &mut self.0 else { return std::future::pending().await };
        let panic = driver.failed().await;
        Failure::runtime("node-failed", format!("the audit trail has failed: {panic}"))
    }

    /// Where events go.
    pub fn trail(&self) -> Trail {
        self.0.as_ref().map(|(driver, _)| driver.trail().clone()).unwrap_or_default()
    }
}

impl Drop for OwnTrail {
    fn drop(&mut self) {
        if let Some((driver, runtime)) = self.0.take() {
            crate::block_on(&runtime, driver.stop(STOP_TIME));
            runtime.shutdown_background();
        }
    }
}

fn own_config(client: Option<&[(String, String)]>) -> Result<ClientConfig, String> {
    let client = client.ok_or("there are several clusters")?;
    if has_sasl(client) && !client.iter().any(|(key, _)| key.starts_with("sasl.")) {
        return Err("the server needs credentials of its own in --command-config".to_owned());
    }
    client_config(client)
}

struct TopicWriter {
    topic: String,
    producer: Producer,
}

impl Writer for TopicWriter {
    fn write<'a>(&'a mut self, lines: &'a [String]) -> BoxFuture<'a, Result<(), String>> {
        Box::pin(async move {
            let (text, mut deliveries) = (|error: ClientError| error.to_string(), Vec::new());
            for line in lines {
                let record = ProducerRecord {
                    topic: &self.topic,
                    partition: Some(PartitionIndex(0)),
                    timestamp: None,
                    key: None,
                    value: Some(line.as_bytes()),
                    headers: &[],
                };
                deliveries.push(self.producer.send(record).await.map_err(text)?);
            }
            self.producer.flush().await;
            for delivery in deliveries {
                delivery.wait().await.map_err(text)?;
            }
            Ok(())
        })
    }
}
