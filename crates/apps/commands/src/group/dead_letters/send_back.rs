//! `milena group send-back`: appends the records that dead letters name to their partitions again.
//!
//! It works in rounds: the records of a round are acknowledged, and then its receipt is written. So an interruption loses nothing,
//! and the next run repeats one round at most. A transaction would not help: by default, share groups also get aborted records.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use clap::{ArgGroup, Args};
use client::ClientError;
use client::admin::Admin;
use client::producer::Delivery;
use terminal::failure::Failure;
use types::TopicPartition;

use super::letter::Letter;
use super::letter_set::LetterSet;
use super::letters::{LetterArguments, Letters};
use super::log::{self, KEPT_BYTES_MAX, Reader, Record, Writer};
use super::originals::Originals;
use super::outcomes::{Outcome, Outcomes};
use super::verdict::{Content, Obstacle, Rules};
use crate::arguments::ChangeArguments;
use crate::caller::Caller;
use crate::{completion, missing};

/// Letters in a round.
const ROUND_MAX: usize = 1_000;

#[derive(Args, Clone, Debug)]
#[command(
    group(ArgGroup::new("chosen").required(true).args(["letters", "all"])),
    override_usage = "milena group send-back [OPTIONS] <GROUP> <LETTER...|--all>"
)]
pub struct SendBackArguments {
    #[command(flatten)]
    pub which: LetterArguments,

    /// All letters of the group that wait.
    #[arg(long)]
    pub all: bool,

    /// Send the records to this topic [default: to their partitions, where all other groups read them again, too].
    #[arg(long, value_name = "TOPIC", add = completion::topics())]
    pub to: Option<String>,

    /// Also send letters that were sent back before.
    #[arg(long)]
    pub again: bool,

    /// Also if the topic is compacted, is not read by the group, or seems newer than the letter; and also copies of records that
    /// were compacted or not committed.
    #[arg(long)]
    pub force: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn send_back(arguments: &SendBackArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (ask, mut outcomes) = (&arguments.change.ask, Outcomes::default());
    let ended = caller.ask(ask, async |admin| {
        let [mut of_letters, mut of_originals] = [(); 2].map(|()| Reader::new(admin, ask.cluster.timeout));
        let mut writer = Writer::new(admin, ask.cluster.timeout);
        let sending = async {
            let letters = Letters::open(admin, &arguments.which, &mut of_letters).await?;
            let originals = Originals::of_group(admin, &arguments.which.group, &mut of_originals).await?;
            let sending = Sending {
                arguments,
                admin,
                letters,
                originals,
                writer: &mut writer,
                is_prepared: false,
                sent: BTreeMap::new(),
            };
            sending.run(&mut outcomes).await
        };
        let ended = sending.await;
        tokio::join!(of_letters.close(), of_originals.close(), writer.close());
        ended
    });
    if outcomes.is_empty() {
        ended.clone()?;
        caller.advise("no letter waits");
    }
    caller.show(ask, outcomes.report(&arguments.change))?;
    // The console shows the reasons. After an error it would not offer to send the other letters.
    let left = outcomes.left().filter(|_| matches!(caller, Caller::Shell));
    Failure::of_all(ended.err().into_iter().chain(outcomes.failures).chain(left))
}

/// The outcome of a letter, if this record is acknowledged.
type Begun = Result<(Outcome, Option<Delivery>), Failure>;

/// By the offset of the original and a hash of its content. A dry run has no deliveries.
type SentRecords = BTreeMap<(i64, u64), Option<Delivery>>;

struct Sending<'a, 'w> {
    arguments: &'a SendBackArguments,
    admin: &'a Admin,
    letters: Letters<'a>,
    originals: Originals<'a>,
    writer: &'a mut Writer<'w>,
    /// Whether a receipt has been written.
    is_prepared: bool,
    /// The records that this run has sent. A crash of a broker may have doubled their letters.
    sent: BTreeMap<TopicPartition, SentRecords>,
}

impl Sending<'_, '_> {
    async fn run(mut self, outcomes: &mut Outcomes) -> Result<(), Failure> {
        if let Some(to) = &self.arguments.to
            && log::find_topic(self.admin, to).await?.is_none()
        {
            return Err(missing::topic(self.admin, to).await);
        }
        if self.arguments.again {
            self.letters.include_sent();
        }
        loop {
            let (mut round, mut bytes) = (Vec::new(), 0);
            while round.len() < ROUND_MAX
                && bytes < KEPT_BYTES_MAX
                && let Some(letter) = self.letters.next().await?
            {
                bytes += letter.record.memory_bytes();
                round.push(letter);
            }
            if round.is_empty() {
                return self.letters.check_names();
            }
            round.sort_by_cached_key(Letter::origin);
            self.send_round(&round, outcomes).await?;
        }
    }

