//! Striped placement: the replicas of a partition are spread round-robin over the racks, and the leaders round-robin over the brokers.
//!
//! - Racks are taken in the order of their names, and a rack's brokers in the order of their ids. Both orders start at a random position.
//!   Each partition starts one rack further than the previous partition, and one broker further within each rack.
//! - The first replica becomes the leader, and is therefore on an unfenced broker. For the other replicas, a rack's unfenced brokers are
//!   used before its fenced brokers.
//! - Racks and brokers are shuffled after every `n` partitions, where `n` is the number of unfenced brokers. Otherwise the same brokers
//!   would always share partitions.
//! - Every unfenced broker gets one partition to lead before any broker gets a second one. To ensure this, the search for a leader skips
//!   brokers that already lead a partition, and racks in which all unfenced brokers do. Kafka differs: it skips nothing, so with 3 racks of
//!   3 brokers, the same 3 brokers lead all 9 partitions between two shuffles.

use std::collections::BTreeMap;

use metadata::refusals;
use types::NodeId;

/// A source of random numbers.
pub type Random<'a> = &'a mut dyn FnMut() -> u64;

/// Why replicas cannot be placed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "each message says it")]
pub enum PlacementError {
    #[error("the replication factor is {factor}")]
    NotPositive { factor: i16 },
    #[error("every broker is fenced, or has all its log directories cordoned")]
    NoUsableBroker,
    #[error("every broker is fenced or about to stop")]
    NoActiveBroker,
    #[error("{}", refusals::too_few_brokers(*brokers))]
    TooFewBrokers { factor: i16, brokers: usize },
}

/// A broker that may get replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub struct UsableBroker {
    pub id: NodeId,
    pub rack: Option<String>,
    pub fenced: bool,
}

/// Chooses the brokers for `partitions` new partitions with the replication factor `factor`.
///
/// # Errors
/// If `factor` is not positive or exceeds the number of brokers, or if all brokers are fenced.
pub fn place(
    brokers: &[UsableBroker],
    partitions: usize,
    factor: i16,
    random: Random<'_>,
) -> Result<Vec<Vec<NodeId>>, PlacementError> {
    let count = usize::try_from(factor).unwrap_or(0);
    if count == 0 {
        return Err(PlacementError::NotPositive { factor });
    }
    if brokers.iter().all(|broker| broker.fenced) {
        return Err(PlacementError::NoUsableBroker);
    }
    if count > brokers.len() {
        return Err(PlacementError::TooFewBrokers { factor, brokers: brokers.len() });
    }
    let mut racks = Racks::new(brokers, random);
    Ok((0..partitions).map(|_| racks.next_partition(count, random)).collect())
}

/// A list of brokers that are returned in rotation. In this type, `epoch` is the sequence number of the partition being placed, not a
/// leader epoch.
#[derive(Default)]
struct RoundRobin {
    brokers: Vec<NodeId>,
    /// Where the rotation starts for the partition being placed, as an index into `brokers`. For example, with the brokers `[a, b, c]` and
    /// offset 1, the partition is offered `b`, then `c`, then `a`.
    offset: usize,
    /// How many brokers were already returned for the partition being placed.
    handed_out: usize,
    epoch: usize,
    /// The brokers in `brokers` that were already chosen to lead a partition. Once every unfenced broker of the cluster has been chosen,
    /// `Racks` clears this list in all racks, and each broker can be chosen again.
    have_led: Vec<NodeId>,
}

impl RoundRobin {
    fn start_anywhere(&mut self, random: Random<'_>) {
        self.brokers.sort();
        self.offset = below(random, self.brokers.len());
    }

    /// Chooses a partition's leader: the next broker that has not been a leader yet (`have_led`). Returns `None` if every broker in the
    /// list has been a leader. `epoch` is the sequence number of the partition being placed, not a leader epoch.
    fn lead(&mut self, epoch: usize) -> Option<NodeId> {
        if self.have_all_led() {
            return None;
        }
        let mut leader = self.next(epoch)?;
        while self.have_led.contains(&leader) {
            self.offset = (self.offset + 1) % self.brokers.len();
            leader = self.brokers[self.offset];
        }
        self.have_led.push(leader);
        Some(leader)
    }

