//! The object store of tiered storage (KIP-405): a bucket of S3, GCS or Azure, a directory, or a simulated one with faults.
//!
//! | file | content |
//! |---|---|
//! | `store` | the port: what every store does |
//! | `key`, `error` | the name of an object, and why a request has failed |
//! | `settings` | which store it is, by the settings of Aiven's plug-in or Kafka's `LocalTieredStorage` |
//! | `directory`, `simulated` | two stores; the buckets are in the crate `cloud-storage` |
//! | `segments` | the objects of a segment, as Kafka's plug-ins write them |
//! | `check` | tries everything that a broker needs of a store |
//!
//! *Invariant:* an object is there completely or not at all.
//! *Boundary:* nothing depends on conditional writes. A bucket repeats a request after a transient error; callers decide about all other
//! retries, and use a new key for each.

pub mod check;
mod directory;
mod error;
mod key;
mod segments;
pub mod settings;
mod simulated;
mod store;
#[cfg(test)]
mod store_test;

pub use directory::Directory;
pub use error::{Cause, StoreError};
pub use key::Key;
pub use segments::{
    Index, Keyring, Listed, ListedParcel, Meter, NewSegment, OpenSegment, PackedObject, ParcelId, ParcelKind,
    ParcelPart, RemoteSegments, SharedObjects, StoredSegment,
};
pub use settings::{SettingError, StoreSettings};
pub use simulated::{Fault, Operation, SimulatedStore};
pub use store::{Object, ObjectStore, Page, Pieces, READ_BYTES_MAX, Upload};
