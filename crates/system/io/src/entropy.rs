//! Randomness as a port: used for ids, jitter and placement, so that a seed reproduces a run.

use std::sync::Arc;

use types::{Mutex, Uuid};

use crate::system;

/// A source of random numbers; cheap to clone. Not for secrets.
#[derive(Clone, Debug)]
pub struct Entropy {
    /// The state of a SplitMix64 generator, shared by all clones.
    state: Arc<Mutex<u64>>,
}

impl Entropy {
    /// Numbers that differ at every start: seeded by the operating system, without a file, because an image may have no
    /// `/dev`.
    ///
    /// # Errors
    /// When the operating system provides no randomness.
    pub fn from_system() -> std::io::Result<Self> {
        let mut seed = [0; 8];
        system::fill_random(&mut seed)?;
        Ok(Self::from_seed(u64::from_le_bytes(seed)))
    }

    /// Numbers that are the same for the same seed.
    pub fn from_seed(seed: u64) -> Self {
        Self { state: Arc::new(Mutex::new(seed)) }
    }

    /// The next number; every value is equally likely.
    pub fn next_u64(&self) -> u64 {
        let mut state = self.state.lock();
        *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = *state;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// A number below `bound`; 0 if `bound` is 0.
    pub fn below(&self, bound: u64) -> u64 {
        ((u128::from(self.next_u64()) * u128::from(bound)) >> 64) as u64
    }

    /// A new random id that Kafka may use.
    pub fn new_id(&self) -> Uuid {
        loop {
            if let Some(id) = Uuid::from_random(self.bytes16()) {
                return id;
            }
        }
    }

    /// Sixteen random bytes, for ids.
    pub fn bytes16(&self) -> [u8; 16] {
        let halves = (u128::from(self.next_u64()) << 64) | u128::from(self.next_u64());
        halves.to_be_bytes()
    }
}

/// 128 random bits of the operating system as hex digits, for passwords and tokens. [`Entropy`] is not for these: one of its
/// numbers tells all others.
///
/// # Errors
/// When the operating system provides no randomness.
pub fn random_secret() -> std::io::Result<String> {
    let mut bytes = [0; 16];
    system::fill_random(&mut bytes)?;
    Ok(format!("{:032x}", u128::from_be_bytes(bytes)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_have_all_their_digits_and_differ() {
        let [one, other] = [(); 2].map(|()| random_secret().expect("randomness"));
        assert!(one != other && one.len() == 32 && other.len() == 32, "{one} {other}");
    }

    #[test]
    fn one_seed_gives_one_sequence() {
        let (a, b) = (Entropy::from_seed(7), Entropy::from_seed(7));
        let drawn: Vec<u64> = (0..10).map(|_| a.below(100)).collect();
        assert_eq!(drawn, (0..10).map(|_| b.below(100)).collect::<Vec<_>>());
        assert!(drawn.iter().all(|number| *number < 100));
    }
}