    fn have_all_led(&self) -> bool {
        self.have_led.len() == self.brokers.len()
    }

    /// Chooses the broker for a partition's next replica. Returns `None` if every broker in the list was already chosen for this partition.
    /// `epoch` is the sequence number of the partition being placed, not a leader epoch.
    fn next(&mut self, epoch: usize) -> Option<NodeId> {
        if self.brokers.is_empty() {
            return None;
        }
        if self.epoch != epoch {
            self.epoch = epoch;
            self.handed_out = 0;
            self.offset = (self.offset + 1) % self.brokers.len();
        }
        if self.handed_out == self.brokers.len() {
            return None;
        }
        let broker = self.brokers[(self.offset + self.handed_out) % self.brokers.len()];
        self.handed_out += 1;
        Some(broker)
    }
}

#[derive(Default)]
struct Rack {
    unfenced: RoundRobin,
    fenced: RoundRobin,
}

struct Racks {
    racks: Vec<Rack>,
    unfenced: usize,
    /// The number of partitions that were placed since the last shuffle.
    epoch: usize,
    /// The index of the first rack to try for the next partition.
    offset: usize,
}

impl Racks {
    fn new(brokers: &[UsableBroker], random: Random<'_>) -> Self {
        let mut by_name: BTreeMap<Option<&str>, Rack> = BTreeMap::new();
        for broker in brokers {
            let rack = by_name.entry(broker.rack.as_deref()).or_default();
            let turn = if broker.fenced { &mut rack.fenced } else { &mut rack.unfenced };
            turn.brokers.push(broker.id);
        }
        let mut racks: Vec<_> = by_name.into_values().collect();
        for rack in &mut racks {
            rack.fenced.start_anywhere(random);
            rack.unfenced.start_anywhere(random);
        }
        let offset = below(random, racks.len());
        let unfenced = brokers.iter().filter(|broker| !broker.fenced).count();
        Self { racks, unfenced, epoch: 0, offset }
    }

    fn next_partition(&mut self, count: usize, random: Random<'_>) -> Vec<NodeId> {
        if self.racks.iter().all(|rack| rack.unfenced.have_all_led()) {
            self.racks.iter_mut().for_each(|rack| rack.unfenced.have_led.clear());
        }
        // If only one broker is unfenced, that broker leads every partition, so the shuffle is skipped.
        if self.epoch == self.unfenced && self.unfenced > 1 {
            self.shuffle(random);
            self.epoch = 0;
        }
        let racks = self.racks.len();
        self.offset %= racks;
        let epoch = self.epoch;
        let mut replicas = Vec::with_capacity(count);
        let mut leaders_rack = self.offset;
        for step in 0..racks {
            let rack = (self.offset + step) % racks;
            if let Some(leader) = self.racks[rack].unfenced.lead(epoch) {
                replicas.push(leader);
                leaders_rack = rack;
                break;
            }
        }
        let mut rack = self.offset;
        // The leader's rack already has a replica, so the first round over the racks skips that rack.
        let mut passed_over = Some(leaders_rack);
        while replicas.len() < count {
            if passed_over == Some(rack) {
                passed_over = None;
            } else {
                let Rack { unfenced, fenced } = &mut self.racks[rack];
                replicas.extend(unfenced.next(epoch).or_else(|| fenced.next(epoch)));
            }
            rack = (rack + 1) % racks;
        }
        self.epoch += 1;
        self.offset += 1;
        replicas
    }

    fn shuffle(&mut self, random: Random<'_>) {
        shuffle(&mut self.racks, random);
        for rack in &mut self.racks {
            shuffle(&mut rack.fenced.brokers, random);
            shuffle(&mut rack.unfenced.brokers, random);
        }
    }
}

fn shuffle<T>(items: &mut [T], random: Random<'_>) {
    for last in (1..items.len()).rev() {
        items.swap(last, below(random, last + 1));
    }
}

