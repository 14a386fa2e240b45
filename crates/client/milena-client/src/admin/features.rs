//! Features (KIP-584): the levels that brokers support, and those that the cluster has finalized.

use std::collections::BTreeMap;

use protocol::Request;
use protocol::messages::api_versions_request::ApiVersionsRequest;
use protocol::messages::update_features_request::{FeatureUpdateKey, UpdateFeaturesRequest};
use types::NodeId;

use super::ask::Target;
use super::{Admin, Effect, Outcomes, outcome};
use crate::error::{ClientError, error_code};

/// What a node supports.
///
/// Example: [`Admin::describe_versions`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeVersions {
    /// The lowest and the highest version of each API, by its key.
    pub apis: BTreeMap<i16, (i16, i16)>,
    /// The features, by name.
    pub features: BTreeMap<String, FeatureDescription>,
    /// The offset in the metadata log at which the finalized levels hold; `None` if the node knows none yet.
    pub features_epoch: Option<i64>,
}

/// The levels of a feature.
///
/// Example: [`Admin::describe_features`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FeatureDescription {
    /// The lowest and the highest level that the broker supports; `None` if it does not know the feature.
    pub supported: Option<(i16, i16)>,
    /// The finalized level of the cluster; `None` if the feature is disabled.
    pub finalized: Option<i16>,
}

/// A new finalized level for a feature.
///
/// Example: [`Admin::update_features`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FeatureUpdate {
    /// The new level; 0 disables the feature.
    pub level: i16,
    /// Whether a downgrade is allowed.
    pub direction: FeatureDirection,
}

/// Whether an update may lower the level of a feature.
///
/// Example: [`Admin::update_features`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FeatureDirection {
    /// Upgrades only.
    Upgrade,
    /// A downgrade is allowed if it loses no metadata.
    SafeDowngrade,
    /// A downgrade is allowed even if it loses metadata.
    UnsafeDowngrade,
}

impl Admin {
    /// Returns the features as one broker reports them in ApiVersions.
    ///
    /// ```
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     for (name, feature) in admin.describe_features().await? {
    ///         println!("{name}: the level is {:?}, supported are {:?}", feature.finalized, feature.supported);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers.
    #[io::boxed]
    pub async fn describe_features(&self) -> Result<BTreeMap<String, FeatureDescription>, ClientError> {
        Ok(self.describe_versions(None).await?.features)
    }

    /// Returns the API versions and the features of a node; `None`: of any.
    ///
    /// ```
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let versions = admin.describe_versions(None).await?;
    ///     println!("Fetch: {:?}", versions.apis.get(&1));
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If the node does not answer.
    #[io::boxed]
    pub async fn describe_versions(&self, node: Option<NodeId>) -> Result<NodeVersions, ClientError> {
        let request = ApiVersionsRequest {
            client_software_name: "milena".to_owned(),
            client_software_version: env!("CARGO_PKG_VERSION").to_owned(),
            ..ApiVersionsRequest::default()
        };
        let answer =
            self.ask(node.map_or(Target::Any, Target::Node), &request, |answer| answer.error_code).await?;
        let mut features: BTreeMap<String, FeatureDescription> = BTreeMap::new();
        for feature in answer.supported_features {
            features.entry(feature.name).or_default().supported =
                Some((feature.min_version, feature.max_version));
        }
        for feature in answer.finalized_features {
            features.entry(feature.name).or_default().finalized = Some(feature.max_version_level);
        }
        let apis = answer.api_keys.iter().map(|api| (api.api_key, (api.min_version, api.max_version)));
        let features_epoch = Some(answer.finalized_features_epoch).filter(|epoch| *epoch >= 0);
        Ok(NodeVersions { apis: apis.collect(), features, features_epoch })
    }

    /// Changes the finalized levels of features. Either all updates are made or none.
    ///
    /// ```
    /// use std::collections::BTreeMap;
    /// use milena_client::admin::{Admin, Effect, FeatureDirection, FeatureUpdate};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let update = FeatureUpdate { level: 1, direction: FeatureDirection::Upgrade };
    ///     let updates = BTreeMap::from([("group.version".to_owned(), update)]);
    ///     for (feature, updated) in admin.update_features(&updates, Effect::ValidateOnly).await? {
    ///         println!("{feature}: {updated:?}");
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a feature: FEATURE_UPDATE_FAILED, INVALID_UPDATE_VERSION, and others.
    /// Brokers with version 2 of the API do not report which feature failed; then the whole call fails with
    /// this code.
    #[io::boxed]
    pub async fn update_features(
        &self,
        updates: &BTreeMap<String, FeatureUpdate>,
        effect: Effect,
    ) -> Result<Outcomes<String, ()>, ClientError> {
        let keys = updates.iter().map(|(feature, update)| FeatureUpdateKey {
            feature: feature.clone(),
            max_version_level: update.level,
            allow_downgrade: false,
            upgrade_type: match update.direction {
                FeatureDirection::Upgrade => 1,
                FeatureDirection::SafeDowngrade => 2,
                FeatureDirection::UnsafeDowngrade => 3,
            },
            ..FeatureUpdateKey::default()
        });
        let request = UpdateFeaturesRequest {
            timeout_ms: self.timeout_ms(),
            feature_updates: keys.collect(),
            validate_only: effect.is_validate_only(),
            ..UpdateFeaturesRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        if answer.error_code != 0 {
            let code = error_code(answer.error_code);
            let subject = UpdateFeaturesRequest::API.to_owned();
            return Err(ClientError::topic(subject, code, answer.error_message));
        }
        let mut outcomes: Outcomes<String, ()> = updates.keys().map(|name| (name.clone(), Ok(()))).collect();
        for result in answer.results {
            let outcome = outcome(&result.feature, result.error_code, result.error_message, "ALTER");
            outcomes.insert(result.feature, outcome);
        }
        Ok(outcomes)
    }
}
