//! How far a pipe has read. An offset is committed with the ids of the output and the input, so a new output gets all records.

use std::collections::BTreeMap;
use std::slice;
use std::time::Duration;

use client::consumer::{Consumer, OffsetAndMetadata, Offsets, PartitionRecords};
use client::{AutoCreate, NetworkClient, Offset, TopicName, TopicPartition, Uuid};
use connect_model::Text;
use connector::{Fault, Origin};
use tokio::time::{Instant, timeout};

use crate::jobs::delivery::continuity::Continuity;
use crate::jobs::running::Running;
use crate::pipe::PipeSettings;
use crate::topics::commit_prefix;

const OUTPUT_PREFIX: &str = "output:";
const REFRESH_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct Positions<'a> {
    task: Running<'a>,
    /// The input and the output: the name, the client that uses it, and its id at the start.
    topics: [(TopicName, NetworkClient, Uuid); 2],
    /// It follows the ids, so that the hashes in one output have one secret.
    secret_mark: Option<String>,
    continuity: Continuity,
    /// Where reading continues in the partitions that have moved since the last commit.
    moved: BTreeMap<TopicPartition, Offset>,
    last_refresh: Instant,
}

impl<'a> Positions<'a> {
    pub(super) fn new(
        task: Running<'a>,
        settings: &PipeSettings,
        [input, output]: [(NetworkClient, Uuid); 2],
    ) -> Self {
        Self {
            task,
            topics: [
                (settings.from.as_str().into(), input.0, input.1),
                (settings.to.as_str().into(), output.0, output.1),
            ],
            secret_mark: settings.secret_mark(),
            continuity: Continuity::new(
                task.definition.clients.may_skip_expired,
                task.handle.notices.clone(),
            ),
            moved: BTreeMap::new(),
            last_refresh: Instant::now(),
        }
    }

    pub(super) fn have_moved(&self) -> bool {
        !self.moved.is_empty()
    }

    pub(super) async fn assign(
        &mut self,
        consumer: &Consumer,
        partitions: &[TopicPartition],
    ) -> Result<(), Fault> {
        if partitions.is_empty() {
            return Ok(());
        }
        let (committed, Running { worker, handle, .. }) = (consumer.committed(partitions).await?, self.task);
        worker.statuses.sync().await?;
        self.check_topics()?;
        for partition in partitions {
            let has_copied = worker.knows(&handle.job, &self.fact(partition));
            let unsure = |cause: &str| {
                Fault::lasting(
                    format!("{partition}: {cause}, so it could copy records twice"),
                    "stop the pipe, set or reset its offsets with milena connector offsets, and resume it",
                )
            };
            let metadata = committed.get(partition).map_or("", |it| &it.metadata);
            let (ids, mark) = metadata.split_once(' ').unwrap_or((metadata, ""));
            match committed.get(partition) {
                Some(_) if ids.starts_with(OUTPUT_PREFIX) && ids != self.ids() => {
                    if !ids.ends_with(&self.topics[0].2.to_string()) {
                        return Err(unsure("the pipe's offset was copied from another cluster"));
                    }
                    if has_copied {
                        return Err(unsure("the pipe has written to this output before"));
                    }
                    handle
                        .notices
                        .note("to", "the output topic is new, so the pipe copies all records again");
                    consumer.seek_to_beginning(slice::from_ref(partition))?;
                }
                Some(_)
                    if ids == self.ids()
                        && !mark.is_empty()
                        && self.secret_mark.as_ref().is_some_and(|own| own != mark) =>
                {
                    return Err(Fault::lasting(
                        format!(
                            "{} has hashes with another secret, so one value would get two hashes",
                            self.topics[1].0
                        ),
                        "set the earlier hash.secret, or delete that topic to copy all records again",
                    ));
                }
                Some(it) => {
                    // The output keeps its hashes while the pipe runs without a secret.
                    self.secret_mark = self.secret_mark.take().or((!mark.is_empty()).then(|| mark.into()));
                    self.continuity.place(partition, it.offset);
                }
                None if has_copied => return Err(unsure("the pipe's offset has expired or was deleted")),
                None => {}
            }
        }
        Ok(())
    }

