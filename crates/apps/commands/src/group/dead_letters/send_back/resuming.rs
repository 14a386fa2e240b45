//! Takes over from interrupted runs.
//!
//! Any user with the right WRITE on the topic of receipts can forge an announcement. So a run uses an announced producer id only for records
//! that it would send to the same topic anyway.

use client::admin::{Admin, FencedBrokers};
use client::consumer::IsolationLevel::ReadUncommitted;
use client::producer::repeatable::Fate;
use operations::connect::with_short_timeouts;
use operations::log_reader::{self, KEPT_BYTES_MAX, Reader};
use operations::refusals;
use terminal::failure::Failure;

use super::{Sending, identify};
use crate::group::dead_letters::batches::{Entry, bytes_of};
use crate::group::dead_letters::journal::{Announcement, Receipt, Remedy, Trace};
use crate::group::dead_letters::letter::Letter;
use crate::group::dead_letters::letter_set::LetterSet;
use crate::group::dead_letters::outcomes::Outcome;
use crate::group::dead_letters::verdict::Obstacle;

const EXPIRATION: &str = "producer.id.expiration.ms";

impl Sending<'_> {
    /// Settles the open batches with chosen letters, and learns which records interrupted runs have sent. Returns the letters of the
    /// repeated batches, whose outcomes are noted.
    pub(super) async fn resume(&mut self) -> Result<LetterSet, Failure> {
        let mut repeated = LetterSet::default();
        for batch in self.letters.receipts.journal.open.clone() {
            if !batch.letters.intersection(&self.letters.chosen).is_empty()
                && let Some(receipt) = self.settle(batch, &mut repeated).await?
            {
                self.write(receipt).await?;
            }
        }
        let journal = &self.letters.receipts.journal;
        let mut touched = journal.unfinished.clone();
        journal.open.iter().for_each(|batch| touched.add(&batch.letters));
        self.letters.select(&touched);
        while let Some(letter) = self.letters.next().await? {
            if let Some(((origin, offset), outcome)) = letter.origin().zip(self.earlier_outcome(&letter)) {
                let of_others = if outcome == Outcome::SentBefore { Outcome::Doubled } else { outcome };
                self.known.entry(origin).or_default().insert(identify(offset, &letter.record), of_others);
            }
        }
        Ok(repeated)
    }

    /// Why earlier runs keep this run from sending a letter. `--again` overrides only runs that have finished: an interrupted run may have
    /// had `--again`, too.
    pub(super) fn earlier_outcome(&self, letter: &Letter) -> Option<Outcome> {
        let journal = &self.letters.receipts.journal;
        if self.arguments.route.again && journal.unfinished.overlap(letter.name()).is_none() {
            None
        } else if journal.is_open(letter.name()) {
            Some(Outcome::Left(Obstacle::Unconfirmed))
        } else {
            self.letters.was_sent(letter).then_some(Outcome::SentBefore)
        }
    }

    /// The receipt for an open batch; `None` if the batch stays open.
    async fn settle(
        &mut self,
        batch: Announcement,
        repeated: &mut LetterSet,
    ) -> Result<Option<Receipt>, Failure> {
        let mut reader =
            Reader::with_level(self.admin, self.arguments.change.ask.cluster.timeout, ReadUncommitted);
        let searched = search(self.admin, &mut reader, &batch).await;
        reader.close().await;
        let trace =
            searched.or_else(|failure| if failure.is_denied() { Ok(Trace::Hidden) } else { Err(failure) })?;
        let written = Receipt { letters: batch.letters.clone(), ..Receipt::default() };
        let unsent = Receipt { unsent: batch.letters.clone(), ..Receipt::default() };
        let expiration_ms = if trace == Trace::Hidden { expiration_ms(self.admin).await } else { None };
        match batch.remedy(trace, io::Clock::System.now_ms(), expiration_ms) {
            Remedy::Confirm => return Ok(Some(written)),
            Remedy::Withdraw => return Ok(Some(unsent)),
            Remedy::Report => return Ok(None),
            Remedy::Repeat => {}
        }
        let Some(entries) = self.rebuild(&batch).await? else { return Ok(None) };
        if trace == Trace::Hidden && expiration_ms.is_none() {
            let partition = batch.destination();
            (self.warn)(format!(
                "an unconfirmed batch is repeated in {partition}; it may be doubled if {EXPIRATION}, which cannot be read, is below an hour"
            ));
        }
        let fate =
            if self.arguments.change.dry_run { Fate::Written } else { self.send(&batch, &entries).await };
        match fate {
            Fate::Written => {
                self.note_sent(entries);
                repeated.add(&batch.letters);
                Ok(Some(written))
            }
            // A leader checks rights and sizes before the producer id, so its refusal says nothing about the first batch.
            Fate::Refused(error) if error.code().is_some() => Ok((trace == Trace::Absent).then_some(unsent)),
            Fate::Refused(error) | Fate::Unknown(error) => Err(error.into()),
        }
    }

    /// The records of an announced batch; `None` if this run would not send all of them there.
    async fn rebuild(&mut self, batch: &Announcement) -> Result<Option<Vec<Entry>>, Failure> {
        self.letters.select(&batch.letters);
        let mut entries = Vec::new();
        for letter in self.next_round().await?.unwrap_or_default() {
            if bytes_of(&entries) > KEPT_BYTES_MAX || self.gather(&letter, &mut entries).await?.is_some() {
                return Ok(None);
            }
        }
        let goes_there = |entry: &Entry| match &self.arguments.route.to {
            Some(to) => *to == batch.topic,
            None => entry.origin == batch.destination(),
        };
        Ok(Some(entries)
            .filter(|all| !all.is_empty() && all.len() == batch.records && all.iter().all(goes_there)))
    }
}

/// The lowest `producer.id.expiration.ms` of the brokers in service; `None` if none of them tells it to this user.
async fn expiration_ms(admin: &Admin) -> Option<u64> {
    let (admin, mut values) = (with_short_timeouts(admin), Vec::new());
    for broker in admin.describe_cluster(FencedBrokers::Excluded).await.ok()?.nodes {
        values.extend(refusals::broker_setting(&admin, broker.id, EXPIRATION).await);
    }
    values.iter().filter_map(|value| value.parse().ok()).min()
}

/// Looks for the producer id of a batch in the records that its partition has got since the announcement.
async fn search(admin: &Admin, reader: &mut Reader, batch: &Announcement) -> Result<Trace, Failure> {
    if log_reader::find_topic(admin, &batch.topic).await?.is_none_or(|it| it.id.to_string() != batch.topic_id)
    {
        return Ok(Trace::TopicGone);
    }
    let partition = batch.destination();
    let start = log_reader::extent(admin, &partition).await?.start;
    let mut left =
        batch.offset_min.max(start)..log_reader::end_of(admin, &partition, ReadUncommitted).await?;
    // Compaction leaves gaps in the offsets. So do transaction markers, which a reader cannot tell from removed records.
    let mut has_gap = false;
    while let Some(record) = reader.first(&partition, left.clone()).await? {
        if record.producer_id == Some(batch.producer_id) {
            return Ok(Trace::Found);
        }
        has_gap |= batch.fits_into(left.start..record.offset);
        left.start = record.offset + 1;
    }
    has_gap |= batch.fits_into(left);
    // Retention may have deleted records during the search.
    let is_complete = log_reader::extent(admin, &partition).await?.start <= batch.offset_min;
    Ok(if is_complete && !has_gap { Trace::Absent } else { Trace::Hidden })
}
