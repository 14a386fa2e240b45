//! Keeps the scratch files of a broker within a budget. A leader's file is worth keeping until its segment is copied to the tier, because
//! filling it again takes a request for each object.

use std::time::Duration;

/// A follower's file serves only consumers.
const FOLLOWER_IDLE_MAX: Duration = Duration::from_secs(60);

/// A replica with scratch files.
#[derive(Clone, Copy, Debug)]
pub struct ScratchOwner {
    /// Whether the replica is the leader.
    pub leads: bool,
    /// The number of its files.
    pub files: usize,
    /// Their size.
    pub bytes: u64,
    /// The part of the active segment, which no copy will free.
    pub active_bytes: u64,
    /// Since a file was read or written.
    pub idle: Duration,
}

/// What scratch files may take.
#[derive(Clone, Copy, Debug)]
pub struct ScratchBudget {
    /// Descriptors.
    pub files: usize,
    /// Space.
    pub bytes: u64,
}

/// What to do, by the indexes of the owners.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Relief {
    /// These leaders begin a new segment, so that the old one is copied.
    pub rolls: Vec<usize>,
    /// These replicas close their files.
    pub drops: Vec<usize>,
    /// Whether the budget is nearly used. Then pointers are filled only when they are read.
    pub is_tight: bool,
}

impl ScratchBudget {
    /// Decides for all replicas of a broker.
    pub fn relief(self, owners: &[ScratchOwner]) -> Relief {
        let mut relief = Relief::default();
        let (mut files, mut bytes) =
            owners.iter().fold((0, 0), |sum, it| (sum.0 + it.files, sum.1 + it.bytes));
        relief.is_tight = files > self.files / 10 * 9 || bytes > self.bytes / 10 * 9;

        let mut order: Vec<usize> = (0..owners.len()).collect();
        order.sort_unstable_by_key(|index| {
            (owners[*index].leads, std::cmp::Reverse((owners[*index].idle, owners[*index].bytes)))
        });
        for (index, owner) in order.iter().map(|index| (*index, &owners[*index])) {
            let is_exceeded = files > self.files || bytes > self.bytes;
            // A leader's files that are in use may be those of a copy, which frees space.
            let is_dropped = if owner.leads {
                is_exceeded && !owner.idle.is_zero()
            } else {
                is_exceeded || owner.idle >= FOLLOWER_IDLE_MAX
            };
            if is_dropped {
                (files, bytes) = (files - owner.files, bytes - owner.bytes);
                relief.drops.push(index);
            }
        }

        order.retain(|index| owners[*index].leads);
        order.sort_unstable_by_key(|index| owners[*index].active_bytes);
        let mut growing: u64 = order.iter().map(|index| owners[*index].active_bytes).sum();
        while let Some(largest) = order.pop().filter(|_| growing > self.bytes / 2) {
            growing -= owners[largest].active_bytes;
            relief.rolls.push(largest);
        }
        relief
    }
}
