//! `milena group send-back`: appends the records that dead letters name to their partitions again.
//!
//! Each batch takes three steps (`appending`): it is announced in the topic of receipts, it is sent, and its receipt is written. After an
//! interruption, the next run first settles the batches that are only announced (`resuming`), so that no record is lost or doubled.
//! A transaction would not help: by default, share groups also get aborted records. It would also need a right on a transactional id.

mod appending;
mod resuming;

use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use clap::{ArgGroup, Args};
use client::admin::{Admin, TopicDescription};
use client::producer::{Producer, ProducerConfig};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::log_reader::{self, KEPT_BYTES_MAX, Reader, Record};
use operations::{completion, missing};
use record_formats::sending::TopicRules;
use terminal::failure::Failure;
use types::TopicPartition;

use super::batches::{Entry, Identity, bytes_of};
use super::journal::Receipt;
use super::letter::{Letter, Writer};
use super::letters::{LetterArguments, Letters};
use super::originals::Originals;
use super::outcomes::{Outcome, Outcomes};
use super::verdict::{Content, Obstacle, Rules};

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

    /// All pending dead letters of the group.
    #[arg(long)]
    pub all: bool,

    #[command(flatten)]
    pub route: RouteArguments,

    /// Send even if the topic is compacted, is not read by the group, or seems newer than the dead letter; also send copies of records
    /// that were compacted or not committed.
    #[arg(long)]
    pub force: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

// The options that have the same help for groups and for connectors.
#[derive(Args, Clone, Debug)]
pub struct RouteArguments {
    /// Send the records to this topic [default: to their partitions, where all other groups read them again, too].
    #[arg(long, value_name = "TOPIC", add = completion::topics())]
    pub to: Option<String>,

    /// Also send dead letters that were sent back before.
    #[arg(long)]
    pub again: bool,
}

pub(crate) fn send_back(arguments: &SendBackArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    caller.ask(&arguments.change.ask, async |admin| send_letters(arguments, caller, admin).await)
}

pub(crate) async fn send_letters(
    arguments: &SendBackArguments,
    caller: &Caller<'_>,
    admin: &Admin,
) -> Result<(), Failure> {
    let (ask, mut outcomes) = (&arguments.change.ask, Outcomes::default());
    let [mut of_letters, mut of_originals] = [(); 2].map(|()| Reader::new(admin, ask.cluster.timeout));
    let (delivery_timeout, max_block) = (ask.cluster.timeout, ask.cluster.timeout);
    let config = ProducerConfig { delivery_timeout, max_block, linger: Duration::ZERO, ..Default::default() };
    let producer = Producer::new(admin.client().clone(), config, io::Clock::System, connection::entropy()?);
    let sending = async {
        let letters = Letters::open(admin, &arguments.which, &mut of_letters).await?;
        let mut sending = Sending {
            arguments,
            admin,
            warn: &|warning| caller.warn(warning),
            began_at: letters.receipts.end,
            letters,
            originals: Originals::of_group(admin, &arguments.which.group, &mut of_originals).await?,
            to: None,
            producer: (!arguments.change.dry_run).then_some(&producer),
            is_prepared: false,
            rules: BTreeMap::new(),
            known: BTreeMap::new(),
            outcomes: &mut outcomes,
        };
        sending.run().await
    };
    let ended = sending.await;
    tokio::join!(of_letters.close(), of_originals.close(), producer.close());
    if outcomes.is_empty() {
        ended.clone()?;
        caller.advise("no letter waits");
    }
    caller.show(ask, outcomes.report(&arguments.change))?;
    // The console shows the reasons. After an error it would not offer to send the other letters.
    let left = outcomes.left().filter(|_| matches!(caller, Caller::Shell));
    Failure::of_all(ended.err().into_iter().chain(outcomes.failures).chain(left))
}

struct Sending<'a> {
    arguments: &'a SendBackArguments,
    admin: &'a Admin,
    warn: &'a dyn Fn(String),
    /// The end of the topic of receipts when this run began.
    began_at: i64,
    letters: Letters<'a>,
    originals: Originals<'a>,
    /// The topic of `--to`.
    to: Option<TopicDescription>,
    /// Writes the receipts; `None` in a dry run.
    producer: Option<&'a Producer>,
    /// Whether the topic of receipts has taken a record.
    is_prepared: bool,
    /// In a dry run: which records each partition takes, or why it takes none.
    rules: BTreeMap<TopicPartition, Result<TopicRules, Failure>>,
    /// The records that this run or an interrupted one has sent, with the outcome of any further letter that names them. A crash of a
    /// broker may have doubled their letters.
    known: BTreeMap<TopicPartition, BTreeMap<Identity, Outcome>>,
    outcomes: &'a mut Outcomes,
}

