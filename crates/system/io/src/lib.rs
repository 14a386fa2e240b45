//! Ports to the outside world: disk, clock, randomness. The node only uses these, so that it can run on real ones or,
//! deterministically, on simulated ones.
//!
//! *Boundary:* there are no rules of Kafka here. Sockets are in `net`, except for calls that differ between systems.

mod blocking;
mod clock;
pub mod disk;
mod entropy;
mod host_name;
mod large_buffer;
mod local_time;
mod memory;
pub mod process;
pub mod signals;
pub mod sockets;
mod system;
mod task;

pub use blocking::Blocking;
pub use boxed::boxed;
pub use clock::Clock;
pub use disk::{Disk, DiskFile, FileRegion};
pub use entropy::{Entropy, random_secret};
pub use host_name::{host_name, qualified_host_name};
pub use large_buffer::LargeBuffer;
pub use local_time::zone_minutes_east;
pub use memory::{memory_max, release_program_pages, use_small_pages};
pub use task::{BoxFuture, Task, TaskSet, spawn, spawn_on};