/// A random number below `bound`; 0 if `bound` is 0.
fn below(random: Random<'_>, bound: usize) -> usize {
    match bound as u64 {
        0 => 0,
        bound => (random() % bound) as usize,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broker(id: i32, rack: &str, fenced: bool) -> UsableBroker {
        UsableBroker { id: NodeId(id), rack: (!rack.is_empty()).then(|| rack.to_owned()), fenced }
    }

    fn zeros() -> impl FnMut() -> u64 {
        || 0
    }

    fn check(brokers: &[UsableBroker], partitions: usize, factor: i16, expect: &[&[i32]]) {
        let placed = place(brokers, partitions, factor, &mut zeros()).expect("the brokers suffice");
        let placed: Vec<Vec<i32>> = placed.iter().map(|row| row.iter().map(|id| id.0).collect()).collect();
        assert_eq!(placed, expect);
    }

    #[test]
    fn leaders_and_followers_go_round_the_brokers() {
        let brokers = [broker(1, "", false), broker(2, "", false), broker(3, "", false)];
        check(&brokers, 3, 2, &[&[1, 2], &[2, 3], &[3, 1]]);
    }

    #[test]
    fn replicas_go_round_the_racks() {
        let brokers =
            [broker(1, "a", false), broker(2, "a", false), broker(3, "b", false), broker(4, "c", false)];
        check(&brokers, 3, 3, &[&[1, 3, 4], &[3, 4, 2], &[4, 1, 3]]);
    }

    #[test]
    fn every_broker_of_every_rack_leads_as_often_as_the_others() {
        for sizes in [[3, 3, 3], [2, 2, 2], [1, 2, 5], [6, 6, 6]] {
            let racks = ["a", "b", "c"].into_iter().zip(sizes).flat_map(|(rack, size)| vec![rack; size]);
            let brokers: Vec<_> = (0..).zip(racks).map(|(id, rack)| broker(id, rack, false)).collect();
            for factor in 1..=3 {
                let placed = place(&brokers, 2 * brokers.len(), factor, &mut zeros()).expect("they suffice");
                let led = |id: NodeId| placed.iter().filter(|replicas| replicas[0] == id).count();
                assert!(brokers.iter().all(|broker| led(broker.id) == 2), "{sizes:?}: {placed:?}");
                let racks = |replicas: &Vec<NodeId>| {
                    let racks = replicas.iter().map(|id| &brokers[id.0 as usize].rack);
                    racks.collect::<std::collections::BTreeSet<_>>().len()
                };
                assert!(placed.iter().all(|replicas| racks(replicas) == factor as usize), "{placed:?}");
            }
        }
    }

    #[test]
    fn a_fenced_broker_follows_but_never_leads() {
        let brokers = [broker(1, "", false), broker(2, "", true)];
        check(&brokers, 2, 2, &[&[1, 2], &[1, 2]]);
    }

    #[test]
    fn too_few_brokers_are_refused() {
        let one = [broker(1, "", false)];
        let all_fenced = [broker(1, "", true)];
        let refused = |brokers: &[UsableBroker], factor| place(brokers, 1, factor, &mut zeros());
        assert_eq!(refused(&one, 2), Err(PlacementError::TooFewBrokers { factor: 2, brokers: 1 }));
        assert_eq!(refused(&one, 0), Err(PlacementError::NotPositive { factor: 0 }));
        assert_eq!(refused(&all_fenced, 1), Err(PlacementError::NoUsableBroker));
    }

    #[test]
    fn every_partition_gets_distinct_brokers_and_leaders_are_spread() {
        let brokers: Vec<_> =
            (0..7).map(|id| broker(id, ["a", "b", "c"][id as usize % 3], id == 5)).collect();
        let mut state = 42u64;
        let mut random = || {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            state >> 33
        };
        let placed = place(&brokers, 600, 3, &mut random).expect("seven brokers suffice for three replicas");
        let mut led = [0; 7];
        for replicas in &placed {
            let mut distinct = replicas.clone();
            distinct.sort();
            distinct.dedup();
            assert_eq!(distinct.len(), 3);
            led[replicas[0].0 as usize] += 1;
        }
        assert_eq!(led[5], 0, "a fenced broker leads nothing");
        assert!(led.iter().enumerate().all(|(id, count)| id == 5 || *count >= 60), "{led:?}");
    }
}
