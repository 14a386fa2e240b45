//! Announces batches, sends them, and writes their receipts.

use client::ClientError;
use client::admin::OffsetSpec;
use client::consumer::IsolationLevel;
use client::producer::repeatable::{self, Fate};
use client::producer::{Acks, Codec, Compression, HeaderRef, ProducerRecord};
use operations::log_reader::Record;
use operations::refusals;
use record_formats::sending::TopicRules;
use terminal::failure::Failure;
use types::{ErrorCode, ProducerId, TopicPartition};

use super::Sending;
use crate::group::dead_letters::batches::{Batches, Entry, letters_of};
use crate::group::dead_letters::journal::{Announcement, Receipt};
use crate::group::dead_letters::outcomes::Outcome;

impl Sending<'_> {
    /// Sends records, and notes the outcomes of their letters.
    ///
    /// # Errors
    /// If a receipt is not written, or the fate of a batch is unknown. Also if a broker is silent: each further batch would wait for it.
    pub(super) async fn append(&mut self, entries: Vec<Entry>) -> Result<(), Failure> {
        if entries.is_empty() {
            return Ok(());
        }
        self.prepare().await.map_err(|it| it.about("nothing is sent, because no receipts can be written"))?;
        let (mut batches, mut ended) = (Batches::new(entries, self.to.as_ref()), Ok(()));
        if self.arguments.change.dry_run {
            self.preview(batches).await;
            return Ok(());
        }
        while ended.is_ok()
            && let Some(first) = batches.take_first()
        {
            let mut receipt = Receipt::default();
            for (partition, batch, fate) in self.send_announced(first).await? {
                match &fate {
                    Fate::Written => receipt.letters.add(&letters_of(&batch)),
                    Fate::Refused(_) => receipt.unsent.add(&letters_of(&batch)),
                    Fate::Unknown(_) => {}
                }
                match fate {
                    Fate::Written => self.note_sent(batch),
                    Fate::Refused(error) if batch.len() > 1 && is_too_large(&error) => {
                        batches.split(partition, batch)
                    }
                    Fate::Refused(error) if !is_silence(&error) => {
                        self.note_unsent(&batch, &Err(error.into()))
                    }
                    Fate::Refused(error) | Fate::Unknown(error) => {
                        self.note_unsent(&batch, &Ok(Outcome::Failed));
                        ended = Err(error.into());
                    }
                }
            }
            self.write(receipt)
                .await
                .map_err(|it| it.about("the last letters have no receipt: run the command again"))?;
        }
        ended
    }

    /// For a dry run: notes the outcomes that the rights of this user, and the settings and state of the partitions predict.
    async fn preview(&mut self, mut batches: Batches) {
        while let Some(first) = batches.take_first() {
            for (to, batch) in first {
                if !self.rules.contains_key(&to) {
                    let rules = refusals::of_writing(self.admin, &to.topic, Some(to.partition), Acks::All);
                    self.rules.insert(to.clone(), rules.await);
                }
                let check = |rules: TopicRules| {
                    batch.iter().try_for_each(|it| check(rules.clone(), &to.topic, &it.record))
                };
                match self.rules[&to].clone().and_then(check) {
                    Ok(()) => self.note_sent(batch),
                    Err(refusal)
                        if batch.len() > 1 && refusal.code() == ErrorCode::MessageTooLarge.name() =>
                    {
                        batches.split(to, batch)
                    }
                    Err(refusal) => self.note_unsent(&batch, &Err(refusal)),
                }
            }
        }
    }

    async fn prepare(&mut self) -> Result<(), Failure> {
        if !self.is_prepared {
            self.letters.receipts.prepare_topic(self.admin, self.arguments.change.effect()).await?;
            self.write(Receipt::default()).await?;
            self.is_prepared = true;
        }
        Ok(())
    }

    /// Announces batches of different partitions, and then sends them at the same time.
    async fn send_announced(
        &mut self,
        batches: Vec<(TopicPartition, Vec<Entry>)>,
    ) -> Result<Vec<(TopicPartition, Vec<Entry>, Fate)>, Failure> {
        let client = self.admin.client();
        let asked = batches.iter().map(|(partition, _)| (partition.clone(), OffsetSpec::Latest)).collect();
        let mut ends = self.admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await?;
        let ProducerId(producer_id) = repeatable::new_producer_id(client).await?;
        let (mut announced, mut ready, mut results) = (Vec::new(), Vec::new(), Vec::new());
        for (partition, batch) in batches {
            match ends.remove(&partition).transpose() {
                Ok(end) => {
                    announced.push(Announcement {
                        letters: letters_of(&batch),
                        records: batch.len(),
                        topic: partition.topic.to_string(),
                        topic_id: client
                            .known_topic(&partition.topic)
                            .map(|it| it.id.to_string())
                            .unwrap_or_default(),
                        partition: partition.partition.0,
                        offset_min: end.and_then(|it| it.offset).map_or(0, |offset| offset.0),
                        producer_id,
                        timestamp_ms: io::Clock::System.now_ms(),
                    });
                    ready.push(batch);
                }
                Err(error) if error.is_retriable() => {
                    let (after, last) = (self.arguments.change.ask.cluster.timeout, error.to_string());
                    results.push((
                        partition,
                        batch,
                        Fate::Refused(ClientError::delivery_timeout(after, last)),
                    ));
                }
                Err(error) => results.push((partition, batch, Fate::Refused(error))),
            }
        }
        let began_at = Some(self.began_at);
        self.write(Receipt { announced: announced.clone(), began_at, ..Receipt::default() }).await?;
        let open = &self.letters.receipts.journal.open;
        if !announced.is_empty() && !open.iter().any(|batch| batch.producer_id == producer_id) {
            let text =
                "another run is sending the same letters back: run the command again when it has ended";
            return Err(Failure::runtime("not-sent-back", text));
        }
        let sent =
            announced.iter().zip(ready).map(|(it, batch)| (it.destination(), self.send(it, &batch), batch));
        for (partition, fate, batch) in Vec::from_iter(sent) {
            results.push((partition, batch, fate.await));
        }
        Ok(results)
    }

    /// Begins to send a batch that is not empty. Its records get the present time: with their own, retention might delete them at once.
    pub(super) fn send(
        &self,
        announced: &Announcement,
        batch: &[Entry],
    ) -> impl Future<Output = Fate> + use<> {
        let records = batch
            .iter()
            .map(|Entry { record, .. }| (record.key.as_deref(), record.value.as_deref(), headers_of(record)));
        let task = repeatable::send(
            self.admin.client(),
            (announced.destination(), ProducerId(announced.producer_id)),
            &Vec::from_iter(records),
            Compression::of(batch[0].record.codec.unwrap_or(Codec::None)),
            self.arguments.change.ask.cluster.timeout,
        );
        async { task.await.unwrap_or(Fate::Unknown(ClientError::Closed)) }
    }

    pub(super) fn note_sent(&mut self, batch: Vec<Entry>) {
        for entry in batch {
            for (letter, outcome) in entry.letters {
                self.outcomes.add(letter, Some(entry.origin.clone()), Ok(outcome));
            }
            self.known.entry(entry.origin).or_default().insert(entry.identity, Outcome::Doubled);
        }
    }

    fn note_unsent(&mut self, batch: &[Entry], outcome: &Result<Outcome, Failure>) {
        for entry in batch {
            for (letter, _) in &entry.letters {
                self.outcomes.add(*letter, Some(entry.origin.clone()), outcome.clone());
            }
        }
    }
}

fn headers_of(record: &Record) -> Vec<HeaderRef<'_>> {
    record.headers.iter().map(|(key, value)| HeaderRef { key, value: value.as_deref() }).collect()
}

/// Fails if the topic would refuse the record. The size of a record that will be compressed is not checked.
fn check(mut rules: TopicRules, topic: &str, record: &Record) -> Result<(), Failure> {
    rules.batch_bytes_max.take_if(|_| record.codec.is_some_and(|codec| codec != Codec::None));
    let (key, value, headers) = (record.key.as_deref(), record.value.as_deref(), &headers_of(record));
    let record = ProducerRecord { topic, key, value, headers, ..Default::default() };
    rules.check(&record, io::Clock::System.now_ms())
}

fn is_too_large(error: &ClientError) -> bool {
    matches!(error.code(), Some(ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge))
}

fn is_silence(error: &ClientError) -> bool {
    matches!(error, ClientError::DeliveryTimeout { .. })
}
