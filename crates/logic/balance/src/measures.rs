//! The quantities that are balanced, and the cost function that plans minimize. A broker's cost grows with the distance of its load from
//! the mean load.

use std::ops::{Add, Index, Sub};

use crate::Partition;

/// How far a broker's load may differ from the mean load without any cost, as a share of the mean.
pub(crate) const TOLERANCE: f64 = 0.05;
/// How far a broker's load may exceed the mean before the cost rises steeply, as a share of the mean. A large partition raises this limit:
/// if the largest partition alone has a load of 35 % of the mean, for example, a broker may exceed the mean by 35 %.
const LIMIT: f64 = 0.2;
/// The penalty for a broker whose load exceeds [`LIMIT`], as `(base, factor)`: the penalty is `base + factor * excess²`.
const LIMIT_COST: (f64, f64) = (10.0, 100.0);

/// A quantity that should be about the same on all brokers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Measure {
    /// The number of replicas.
    Replicas,
    /// The bytes of all replicas.
    Size,
    /// The bytes per second that producers and replication write to the replicas.
    BytesIn,
    /// The number of partitions whose preferred leader is the broker.
    Leaders,
    /// The bytes per second that the broker sends as a leader, to consumers and followers.
    BytesOut,
    /// The CPU usage, in CPU seconds per second.
    Cpu,
}

impl Measure {
    /// All measures, in the order in which a [`Load`] stores their amounts.
    pub const ALL: [Self; 6] =
        [Self::Replicas, Self::Size, Self::BytesIn, Self::Leaders, Self::BytesOut, Self::Cpu];

    /// The largest difference from the mean that counts as noise, in the unit of the measure. A broker that is this close to the mean
    /// counts as balanced. This matters when the mean is near zero, because a tiny difference is then a large share of the mean.
    const fn noise(self) -> f64 {
        match self {
            Self::Replicas | Self::Leaders => 0.01,
            Self::Size | Self::BytesIn | Self::BytesOut => 100_000.0,
            Self::Cpu => 0.1,
        }
    }
}

/// An amount of each [`Measure`].
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Load([f64; 6]);

impl Load {
    /// The load that each replica of a partition adds to its broker.
    pub(crate) fn of_replica(partition: &Partition) -> Self {
        Self([1.0, partition.bytes as f64, partition.rates.bytes_in as f64, 0.0, 0.0, 0.0])
    }

    /// The load that the leadership of a partition adds to its broker.
    pub(crate) fn of_leadership(partition: &Partition) -> Self {
        let copies = if partition.is_diskless { 0 } else { partition.replicas.len().saturating_sub(1) };
        let to_followers = partition.rates.bytes_in as f64 * copies as f64;
        Self([0.0, 0.0, 0.0, 1.0, partition.rates.bytes_out as f64 + to_followers, partition.cpu])
    }

    /// The part of this load that each of so many brokers gets.
    pub(crate) fn shared_by(self, brokers: usize) -> Self {
        Self(self.0.map(|total| total / brokers.max(1) as f64))
    }

    /// Combines two loads, measure by measure.
    pub(crate) fn with(self, other: Self, combine: impl Fn(f64, f64) -> f64) -> Self {
        Self(std::array::from_fn(|at| combine(self.0[at], other.0[at])))
    }
}

impl Index<Measure> for Load {
    type Output = f64;

    fn index(&self, measure: Measure) -> &f64 {
        &self.0[measure as usize]
    }
}

impl Add for Load {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        self.with(other, f64::add)
    }
}

impl Sub for Load {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self.with(other, f64::sub)
    }
}

/// The reference values for judging a broker's load: the mean load, and how far a load may differ from the mean.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Baseline {
    mean: Load,
    /// The factor that turns an amount into a share of the mean. The factor is normally `1 / mean`. With a very small mean, however, mere
    /// noise (`Measure::noise`) would then exceed the tolerance. The factor is therefore `1 / max(mean, noise / TOLERANCE)`.
    scale: Load,
    /// If a load exceeds the mean by more than this share of the mean, the cost rises steeply.
    limit: Load,
    tolerance: f64,
}

impl Baseline {
    /// Computes the baseline for brokers that should each have the load `mean`.
    pub(crate) fn new(mean: Load, partitions: &[Partition], tolerance: f64) -> Self {
        let noise = Load(Measure::ALL.map(Measure::noise));
        let scale = mean.with(noise, |mean, noise| 1.0 / mean.max(noise / TOLERANCE));
        let whole =
            partitions.iter().map(|partition| Load::of_replica(partition) + Load::of_leadership(partition));
        let largest = whole.fold(Load::default(), |largest, load| largest.with(load, f64::max));
        Self {
            mean,
            scale,
            limit: largest.with(scale, |largest, scale| LIMIT.max(largest * scale)),
            tolerance,
        }
    }

    /// How far a load is above the mean in each measure, as a share of the mean. The distance is negative below the mean.
    pub(crate) fn distance(&self, load: Load) -> Load {
        self.share(load - self.mean)
    }

    /// Converts each amount of `load` into a share of the mean.
    pub(crate) fn share(&self, load: Load) -> Load {
        load.with(self.scale, |amount, scale| amount * scale)
    }

    /// The cost of a broker with this load, summed over all measures. In each measure, the cost has two parts:
    ///
    /// - `max(0, |distance from the mean| - tolerance)²`. The square makes a plan correct the most unbalanced brokers first.
    /// - The penalty `LIMIT_COST`, if the load exceeds the mean by more than `limit`.
    pub(crate) fn cost(&self, load: Load) -> f64 {
        let cost = |distance: f64, limit: f64| {
            let outside = (distance.abs() - self.tolerance).max(0.0);
            let above = (distance - limit).max(0.0);
            let breach = if above > 1e-9 { LIMIT_COST.0 + LIMIT_COST.1 * above * above } else { 0.0 };
            outside * outside + breach
        };
        self.distance(load).with(self.limit, cost).0.iter().sum()
    }
}