    pub(super) fn remove(&mut self, partitions: &[TopicPartition]) {
        partitions.iter().for_each(|partition| self.continuity.remove(partition));
    }

    /// Fails if records before these have expired unread.
    pub(super) fn follow(&mut self, polled: &PartitionRecords) -> Result<(), Fault> {
        self.check_topics()?;
        self.continuity.follow(&polled.partition, polled.position..polled.next_position)?;
        self.moved.insert(polled.partition.clone(), polled.next_position);
        Ok(())
    }

    /// Finds what no record shows: a new topic, expired records, and markers of transactions at the end of a partition.
    pub(super) async fn check(&mut self, consumer: &Consumer) -> Result<(), Fault> {
        self.refresh().await?;
        self.continuity.check(consumer)?;
        let read = consumer.positions();
        let ends =
            consumer.reached_ends(|partition, end| read.get(partition).is_some_and(|it| it.offset < end));
        for (partition, end) in timeout(Duration::ZERO, ends).await.unwrap_or_default() {
            consumer.seek(&partition, end)?;
            self.continuity.place(&partition, end);
            self.moved.insert(partition, end);
        }
        Ok(())
    }

    /// Looks for a deleted output, before the producer makes the brokers create it with their defaults.
    pub(super) async fn refresh(&mut self) -> Result<(), Fault> {
        let (name, client, _) = &self.topics[1];
        if self.last_refresh.elapsed() >= REFRESH_INTERVAL {
            self.last_refresh = Instant::now();
            client.refresh_topics(slice::from_ref(name), AutoCreate::Forbidden).await?;
            if client.known_topic(name).is_none() {
                return Err(Fault::temporary(format!("{name} was deleted")));
            }
        }
        self.check_topics()
    }

    /// The numbers of partitions of the input and of the output.
    pub(super) async fn partition_counts(&self) -> Result<[i32; 2], Fault> {
        let mut counts = [0; 2];
        for (count, (name, client, _)) in counts.iter_mut().zip(&self.topics) {
            *count = client.topic(name, AutoCreate::Forbidden).await?.partitions.len() as i32;
        }
        Ok(counts)
    }

    /// The offsets to commit, which stop before the records that were not copied, and the ids of the facts that they exist.
    pub(super) fn take(
        &mut self,
        consumer: &Consumer,
        uncopied: &[Origin],
    ) -> Result<(Offsets, Vec<Text>), Fault> {
        self.check_topics()?;
        for origin in uncopied.iter().rev() {
            self.moved.insert(origin.partition.clone(), origin.offset);
        }
        let metadata = self.secret_mark.iter().fold(self.ids(), |ids, mark| format!("{ids} {mark}"));
        let mut read = consumer.positions();
        let facts = self.moved.keys().map(|partition| self.fact(partition)).collect();
        // With the leader epoch, the next consumer notices a truncated log (KIP-320).
        let offsets = std::mem::take(&mut self.moved).into_iter().map(|(partition, offset)| {
            let read = read.remove(&partition).unwrap_or_else(|| OffsetAndMetadata::at(offset));
            (partition, OffsetAndMetadata { offset, metadata: metadata.clone(), ..read })
        });
        Ok((offsets.collect(), facts))
    }

    /// The consumer would keep its positions in a new input, and a new output would lack the earlier records.
    fn check_topics(&self) -> Result<(), Fault> {
        let mut topics = self.topics.iter();
        let new = topics.find(|(name, client, id)| client.known_topic(name).is_some_and(|now| now.id != *id));
        new.map_or(Ok(()), |(name, ..)| Err(Fault::temporary(format!("{name} was deleted and recreated"))))
    }

    fn ids(&self) -> String {
        format!("{OUTPUT_PREFIX}{}:{}", self.topics[1].2, self.topics[0].2)
    }

    fn fact(&self, partition: &TopicPartition) -> Text {
        format!("{}{}", commit_prefix(Some(partition)), self.ids()).into()
    }
}
