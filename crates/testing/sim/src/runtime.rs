//! The runtime of a simulation.

use tokio::runtime::{Builder, Runtime};

/// One thread, whose time advances only when all tasks are idle. The seed decides the order in which the receivers of a `watch` wake.
pub(crate) fn seeded(seed: u64) -> Runtime {
    let mut builder = Builder::new_current_thread();
    #[cfg(tokio_unstable)]
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
    #[cfg(not(tokio_unstable))]
    eprintln!("seed {seed} may not repeat its run: add `--cfg tokio_unstable` to RUSTFLAGS");
    builder.enable_time().start_paused(true);
    builder.build().expect("a runtime without input and output needs nothing of the system")
}
