//! What the clients of a diskless partition do at this broker, for `milena why`, `milena doctor` and the metrics.

use std::time::Duration;

use net::ConnectionContext;
use tokio::time::Instant;
use waits::{BatchStage, DisklessWait, WaitingClient};

/// A partition keeps a sample of its clients. A new one replaces one that has been idle for [`REPLACED_AFTER`].
const CLIENTS_MAX: usize = 8;
const REPLACED_AFTER: Duration = Duration::from_secs(10);
/// A client or a fallback is reported for so long.
const TOLD: Duration = Duration::from_secs(600);
/// The requests in flight of an idempotent producer, and of Java's by default.
const IN_FLIGHT: u32 = 5;
/// A producer counts as limited when it has reached [`IN_FLIGHT`] so often, with batches below [`SMALL_BYTES`].
const STALLS_MIN: u64 = 5;
const SMALL_BYTES: u64 = 128 << 10;
/// A person who looks at a few records needs no zone.
const WITHOUT_ZONE_BYTES_MIN: u64 = 1 << 20;

/// Where a client or another broker is, seen from this broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Distance {
    SameZone,
    OtherZone,
    Unknown,
}

/// Counts since the log was opened.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ByteCounts {
    pub(crate) fallback: u64,
    pub(crate) across_zones: u64,
    pub(crate) unknown_zone: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Activity {
    pub(crate) bytes: ByteCounts,
    /// The batches in each [`BatchStage`].
    stages: [u32; BatchStage::ALL.len()],
    last_fallback: Option<Instant>,
    clients: Vec<(Instant, Client)>,
}

#[derive(Debug, Default)]
struct Client {
    connection: u64,
    name: WaitingClient,
    without_zone_bytes: u64,
    batches: u64,
    batch_bytes: u64,
    in_flight: u32,
    in_flight_max: u32,
    stalls: u64,
}

impl Activity {
    /// Counts bytes that were exchanged with a broker, or with a `client`.
    pub(crate) fn note_transfer(
        &mut self,
        bytes: usize,
        distance: Distance,
        client: Option<&ConnectionContext>,
    ) {
        match distance {
            Distance::SameZone => {}
            Distance::OtherZone => self.bytes.across_zones += bytes as u64,
            Distance::Unknown => {
                self.bytes.unknown_zone += bytes as u64;
                if let Some(client) = client.and_then(|it| self.client(it)) {
                    client.without_zone_bytes += bytes as u64;
                }
            }
        }
    }

    pub(crate) fn note_fallback(&mut self, bytes: usize) {
        self.bytes.fallback += bytes as u64;
        self.last_fallback = Some(Instant::now());
    }

    pub(super) fn begin_batch(&mut self, producer: &ConnectionContext, bytes: usize) {
        self.stages[BatchStage::Room as usize] += 1;
        let Some(client) = self.client(producer) else { return };
        client.batches += 1;
        client.batch_bytes += bytes as u64;
        client.in_flight += 1;
        client.in_flight_max = client.in_flight_max.max(client.in_flight);
        if client.in_flight == IN_FLIGHT {
            client.stalls += 1;
        }
    }

    pub(super) fn move_batch(&mut self, from: BatchStage, to: BatchStage) {
        self.stages[from as usize] -= 1;
        self.stages[to as usize] += 1;
    }

    pub(super) fn end_batch(&mut self, connection: u64, stage: BatchStage) {
        self.stages[stage as usize] -= 1;
        if let Some((_, client)) = self.clients.iter_mut().find(|(_, it)| it.connection == connection) {
            client.in_flight = client.in_flight.saturating_sub(1);
        }
    }

    pub(crate) fn waits(&self) -> Vec<DisklessWait> {
        let stages = BatchStage::ALL.into_iter().zip(self.stages).filter(|(_, batches)| *batches > 0);
        let mut waits: Vec<_> =
            stages.map(|(stage, batches)| DisklessWait::Batches { stage, batches }).collect();
        if let Some(ago) = self.last_fallback.map(|at| at.elapsed()).filter(|ago| *ago < TOLD) {
            waits.push(DisklessWait::Fallback { bytes: self.bytes.fallback, ago_ms: ago.as_millis() as i64 });
        }
        for (_, it) in self.clients.iter().filter(|(seen_at, _)| seen_at.elapsed() < TOLD) {
            let batch_bytes = it.batch_bytes / it.batches.max(1);
            // The next batch can arrive just before an answered one is forgotten.
            if it.stalls >= STALLS_MIN && it.in_flight_max <= IN_FLIGHT + 1 && batch_bytes < SMALL_BYTES {
                waits.push(DisklessWait::SmallBatches { client: it.name.clone(), batch_bytes });
            }
            if it.without_zone_bytes >= WITHOUT_ZONE_BYTES_MIN {
                waits.push(DisklessWait::ClientWithoutZone {
                    client: it.name.clone(),
                    bytes: it.without_zone_bytes,
                });
            }
        }
        waits
    }

    fn client(&mut self, connection: &ConnectionContext) -> Option<&mut Client> {
        let now = Instant::now();
        let index = self.clients.iter().position(|(_, it)| it.connection == connection.id).or_else(|| {
            if self.clients.len() == CLIENTS_MAX {
                let idle = self.clients.iter().position(|(seen_at, _)| now - *seen_at >= REPLACED_AFTER)?;
                self.clients.remove(idle);
            }
            let host = connection.peer_ip().map(|ip| ip.to_canonical().to_string()).unwrap_or_default();
            let name = WaitingClient {
                client_id: connection.client_id().map(str::to_owned),
                client_host: format!("/{host}"),
            };
            self.clients.push((now, Client { connection: connection.id, name, ..Client::default() }));
            Some(self.clients.len() - 1)
        })?;
        let (seen_at, client) = &mut self.clients[index];
        *seen_at = now;
        Some(client)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn connection(id: u64) -> ConnectionContext {
        ConnectionContext::new(id, "PLAINTEXT".into(), None, None)
    }

    #[test]
    fn only_a_producer_that_stalls_with_small_batches_is_named() {
        for (in_flight, bytes, named) in [(5, 16_384, 1), (2, 16_384, 0), (50, 16_384, 0), (5, 1 << 20, 0)] {
            let mut activity = Activity::default();
            for _ in 0..STALLS_MIN {
                (0..in_flight).for_each(|_| activity.begin_batch(&connection(1), bytes));
                (0..in_flight).for_each(|_| activity.end_batch(1, BatchStage::Room));
            }
            assert_eq!(activity.waits().len(), named, "{in_flight} of {bytes} bytes");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn all_bytes_are_counted_and_few_clients_are_named_for_a_while() {
        let mut activity = Activity::default();
        (0..100).for_each(|id| activity.note_transfer(1 << 20, Distance::Unknown, Some(&connection(id))));
        assert_eq!((activity.bytes.unknown_zone, activity.waits().len()), (100 << 20, CLIENTS_MAX));
        tokio::time::advance(TOLD).await;
        assert_eq!(activity.waits(), []);
    }
}