impl Sending<'_> {
    async fn run(&mut self) -> Result<(), Failure> {
        if let Some(to) = &self.arguments.route.to {
            self.to = log_reader::find_topic(self.admin, to).await?;
            if self.to.is_none() {
                return Err(missing::topic(self.admin, to).await);
            }
        }
        let (repeated, chosen) = (self.resume().await?, self.letters.chosen.clone());
        let mut left =
            if self.arguments.route.again { chosen.clone() } else { self.letters.named_or_waiting() };
        left.subtract(&repeated);
        self.letters.select(&left);
        while let Some(round) = self.next_round().await? {
            self.send_round(&round).await?;
        }
        if !self.letters.receipts.journal.unfinished.intersection(&chosen).is_empty() {
            self.write(Receipt { finished: chosen, ..Receipt::default() }).await?;
        }
        self.letters.check_names()
    }

    /// The next selected letters, in the order of their originals.
    async fn next_round(&mut self) -> Result<Option<Vec<Letter>>, Failure> {
        let (mut round, mut bytes) = (Vec::new(), 0);
        while round.len() < ROUND_MAX
            && bytes < KEPT_BYTES_MAX
            && let Some(letter) = self.letters.next().await?
        {
            bytes += letter.record.memory_bytes();
            round.push(letter);
        }
        round.sort_by_cached_key(Letter::origin);
        Ok(Some(round).filter(|round| !round.is_empty()))
    }

    async fn send_round(&mut self, round: &[Letter]) -> Result<(), Failure> {
        let (mut entries, mut doubled) = (Vec::new(), Receipt::default());
        for letter in round {
            let unsent = match self.earlier_outcome(letter) {
                Some(outcome) => Ok(Some(outcome)),
                None => self.gather(letter, &mut entries).await,
            };
            if matches!(unsent, Ok(Some(Outcome::Doubled))) {
                doubled.letters.insert(letter.name());
            }
            if let Some(outcome) = unsent.transpose() {
                self.outcomes.add(letter.name(), letter.origin().map(|it| it.0), outcome);
            }
            if bytes_of(&entries) > KEPT_BYTES_MAX {
                self.append(std::mem::take(&mut entries)).await?;
            }
        }
        self.append(entries).await?;
        if doubled.letters.is_empty() { Ok(()) } else { self.write(doubled).await }
    }

    /// Adds the record of a letter to `entries`, or returns the outcome of a letter for which nothing is sent.
    ///
    /// # Errors
    /// If the original cannot be read.
    async fn gather(
        &mut self,
        letter: &Letter,
        entries: &mut Vec<Entry>,
    ) -> Result<Option<Outcome>, Failure> {
        let Some((origin, offset)) = letter.origin() else {
            return Ok(Some(Outcome::Left(Obstacle::Malformed)));
        };
        let is_redirected = self.arguments.route.to.as_ref().is_some_and(|to| **to != *origin.topic);
        let rules = Rules { is_forced: self.arguments.force, is_redirected };
        let (source, found) = self.originals.find(&origin, offset).await?;
        let (outcome, record) = match rules.decide(letter, source, found) {
            Ok(Content::Original(record)) => (Outcome::Sent, record),
            Ok(Content::Copy) if letter.writer == Writer::Sink => (Outcome::Sent, letter.copy()),
            Ok(Content::Copy) => (Outcome::CopySent, letter.copy()),
            Err(obstacle) => return Ok(Some(Outcome::Left(obstacle))),
        };
        // The records of an interrupted run are known by their letters, which may have no copies.
        let (identity, of_letter) = (identify(offset, &record), identify(offset, &letter.record));
        if let Some(outcome) = self.known.get(&origin).and_then(|it| it.get(&identity).or(it.get(&of_letter)))
        {
            return Ok(Some(*outcome));
        }
        match entries.iter_mut().find(|it| it.identity == identity && it.origin == origin) {
            Some(entry) => entry.letters.push((letter.name(), Outcome::Doubled)),
            None => entries.push(Entry { letters: vec![(letter.name(), outcome)], origin, identity, record }),
        }
        Ok(None)
    }

    async fn write(&mut self, receipt: Receipt) -> Result<(), Failure> {
        if self.letters.receipts.write(receipt, self.producer).await? {
            return Ok(());
        }
        let mut reader = Reader::new(self.admin, self.arguments.change.ask.cluster.timeout);
        let read = self.letters.receipts.read(self.admin, &mut reader).await;
        reader.close().await;
        read
    }
}

fn identify(offset: i64, record: &Record) -> Identity {
    (offset, BuildHasherDefault::<DefaultHasher>::new().hash_one((&record.key, &record.value)))
}
