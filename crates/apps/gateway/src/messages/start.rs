//! Finds the offsets at which a reader begins and ends.

use client::TopicMetadata;
use client::admin::{Admin, OffsetSpec};
use client::consumer::IsolationLevel;
use types::{Offset, TopicPartition};

use super::cursor::{Cursor, PARTITIONS_MAX, Position, Positions};
use super::options::{Options, Start};
use crate::error::{Code, Result};
use crate::lookup;

/// The partitions of a topic that a request reads.
pub(super) struct Selection(pub(super) Vec<TopicPartition>);

impl Selection {
    pub(super) fn of(topic: &TopicMetadata, options: &Options) -> Result<Self> {
        let named = &options.partitions;
        if let Some(missing) = named.iter().find(|index| topic.partition(**index).is_none()) {
            return Err(lookup::no_partition(&topic.name, missing.0));
        }
        let wanted = topic.partitions.iter().filter(|it| named.is_empty() || named.contains(&it.index));
        match wanted.map(|it| TopicPartition::new(topic.name.clone(), it.index)).collect::<Vec<_>>() {
            all if all.len() <= PARTITIONS_MAX => Ok(Self(all)),
            _ => Err(Code::BadRequest
                .because(format!("choose at most {PARTITIONS_MAX} partitions with ?partition="))),
        }
    }

    #[io::boxed]
    pub(super) async fn offsets(
        &self,
        admin: &Admin,
        spec: OffsetSpec,
        isolation: IsolationLevel,
    ) -> Result<Positions> {
        let offsets = lookup::offsets(admin, &self.0, spec, isolation).await?;
        Ok(offsets
            .into_iter()
            .map(|(of, (offset, epoch))| (of.partition, Position::new(offset, epoch)))
            .collect())
    }

    /// The current ends, and the partitions in which an open transaction holds records back.
    pub(super) async fn ends(
        &self,
        admin: &Admin,
        isolation: IsolationLevel,
    ) -> Result<(Positions, Vec<i32>)> {
        let written = self.offsets(admin, OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
        if isolation == IsolationLevel::ReadUncommitted {
            return Ok((written, Vec::new()));
        }
        // These offsets are requested last, so only a transaction can make them the lower ones.
        let stable = self.offsets(admin, OffsetSpec::Latest, isolation).await?;
        let held =
            stable.iter().filter(|(index, end)| written.get(*index).is_some_and(|it| end.offset < it.offset));
        let held = held.map(|(index, _)| index.0).collect();
        Ok((stable, held))
    }
}

/// The first cursor of a request. That of the client is taken as it is.
pub(super) async fn cursor(admin: &Admin, topic: &TopicMetadata, options: &Options) -> Result<Cursor> {
    let selection = Selection::of(topic, options)?;
    // An offset or a time may lie beyond an open transaction. Starting at that transaction would return earlier records.
    let isolation = match options.start {
        Start::At(_) | Start::Time(_) => IsolationLevel::ReadUncommitted,
        _ => options.isolation,
    };
    let offsets = |spec| selection.offsets(admin, spec, isolation);
    let mut next = match &options.start {
        Start::After(cursor) => return Ok(cursor.clone()),
        Start::Earliest => offsets(OffsetSpec::Earliest).await?,
        _ => offsets(OffsetSpec::Latest).await?,
    };
    match options.start {
        Start::At(offset) => {
            next.values_mut().for_each(|end| *end = Position::new(offset.min(end.offset), end.epoch))
        }
        Start::Last(count) => {
            let starts = offsets(OffsetSpec::Earliest).await?;
            for (index, end) in &mut next {
                *end = Position::new(Offset(end.offset.0 - count).max(starts[index].offset), end.epoch);
            }
        }
        Start::Time(ms) => next.extend(offsets(OffsetSpec::Timestamp(ms)).await?),
        Start::Earliest | Start::Latest | Start::After(_) => {}
    }
    Ok(Cursor { topic_id: topic.id, next })
}
