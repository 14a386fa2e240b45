//! The object store of tiered storage (KIP-405): S3, a directory, or a simulated one with faults.
//!
//! | file | content |
//! |---|---|
//! | `store` | the port: what every store does |
//! | `key`, `error` | the name of an object, and why a request has failed |
//! | `settings` | which store it is, by the settings of Aiven's plug-in or Kafka's `LocalTieredStorage` |
//! | `s3`, `directory`, `simulated` | the stores |
//! | `open` | the one that the settings name |
//! | `check` | tries everything that a broker needs of a store |
//!
//! *Invariant:* an object is there completely or not at all.
//! *Boundary:* nothing is repeated here, and nothing depends on conditional writes: callers decide about retries, and use a new key for each.

pub mod check;
mod directory;
mod error;
mod key;
mod open;
mod s3;
mod settings;
mod simulated;
mod store;
#[cfg(test)]
mod store_test;

pub use error::{Cause, StoreError};
pub use key::Key;
pub use settings::{SettingError, StoreSettings};
pub use simulated::{Fault, Operation, SimulatedStore};
pub use store::{Object, ObjectStore, Page, Upload};
