//! The records that views need from the brokers, and the cache through which views share them.
//!
//! A record that the server has sent itself is not fetched. Only a partition that it has not written to for a moment is watched.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use super::Server;
use crate::message::Message;
use crate::store::{Destination, DestinationId, Extent, Slot};

const CACHE_BYTES_MAX: usize = 16 << 20;
const CACHE_MS: i64 = 3000;
const QUIET_MS: i64 = 100;

/// Where a read begins.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "Kafka's names")]
pub struct Place {
    /// Of the destination.
    pub name: Arc<str>,
    pub topic: Arc<str>,
    pub topic_id: [u8; 16],
    pub partition: usize,
    pub offset: i64,
    pub extent: Extent,
    destination: DestinationId,
}

#[derive(Default)]
pub(super) struct Reads {
    waiting: VecDeque<Place>,
    /// What was put into the logs, and when; the oldest comes first.
    cached: VecDeque<(DestinationId, usize, Range<i64>, i64)>,
    pub(super) weight: usize,
}

impl Place {
    fn new(id: DestinationId, destination: &Destination, partition: usize, offset: i64) -> Self {
        let (name, record) = (destination.name.clone(), &destination.record);
        Self {
            name,
            topic: record.topic.clone(),
            topic_id: record.topic_id,
            partition,
            offset,
            extent: Extent::Onward,
            destination: id,
        }
    }
}

impl Reads {
    /// A view needs this offset.
    pub(super) fn want(
        &mut self,
        id: DestinationId,
        destination: &mut Destination,
        partition: usize,
        offset: i64,
        extent: Extent,
    ) {
        let log = &mut destination.logs[partition];
        if destination.owner.is_some()
            || log.is_stalled && log.watched.is_some_and(|watched| watched <= offset)
        {
        } else if offset >= log.end {
            log.watched = Some(offset);
        } else if log.asked.insert(offset) {
            self.waiting.push_back(Place { extent, ..Place::new(id, destination, partition, offset) });
        }
    }
}

impl Server {
    /// Whether [`Self::next_read`] may have a place.
    pub fn has_reads(&self) -> bool {
        !self.reads.waiting.is_empty()
    }

    /// A place with records that a view needs now. [`Self::read`] must follow.
    pub fn next_read(&mut self) -> Option<Place> {
        while let Some(place) = self.reads.waiting.pop_front() {
            let Some(log) = self.log_of(&place) else { continue };
            if log.at(place.offset).is_none() {
                return Some(place);
            }
            log.asked.remove(&place.offset);
        }
        None
    }

    /// The places at which views wait for new records. [`Self::read`] follows if there are any.
    pub fn watched(&self) -> Vec<Place> {
        let mut places = Vec::new();
        for (id, destination) in &self.destinations {
            for (partition, log) in destination.logs.iter().enumerate() {
                let is_quiet = log.is_stalled || !(0..QUIET_MS).contains(&(self.now_ms - log.sent_ms));
                places.extend(
                    log.watched
                        .filter(|_| is_quiet)
                        .map(|offset| Place::new(*id, destination, partition, offset)),
                );
            }
        }
        places
    }

    fn log_of(&mut self, place: &Place) -> Option<&mut crate::store::Log> {
        let destination = self
            .destinations
            .get_mut(&place.destination)
            .filter(|it| it.record.topic_id == place.topic_id)?;
        destination.logs.get_mut(place.partition)
    }

    /// These are all messages from the place up to `end`, by offset. If that is no offset at all, the place is watched from now on.
    pub fn read(&mut self, place: &Place, messages: Vec<(i64, Message)>, end: i64) {
        let Some(log) = self.log_of(place) else { return };
        log.asked.remove(&place.offset);
        if end <= place.offset {
            let earlier = log.watched.filter(|watched| *watched >= log.start).unwrap_or(i64::MAX);
            (log.watched, log.is_stalled) =
                ((place.offset >= log.start).then_some(earlier.min(place.offset)), true);
        } else {
            let mut slots = vec![(place.offset, Slot { end, message: None })];
            for (offset, message) in messages {
                slots.last_mut().into_iter().for_each(|(_, before)| before.end = offset);
                slots.pop_if(|(start, _)| *start == offset);
                slots.push((offset, Slot { end, message: Some(Arc::new(message)) }));
            }
            self.cache(place.destination, place.partition, slots);
        }
        self.stir(place.destination);
    }

    /// The slots follow each other.
    pub(super) fn cache(&mut self, id: DestinationId, partition: usize, slots: Vec<(i64, Slot)>) {
        let Some(log) = self.destinations.get_mut(&id).and_then(|it| it.logs.get_mut(partition)) else {
            return;
        };
        let Some(offsets) = slots.first().zip(slots.last()).map(|(first, last)| first.0..last.1.end) else {
            return;
        };
        self.reads.weight -= log.weight;
        slots.into_iter().for_each(|(start, slot)| log.put(start, slot));
        self.reads.weight += log.weight;
        if log.watched.take_if(|watched| offsets.contains(watched)).is_some() {
            log.is_stalled = false;
        }
        self.reads.cached.push_back((id, partition, offsets, self.now_ms));
    }

    pub(super) fn trim_cache(&mut self) {
        let Reads { cached, weight, .. } = &mut self.reads;
        while let Some((id, partition, offsets, _)) = cached
            .pop_front_if(|it| *weight > CACHE_BYTES_MAX || !(0..CACHE_MS).contains(&(self.now_ms - it.3)))
        {
            if let Some(log) = self.destinations.get_mut(&id).and_then(|it| it.logs.get_mut(partition)) {
                *weight -= log.weight;
                log.forget(offsets);
                *weight += log.weight;
            }
        }
    }
}
