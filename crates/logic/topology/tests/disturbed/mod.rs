//! Seeded runs of all stateful operators, with crashes and with damaged records.

mod at_least_once;
mod cluster;
mod crashes;
mod damage;
mod programs;
mod worker;

/// `TOPOLOGY_SEEDS=1000` runs more seeds.
fn seeds(default: u64) -> std::ops::Range<u64> {
    0..std::env::var("TOPOLOGY_SEEDS").map_or(default, |count| count.parse().expect("a number"))
}

struct Random(u64);

impl Random {
    fn new(seed: u64) -> Self {
        Self(seed << 32)
    }

    fn below(&mut self, end: usize) -> usize {
        self.0 += 1;
        types::murmur2(&self.0.to_be_bytes()) as usize % end
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }
}
