//! Reads signals from the first partition of a topic. The place in that topic is a part of the source's offset.

use std::ops::ControlFlow;

use client::admin::{Admin, OffsetSpec};
use client::consumer::{Consumer, ConsumerConfig, IsolationLevel, OffsetReset};
use client::{AutoCreate, ClientConfig, NetworkClient, Offset, TopicPartition};
use connect_model::Text;
use connector::{Context, Fault, Notices};
use io::TaskSet;
use tokio::sync::mpsc;
use tokio::time::{Duration, sleep};

use crate::settings::EventOptions;
use crate::settings::signals::{SUBJECT, SignalSettings};
use crate::snapshots::Snapshots;

const RETRY_TIME: Duration = Duration::from_secs(5);

/// The values for this connector, and the next offset.
type Arrival = (Vec<Vec<u8>>, i64);

/// A topic that cannot be read is a warning, and holds up no change.
pub struct SignalTopic {
    arrivals: mpsc::Receiver<Arrival>,
    _reader: TaskSet<()>,
}

impl SignalTopic {
    /// Without an offset, reading begins at the end: Debezium may have carried out the earlier signals.
    pub fn open(options: &EventOptions, context: &Context, snapshots: &Snapshots) -> Self {
        let ((sender, arrivals), mut reader) = (mpsc::channel(1), TaskSet::new());
        if let Some(SignalSettings { topic, cluster }) = &options.signal_topic {
            let (client, topic, key) = (cluster.client(context), topic.clone(), options.prefix.clone());
            let own = Reader {
                client,
                topic,
                key,
                next: snapshots.signal_offset,
                sender,
                notices: context.notices.clone(),
            };
            reader.spawn(own.run());
        }
        Self { arrivals, _reader: reader }
    }

    /// Waits for signals. The future can be dropped at any time.
    pub async fn next(&mut self) -> impl FnOnce(&mut Snapshots) + use<> {
        let Some((values, offset)) = self.arrivals.recv().await else { return std::future::pending().await };
        move |snapshots: &mut Snapshots| {
            values.iter().for_each(|value| snapshots.add_record(value));
            snapshots.signal_offset = Some(offset);
        }
    }
}

struct Reader {
    client: ClientConfig,
    topic: String,
    key: Text,
    next: Option<i64>,
    sender: mpsc::Sender<Arrival>,
    notices: Notices,
}

impl Reader {
    async fn run(mut self) {
        while let Err(fault) = Box::pin(self.follow()).await {
            self.notices.warn(SUBJECT, format_args!("no signals are read: {}", fault.cause));
            sleep(RETRY_TIME).await;
        }
    }

    async fn follow(&mut self) -> Result<(), Fault> {
        let admin = Admin::new(NetworkClient::new(self.client.clone()));
        // All records of a topic that appears later are new.
        let found = admin.client().topic(&self.topic, AutoCreate::Allowed).await.inspect_err(|error| {
            self.next =
                self.next.or((error.code() == Some(client::ErrorCode::UnknownTopicOrPartition)).then_some(0));
        });
        let partition = TopicPartition::new(found?.name.clone(), types::PartitionIndex(0));
        let start = match self.next {
            Some(next) => next,
            None => {
                let ends = admin
                    .list_offsets(
                        &[(partition.clone(), OffsetSpec::Latest)].into(),
                        IsolationLevel::ReadCommitted,
                    )
                    .await?;
                ends.into_values().next().transpose()?.and_then(|end| end.offset).map_or(0, |end| end.0)
            }
        };
        let config = ConsumerConfig::default()
            .isolation_level(IsolationLevel::ReadCommitted)
            .auto_offset_reset(OffsetReset::Earliest);
        let consumer = Consumer::new(admin.client(), config);
        consumer.assign_at([(partition, Offset(start))])?;
        self.notices.clear(SUBJECT);
        let mut arrival = (Vec::new(), start);
        loop {
            self.next = Some(arrival.1);
            if self.sender.send(arrival).await.is_err() {
                return Ok(());
            }
            let (polled, mut values) = (consumer.poll().await?, Vec::new());
            _ = polled.for_each(|record| {
                values
                    .extend(record.value.filter(|_| record.key == Some(self.key.as_bytes())).map(Vec::from));
                ControlFlow::<()>::Continue(())
            })?;
            arrival = (values, polled.next_position.0);
        }
    }
}
