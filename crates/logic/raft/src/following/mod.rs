//! What a replica needs to follow a leader, with or without a vote (KIP-595).
//!
//! | file | what |
//! |---|---|
//! | `quorum_requests` | the requests between replicas |
//! | `leader_search` | the next controller for a request, and its time |
//! | `answer` | parses responses of every kind |
//! | `requests` | Fetch and FetchSnapshot as they are sent |
//! | `snapshot_download` | a snapshot that arrives in parts (KIP-630) |

mod answer;
mod leader_search;
mod quorum_requests;
mod requests;
mod snapshot_download;

pub(crate) use answer::{Answer, Content};
pub(crate) use leader_search::LeaderSearch;
pub(crate) use requests::{FetchIdentity, METADATA_TOPIC};
pub(crate) use snapshot_download::{Progress, SnapshotDownload};

pub use leader_search::FollowerTimeouts;
pub use quorum_requests::{ObserverFailure, QuorumRequest, QuorumResponse};
pub use requests::FetchLimits;
