//! Appends events to a bus, with the producer of their user.

use std::time::Duration;

use client::ClientConfig;
use client::admin::acls::AclOperation::Write;
use client::producer::{Producer, ProducerConfig};

use super::Session;
use crate::error::{Error, Outcome};
use crate::event::Message;
use crate::topics::{self, await_deletion};

impl Session {
    /// Appends events in their order. A result is the partition and the offset, after all in-sync replicas have the event.
    #[io::boxed]
    pub async fn publish(&self, bus: &str, messages: &[Message]) -> Outcome<Vec<Outcome<(i32, i64)>>> {
        if self.store.bus(bus).is_none() {
            self.established(self.state(bus, Write).await?).await?;
        }
        let topic = [bus.to_owned()];
        tokio::select! {
            biased;
            results = self.append(bus, messages) => Ok(results),
            fault = await_deletion(&self.buses.admin, &topic) => Err(fault.into()),
        }
    }

    async fn append(&self, bus: &str, messages: &[Message]) -> Vec<Outcome<(i32, i64)>> {
        let producer = match &self.login {
            Some(login) => login.attachment(|| producer(login.client().config())),
            None => self.own_producer(),
        };
        let (mut sent, mut results) = (Vec::<Outcome<_>>::new(), Vec::new());
        for message in messages {
            sent.push(match sent.last() {
                Some(Err(error)) if !matches!(error, Error::Invalid(_)) => Err(error.clone()),
                _ => producer.send(message.record(bus, &message.header_refs())).await.map_err(Error::of_user),
            });
        }
        for delivery in sent {
            let written = async { delivery?.wait().await.map_err(Error::of_user) }.await;
            results
                .push(written.map(|it| (it.partition.partition.0, it.offset.map_or(-1, |offset| offset.0))));
        }
        results
    }

    pub(super) fn own_producer(&self) -> &Producer {
        self.buses.producer.get_or_init(|| producer(&self.buses.client))
    }
}

/// The topic decides how large an event may be.
fn producer(client: &ClientConfig) -> Producer {
    let mut config = ProducerConfig::default().linger(Duration::ZERO);
    (config.max_block, config.delivery_timeout) = (Duration::from_secs(10), Duration::from_secs(45));
    config.max_request_size = 9 << 20;
    topics::producer(client, config)
}
