//! The cluster's metadata: the records of its log, and the image that results from replaying them.
//!
//! Entry points: [`decode_record`] and [`encode_record`] for bytes, [`ImageLoader`] which turns batches of records into
//! images, [`MetadataImage`] the published view, [`MetadataImage::snapshot_records`] to write a snapshot.
//!
//! *Invariant:* an image never changes once it is shared; two images of the same log prefix are equal; replaying the
//! records of an image's snapshot gives an equal image.
//! *Boundary:* no IO, no clock, no randomness; `controller` decides which records are written.

mod chunked_map;
mod directory_id;
mod error;
mod image;
mod image_loader;
mod metadata_version;
mod record;
mod record_framing;
pub mod refusals;
mod release_levels;
mod supported_features;
mod user_groups;

pub use directory_id::DirectoryId;
pub use error::{RecordError, ReplayError};
pub use image::{
    AclsImage, BrokerRegistration, ClientQuotaEntity, ClientQuotasImage, ClusterImage, ConfigResource,
    ConfigResourceType, ConfigsImage, ControllerRegistration, DelegationTokensImage, Endpoint, FeaturesImage,
    LeaderRecoveryState, LinksImage, MetadataImage, PartitionImage, ProducerIdsImage, Provenance,
    QuotaEntityMatch, ScramImage, SecurityProtocol, TopicChange, TopicImage, TopicsImage, VersionRange,
    acl_of_record, acl_record, team_of_record, team_records,
};
pub use image_loader::ImageLoader;
pub use metadata_version::MetadataVersion;
pub use protocol::FieldValue;
pub use record::MetadataRecord;
pub use record_framing::{decode_fields, decode_record, encode_record};
pub use release_levels::{
    ELIGIBLE_LEADER_REPLICAS, FEATURE_DEPENDENCIES, feature_dependencies, release_levels,
};
pub use supported_features::{
    DISKLESS_FEATURE, LINKING_FEATURE, NO_REMOTE_STORAGE, OWN_FEATURES, SCHEMA_VALIDATION, STORAGE_FEATURES,
    TEAMS, TIERING_FEATURE, brokers_without_schema_validation, supported_features,
};
pub use user_groups::{GROUP_ACLS, group_features};
