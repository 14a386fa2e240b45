//! The producer of a worker. Only this file knows how the two guarantees write and commit.

use client::NetworkClient;
use client::consumer::Offsets;
use client::producer::{Delivery, Producer, ProducerRecord, Transaction, TransactionalProducer};

use crate::error::Fault;
use crate::group::Member;
use crate::metrics::thread_name;
use crate::settings::named;
use crate::shared::Shared;

pub(super) struct Writer {
    /// The producer's view of the cluster.
    pub client: NetworkClient,
    producer: AnyProducer,
}

enum AnyProducer {
    AtLeastOnce(Producer),
    ExactlyOnce(TransactionalProducer),
}

/// The writes between two commits. Dropping it aborts a transaction.
pub(super) enum Writes<'a> {
    AtLeastOnce(&'a Producer),
    ExactlyOnce(Transaction<'a>),
}

impl Writer {
    pub async fn open(shared: &Shared, process_id: &str, worker: usize) -> Result<Self, Fault> {
        let (client, mut config) = shared.settings.clients.producer.clone();
        let client = named(&client, &format!("{}-producer", thread_name(worker)));
        let is_transactional = config.transactional_id.is_some();
        config.transactional_id =
            is_transactional.then(|| format!("{}-{process_id}-{}", shared.application(), worker + 1));
        let producer = Producer::new(client.clone(), config, io::Clock::System, shared.entropy.clone());
        let producer = match is_transactional {
            true => AnyProducer::ExactlyOnce(producer.init_transactions().await.map_err(|it| it.error)?),
            false => AnyProducer::AtLeastOnce(producer),
        };
        Ok(Self { client, producer })
    }

    /// The coordinator learns of a transaction only with its first record or offset.
    pub async fn begin(&mut self) -> Result<Writes<'_>, Fault> {
        Ok(match &mut self.producer {
            AnyProducer::AtLeastOnce(producer) => Writes::AtLeastOnce(producer),
            AnyProducer::ExactlyOnce(producer) => Writes::ExactlyOnce(producer.begin().await?),
        })
    }

    pub async fn close(self) {
        match self.producer {
            AnyProducer::AtLeastOnce(producer) => producer.close().await,
            AnyProducer::ExactlyOnce(producer) => producer.close().await,
        }
    }
}

impl Writes<'_> {
    /// Whether a refused record fails all the others.
    pub fn are_atomic(&self) -> bool {
        matches!(self, Self::ExactlyOnce(_))
    }

    pub async fn send(&self, record: ProducerRecord<'_>) -> Result<Delivery, Fault> {
        Ok(match self {
            Self::AtLeastOnce(producer) => producer.send(record).await?,
            Self::ExactlyOnce(transaction) => transaction.send(record).await?,
        })
    }

    pub async fn flush(&self) {
        match self {
            Self::AtLeastOnce(producer) => producer.flush().await,
            Self::ExactlyOnce(transaction) => transaction.flush().await,
        }
    }

    /// Call it when all records are acknowledged. Once the offsets are accepted, a task can move, and its next
    /// owner restores up to the high watermark.
    pub async fn commit(self, offsets: Offsets, member: &Member) -> Result<(), Fault> {
        match self {
            Self::AtLeastOnce(_) => member.commit(offsets).await?,
            Self::ExactlyOnce(transaction) => {
                member.send_offsets(&transaction, offsets).await?;
                transaction.commit().await?;
            }
        }
        Ok(())
    }
}
