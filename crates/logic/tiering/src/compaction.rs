//! Compaction in the tier: which remote segments a leader cleans, and when.
//!
//! A cleaning begins at the log start, and replaces groups of segments one after another. So the cleaned segments are always the beginning
//! of the log, and a tombstone is never removed while an earlier segment has its key.

use std::ops::Range;

use config::TopicConfig;
use types::{LeaderEpoch, Offset};

use crate::lineage::{Lineage, Span};
use crate::segment::{Cleaned, RemoteSegment};

/// A cleaning that is due.
#[derive(Clone, Debug)]
pub struct CleaningPlan {
    /// The segments from the log start on, without a gap, each with the first offset to read from that segment.
    pub sources: Vec<(Offset, Span)>,
    /// The first offset that was not cleaned.
    pub first_dirty: Offset,
    number: i32,
}

impl Lineage<'_> {
    /// The offset below which remote storage has the log in a cleaned form. `None` if the first segment was never cleaned.
    pub fn clean_end(&self, log_start: Offset) -> Option<Offset> {
        let (mut end, mut first_dirty) = (log_start, None::<Offset>);
        while let Some(span) = self.find(end)
            && let Some(cleaned) = span.segment.cleaned
            && first_dirty.is_none_or(|dirty| end < dirty)
        {
            // After an interrupted cleaning, the segment that has seen the fewest keys decides.
            first_dirty =
                Some(first_dirty.map_or(cleaned.first_dirty, |dirty| dirty.min(cleaned.first_dirty)));
            end = span.end;
        }
        first_dirty.map(|dirty| dirty.clamp(log_start, end))
    }

    /// The cleaning of the offsets `stable`, from the log start to the last stable offset; `None` if none is due.
    pub fn cleaning(&self, stable: Range<Offset>, config: &TopicConfig, now_ms: i64) -> Option<CleaningPlan> {
        if !config.cleanup_policy.compact || config.remote_log_copy_disable {
            return None;
        }
        let first_dirty = self.clean_end(stable.start).unwrap_or(stable.start);
        let age_ms = |span: &Span| now_ms.saturating_sub(span.segment.max_timestamp_ms);
        let is_old_enough =
            |span: &Span| config.min_compaction_lag_ms == 0 || age_ms(span) >= config.min_compaction_lag_ms;
        let end = self.covered_until(stable.start).min(stable.end);
        let spans = self.spans_from(stable.start);
        let mut sources: Vec<_> = spans
            .take_while(|(_, it)| it.end <= end && (it.end <= first_dirty || is_old_enough(it)))
            .collect();
        while sources.pop_if(|(_, span)| !span.is_whole()).is_some() {}

        let (clean, dirty) = sources.split_at(sources.partition_point(|(_, span)| span.end <= first_dirty));
        let bytes =
            |part: &[(Offset, Span)]| part.iter().map(|(_, span)| span.segment.bytes).sum::<u64>() as f64;
        // The ledger has no time of a segment's first record. That record is at most one roll older than the last one.
        let oldest_ms =
            age_ms(&dirty.first()?.1).saturating_add(config.segment_ms.min(config.max_compaction_lag_ms));
        let is_due = bytes(dirty) > config.min_cleanable_dirty_ratio * (bytes(clean) + bytes(dirty))
            || oldest_ms > config.max_compaction_lag_ms;
        let number = self.tier.entries().filter_map(|entry| entry.segment.cleaned).map(|it| it.number).max();
        is_due.then(|| CleaningPlan {
            sources,
            first_dirty,
            number: number.map_or(0, |last| last.saturating_add(1)),
        })
    }

    /// Whether the segments of later cleanings have taken the place of a segment of this log.
    pub(crate) fn is_outranked(&self, segment: &RemoteSegment, log_start: Offset) -> bool {
        let next = |offset: &Offset| {
            Some(self.find(*offset).filter(|span| span.segment.cleaned > segment.cleaned)?.end)
        };
        std::iter::successors(Some(segment.start.max(log_start)), next).any(|end| end >= segment.end)
    }

    /// Whether the log has lost the last record of a segment, and has one of a later leader at its offset.
    pub fn has_left(&self, segment: &RemoteSegment) -> bool {
        self.common_end(segment) < segment.end
            && self.epochs.epoch_at(segment.end.plus(-1)) > Some(segment.last_epoch())
    }
}

impl Span {
    /// Whether the log has the last record of the segment. Only then do the segment's producers and epochs describe the log.
    pub fn is_whole(&self) -> bool {
        self.end == self.segment.end
    }
}

impl CleaningPlan {
    /// What the new segments say about this cleaning, which has read the keys up to `first_dirty`.
    pub fn cleaned(&self, leader_epoch: LeaderEpoch, first_dirty: Offset) -> Cleaned {
        Cleaned { leader_epoch, number: self.number, first_dirty }
    }

    /// The leader epochs of the segment that replaces `group`. The sources may know epochs that the leader's log does not.
    pub fn epochs_of(group: &[(Offset, Span)]) -> Vec<(LeaderEpoch, Offset)> {
        let mut epochs = Vec::<(LeaderEpoch, Offset)>::new();
        for (from, span) in group {
            let read = span
                .segment
                .epoch_ranges()
                .filter(|(_, offsets)| offsets.end > *from && offsets.start < span.end);
            epochs.extend(read.map(|(epoch, offsets)| (epoch, offsets.start.max(*from))));
        }
        epochs.dedup_by(|next, earlier| next.0 <= earlier.0);
        epochs
    }

    /// The sources with offsets below `end`, in groups that become one segment each. A group ends with a whole span.
    pub fn groups(&self, end: Offset, segment_bytes: u64) -> Vec<&[(Offset, Span)]> {
        let (mut groups, mut rest) = (Vec::new(), &self.sources[..]);
        while let Some((start, first)) = rest.first().filter(|(start, _)| *start < end) {
            let mut bytes = first.segment.bytes;
            let joins = |pair: &&[(Offset, Span)]| {
                let (from, span) = &pair[1];
                bytes += span.segment.bytes;
                let fits = bytes <= segment_bytes && span.end.0 - start.0 <= i64::from(i32::MAX / 2);
                !pair[0].1.is_whole() || *from < end && fits
            };
            let (group, later) = rest.split_at(1 + rest.windows(2).take_while(joins).count());
            groups.push(group);
            rest = later;
        }
        groups
    }
}