    /// Fails if the receipt is not written, or a broker is silent: each further round would wait for it.
    async fn send_round(&mut self, round: &[Letter], outcomes: &mut Outcomes) -> Result<(), Failure> {
        let mut begun = Vec::new();
        for letter in round {
            begun.push(self.begin(letter).await?);
        }
        let (mut done, mut silence) = (LetterSet::default(), None);
        for (letter, begun) in round.iter().zip(begun) {
            let outcome = match begun {
                Ok((outcome, Some(delivery))) => match delivery.wait().await {
                    Ok(_) => {
                        done.insert(letter.name());
                        Ok(outcome)
                    }
                    Err(error @ ClientError::DeliveryTimeout { .. }) => {
                        silence = Some(error);
                        Ok(Outcome::Failed)
                    }
                    Err(error) => Err(error.into()),
                },
                other => other.map(|(outcome, _)| outcome),
            };
            outcomes.add(letter, outcome);
        }
        if done != LetterSet::default() {
            let written = self.letters.receipts.write(&done, self.writer).await;
            written.map_err(|failure| {
                failure.about("the last letters have no receipt, so another run sends them again")
            })?;
        }
        silence.map_or(Ok(()), |error| Err(error.into()))
    }

    /// Fails only before the first record is sent.
    async fn begin(&mut self, letter: &Letter) -> Result<Begun, Failure> {
        let SendBackArguments { to, again, force, change, .. } = self.arguments;
        let unsent = |outcome| Ok(Ok((outcome, None)));
        if self.letters.was_sent(letter) && !again {
            return unsent(Outcome::SentBefore);
        }
        let Some((partition, offset)) = letter.origin() else {
            return unsent(Outcome::Left(Obstacle::Malformed));
        };
        let to = to.as_deref().filter(|to| **to != *partition.topic);
        let rules = Rules { is_forced: *force, is_redirected: to.is_some() };
        let (outcome, record) = match self
            .originals
            .find(&partition, offset)
            .await
            .map(|(source, found)| rules.decide(letter, source, found))
        {
            Ok(Ok(Content::Original(record))) => (Outcome::Sent, record),
            Ok(Ok(Content::Copy)) => {
                (Outcome::CopySent, Record { headers: Vec::new(), ..letter.record.clone() })
            }
            Ok(Err(obstacle)) => return unsent(Outcome::Left(obstacle)),
            Err(failure) => return Ok(Err(failure)),
        };
        let sent = self.sent.entry(partition.clone()).or_default();
        // Copies with one offset may be of different topics with one name.
        let identity =
            (offset, BuildHasherDefault::<DefaultHasher>::new().hash_one((&record.key, &record.value)));
        if let Some(delivery) = sent.get(&identity) {
            return Ok(Ok((Outcome::Doubled, delivery.clone())));
        }
        if change.dry_run {
            sent.insert(identity, None);
            return unsent(outcome);
        }
        if !self.is_prepared {
            let prepared = self.letters.receipts.prepare(self.admin, self.writer).await;
            prepared
                .map_err(|failure| failure.about("nothing is sent, because no receipts can be written"))?;
            self.is_prepared = true;
        }
        let index = to.is_none().then_some(partition.partition);
        let delivery = self.writer.send(to.unwrap_or(&partition.topic), index, &record).await;
        Ok(delivery.map(|delivery| (outcome, sent.entry(identity).or_insert(Some(delivery)).clone())))
    }
}
