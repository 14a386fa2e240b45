//! Counts the bytes that cross zones, and keeps the outcome of the collector's last round.

use std::sync::Arc;
use std::time::Duration;

use diskless::Straggler;
use metadata::MetadataImage;
use net::ConnectionContext;
use tiering::Requests;
use tokio::time::Instant;
use types::NodeId;

use super::Diskless;
use super::buffered::Buffered;
use super::sequencing::Progress;
use super::upload::PutCounts;
use crate::delayed::FetchEntry;
use crate::fetch::FetchResult;
use crate::partition::Distance;

/// A replica that is in service misses single rounds, such as at a change of leader.
const SILENCE_MAX: Duration = Duration::from_secs(600);

/// The numbers of this broker.
pub(crate) struct Figures {
    pub(crate) puts: PutCounts,
    pub(crate) requests: Requests,
    pub(crate) buffered_bytes: u64,
    pub(crate) buffered_bytes_max: u64,
    pub(crate) is_store_away: bool,
    /// `None` unless this broker is the collector.
    pub(crate) collection: Option<Collection>,
}

/// The last round of the collector.
#[derive(Clone, Debug)]
pub(crate) struct Collection {
    pub(crate) floor: i64,
    pub(crate) failure: Option<String>,
    pub(super) straggler: Option<Straggler>,
    /// The first round with this floor and this straggler.
    pub(super) since: Instant,
}

/// Counts what a Fetch request takes to another zone, or to an unknown one.
#[derive(Debug)]
pub struct ReaderMeter(Distance, Arc<ConnectionContext>);

impl Collection {
    /// Whether a replica that does not report keeps all objects.
    pub(crate) fn is_stopped(&self, image: &MetadataImage) -> bool {
        let is_away = |node| image.cluster.broker(node).is_none_or(|broker| broker.fenced);
        self.straggler
            .is_some_and(|it| it.is_silent && (is_away(it.replica) || self.since.elapsed() > SILENCE_MAX))
    }
}

impl ReaderMeter {
    /// Counts the records of diskless partitions in a response.
    pub fn note_sent(&self, entries: &[FetchEntry], results: &[FetchResult]) {
        for (entry, result) in entries.iter().zip(results).filter(|(entry, _)| entry.partition.is_diskless())
        {
            if let Some(records) = result.as_ref().ok().and_then(|read| read.records.as_ref()) {
                entry.partition.tier().activity.lock().note_transfer(records.length, self.0, Some(&self.1));
            }
        }
    }
}

impl Diskless {
    /// The meter for a `follower`, or for a consumer, which may have named its `rack`. `None` if it is in this zone.
    pub fn reader_meter(
        &self,
        connection: &Arc<ConnectionContext>,
        follower: Option<NodeId>,
        rack: Option<&str>,
    ) -> Option<ReaderMeter> {
        let distance = follower
            .map_or_else(|| self.distance_of_client(connection, rack), |node| self.distance_of_broker(node));
        (distance != Distance::SameZone).then(|| ReaderMeter(distance, connection.clone()))
    }

    pub(crate) fn figures(&self) -> Figures {
        let requests = self.tier.shared.objects().map(|objects| objects.meter.requests()).unwrap_or_default();
        let (collection, buffered_bytes_max) = (self.last_collection(), u64::from(self.room_bytes));
        let buffered_bytes = self.buffered_bytes() as u64;
        let uploads = self.uploads.lock();
        Figures {
            puts: uploads.puts,
            requests,
            buffered_bytes,
            buffered_bytes_max,
            is_store_away: uploads.outage.is_some(),
            collection,
        }
    }

    pub(super) fn last_collection(&self) -> Option<Collection> {
        self.is_collector(&self.metadata().image()).then(|| self.collection.lock().clone())?
    }

    pub(super) fn note_collection(&self, floor: i64, straggler: Option<Straggler>, failure: Option<String>) {
        let mut last = self.collection.lock();
        let same = last.take().filter(|last| (last.floor, last.straggler) == (floor, straggler));
        *last = Some(Collection {
            floor,
            failure,
            straggler,
            since: same.map_or_else(Instant::now, |last| last.since),
        });
    }

    pub(super) fn note_sequenced(&self, batch: &Buffered, leader: NodeId, progress: Progress) {
        let (partition, distance) = (&batch.of.0, self.distance_of_broker(leader));
        let mut activity = partition.tier().activity.lock();
        activity.note_transfer(batch.request_bytes(), distance, None);
        if batch.pointer.is_none() && progress != Progress::Refused && partition.is_diskless() {
            activity.note_fallback(batch.batch.len());
        }
    }

    pub(super) fn distance_of_client(&self, client: &ConnectionContext, rack: Option<&str>) -> Distance {
        let image = self.metadata().image();
        let Some(here) = zone_of(&image, self.metadata().node_id()) else { return Distance::SameZone };
        match rack
            .or_else(|| self.zones.zone(&image, client.client_id().unwrap_or_default(), client.peer_ip()))
        {
            Some(zone) if zone != here => Distance::OtherZone,
            None if image.cluster.brokers().any(|it| it.rack.as_deref() != Some(here)) => Distance::Unknown,
            _ => Distance::SameZone,
        }
    }

    fn distance_of_broker(&self, node: NodeId) -> Distance {
        let image = self.metadata().image();
        match zone_of(&image, node) == zone_of(&image, self.metadata().node_id()) {
            true => Distance::SameZone,
            false => Distance::OtherZone,
        }
    }
}

pub(super) fn zone_of(image: &MetadataImage, node: NodeId) -> Option<&str> {
    image.cluster.broker(node)?.rack.as_deref()
}
