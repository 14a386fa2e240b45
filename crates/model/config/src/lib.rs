//! Every configuration key as data, and the typed settings that the rooms above are given as arguments.
//!
//! *Boundary:* texts come in, typed settings go out; files and command lines are read by `milena`.

mod authorizer_keys;
mod balance_config;
mod broker_layers;
mod client_metrics_keys;
mod client_metrics_subscription;
mod cluster_id;
mod config_change;
mod console_config;
mod dead_letter_topic;
mod decided_elsewhere;
mod described_config;
mod dynamic_key;
mod dynamic_validation;
mod environment;
mod group_keys;
mod group_layers;
mod http_service_config;
mod image_files;
mod internal_topics;
mod java_values;
mod key_kips;
mod key_measure;
mod known_key;
mod listener_settings;
mod loggers;
mod login_config;
mod monitoring_config;
mod node_config;
mod node_docs;
mod node_error;
mod node_groups;
mod node_key;
mod node_keys;
mod node_listeners;
mod node_rules;
mod node_topic_defaults;
mod node_values;
mod offset_reset;
mod otlp_endpoint;
mod own_keys;
mod plug_in_keys;
mod properties;
mod replication_config;
mod replication_throttles;
mod roles;
mod schema_validation;
mod share_config;
mod storage_mode;
mod tiering_config;
mod topic_config;
mod topic_key;
mod topic_keys;
mod topic_layers;
mod transaction_config;

pub use balance_config::BalanceConfig;
pub use broker_layers::{BrokerLayers, SET_BY_CONTROLLER};
pub use client_metrics_keys::{ClientMetricsError, ClientMetricsKey};
pub use client_metrics_subscription::ClientMetricsSubscription;
pub use cluster_id::check_cluster_id;
pub use config_change::{ConfigChange, ConfigOperation};
pub use console_config::{ConsoleConfig, ConsoleListener, ConsoleUrl};
pub use dead_letter_topic::{default_dead_letter_topic, is_default_dead_letter_topic};
pub use decided_elsewhere::DecidedElsewhere;
pub use described_config::DescribedConfig;
pub use dynamic_key::{DynamicEffect, DynamicKey, dynamic_keys};
pub use dynamic_validation::DynamicConfigError;
pub use environment::{
    BITNAMI_CLIENT_AUTH, CLUSTER_ID_VARIABLE, CLUSTER_ID_VARIABLES, key_of_variable, settings_of_variables,
};
pub use group_keys::GroupKey;
pub use group_layers::{GroupConfig, GroupConfigError, GroupLayers, GroupOverrides};
pub use http_service_config::HttpServiceConfig;
pub use image_files::{SettingOfFile, settings_of_files};
pub use internal_topics::{INTERNAL_TOPICS, InternalRule};
pub use key_measure::Measure;
pub use known_key::{KeyFamily, KeyScope, KnownKey};
pub use loggers::{LogLevel, Loggers, ROOT_LOGGER};
pub use login_config::{GROUPS_CERTIFICATE_FIELD, GROUPS_CLAIM, TokenTimes};
pub use monitoring_config::{HttpListener, MetricNames, MonitoringConfig};
pub use node_config::{
    ClientQuotaConfig, ConnectionConfig, GroupCoordinatorConfig, LifecycleConfig, LogCleanerConfig,
    LogConfig, MetadataLogConfig, NodeConfig, ProducerConfig, RequestConfig, TakenId, TopicCreationConfig,
};
pub use node_error::{ConfigError, ConfigWarning};
pub use node_groups::ConsumerGroupsConfig;
pub use node_key::{CORDONED_LOG_DIRS, KeyType, NodeKey, Support, Valid};
pub use node_keys::{AIVEN_PLUG_IN, LOCAL_TIERED_STORAGE};
pub use node_listeners::{Endpoint, HostPort, Listener, Voter};
pub use offset_reset::OffsetReset;
pub use otlp_endpoint::OtlpEndpoint;
pub use properties::Properties;
pub use replication_config::{ElectionConfig, PeerConfig, QuorumClientConfig, ReplicationConfig};
pub use replication_throttles::{ReplicationRates, ThrottledReplicas};
pub use roles::Roles;
pub use schema_validation::{SchemaValidation, SubjectStrategy};
pub use share_config::ShareConfig;
pub use storage_mode::StorageMode;
pub use tiering_config::{LedgerTopicConfig, Prices, TieringConfig};
pub use topic_config::{CleanupPolicy, CompressionSetting, Extent, Origin, TopicConfig};
pub use topic_key::{BrokerSynonym, TopicKey, TopicOverrides, Unit};
pub use topic_layers::{ConfigEntry, ConfigSource, ConfigSynonym, TopicConfigError, TopicLayers};
pub use transaction_config::TransactionConfig;
pub use types::{ReplicaDurability, SecurityProtocol, TimestampType};

#[cfg(test)]
mod known_key_test;
#[cfg(test)]
mod node_config_test;
#[cfg(test)]
mod node_key_test;
#[cfg(test)]
mod node_values_test;
#[cfg(test)]
mod roles_test;
#[cfg(test)]
mod topic_key_test;
#[cfg(test)]
mod topic_layers_test;
