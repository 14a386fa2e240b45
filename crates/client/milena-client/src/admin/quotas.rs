//! DescribeClientQuotas and AlterClientQuotas (KIP-546).

use std::collections::BTreeMap;

use protocol::Request;
use protocol::messages::alter_client_quotas_request::{self as alter, AlterClientQuotasRequest, OpData};
use protocol::messages::describe_client_quotas_request::{ComponentData, DescribeClientQuotasRequest};

use super::ask::Target;
use super::{Admin, Effect, Outcomes, outcome, whole};
use crate::error::ClientError;

/// The entity that a quota applies to: entity types (`user`, `client-id`, `ip`), each with a name. `None`
/// means the default of the type.
///
/// Example: [`Admin::alter_quotas`].
pub type QuotaEntity = BTreeMap<String, Option<String>>;

/// Selects entities by their name for one entity type.
///
/// Example: [`Admin::describe_quotas`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuotaMatch {
    /// The entity with this name.
    Exact(String),
    /// The default entity of the type.
    Default,
    /// All entities of the type that have quotas, including the default.
    Any,
}

/// Whether entities with additional entity types match, such as `user` and `client-id` if only `user` is
/// requested.
///
/// Example: [`Admin::describe_quotas`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuotaFilter {
    /// They match.
    Loose,
    /// They do not match.
    Strict,
}

impl Admin {
    /// Returns the matching entities and their quotas. `matches` has a condition for each entity type.
    ///
    /// ```
    /// use std::collections::BTreeMap;
    /// use milena_client::admin::{Admin, QuotaFilter, QuotaMatch};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let every_user = BTreeMap::from([("user".to_owned(), QuotaMatch::Any)]);
    ///     for (entity, quotas) in admin.describe_quotas(&every_user, QuotaFilter::Loose).await? {
    ///         println!("{entity:?}: {quotas:?}");
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers; INVALID_REQUEST for an unknown entity type.
    #[io::boxed]
    pub async fn describe_quotas(
        &self,
        matches: &BTreeMap<String, QuotaMatch>,
        filter: QuotaFilter,
    ) -> Result<Vec<(QuotaEntity, BTreeMap<String, f64>)>, ClientError> {
        let components = matches.iter().map(|(kind, wanted)| {
            let (match_type, name) = match wanted {
                QuotaMatch::Exact(name) => (0, Some(name.clone())),
                QuotaMatch::Default => (1, None),
                QuotaMatch::Any => (2, None),
            };
            ComponentData { entity_type: kind.clone(), match_type, r#match: name, ..ComponentData::default() }
        });
        let request = DescribeClientQuotasRequest {
            components: components.collect(),
            strict: filter == QuotaFilter::Strict,
            ..DescribeClientQuotasRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(DescribeClientQuotasRequest::API, answer.error_code)?;
        let quotas = answer.entries.unwrap_or_default().into_iter().map(|entry| {
            let entity = entry.entity.into_iter().map(|part| (part.entity_type, part.entity_name));
            let values = entry.values.into_iter().map(|value| (value.key, value.value));
            (entity.collect(), values.collect())
        });
        Ok(quotas.collect())
    }

    /// Sets quotas such as `producer_byte_rate`; the value `None` removes a quota.
    ///
    /// ```
    /// use std::collections::BTreeMap;
    /// use milena_client::admin::{Admin, Effect, QuotaEntity};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let alice = QuotaEntity::from([("user".to_owned(), Some("alice".to_owned()))]);
    ///     let quotas = BTreeMap::from([("producer_byte_rate".to_owned(), Some(1_000_000.0))]);
    ///     let changes = BTreeMap::from([(alice, quotas)]);
    ///     for (entity, altered) in admin.alter_quotas(&changes, Effect::Apply).await? {
    ///         println!("{entity:?}: {altered:?}");
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For an entity: INVALID_REQUEST for an unknown entity type or quota, or an
    /// invalid value.
    #[io::boxed]
    pub async fn alter_quotas(
        &self,
        changes: &BTreeMap<QuotaEntity, BTreeMap<String, Option<f64>>>,
        effect: Effect,
    ) -> Result<Outcomes<QuotaEntity, ()>, ClientError> {
        let entries = changes.iter().map(|(entity, values)| alter::EntryData {
            entity: entity
                .iter()
                .map(|(kind, name)| alter::EntityData {
                    entity_type: kind.clone(),
                    entity_name: name.clone(),
                    ..alter::EntityData::default()
                })
                .collect(),
            ops: values
                .iter()
                .map(|(key, value)| OpData {
                    key: key.clone(),
                    value: value.unwrap_or(0.0),
                    remove: value.is_none(),
                    ..OpData::default()
                })
                .collect(),
            ..alter::EntryData::default()
        });
        let request = AlterClientQuotasRequest {
            entries: entries.collect(),
            validate_only: effect.is_validate_only(),
            ..AlterClientQuotasRequest::default()
        };
        let answer = self
            .ask(Target::Any, &request, |answer| answer.entries.first().map_or(0, |it| it.error_code))
            .await?;
        let outcomes = answer.entries.into_iter().map(|entry| {
            let entity: QuotaEntity =
                entry.entity.into_iter().map(|part| (part.entity_type, part.entity_name)).collect();
            let parts = entity
                .iter()
                .map(|(kind, name)| format!("{kind} {}", name.as_deref().unwrap_or("<default>")));
            let subject = parts.collect::<Vec<_>>().join(", ");
            (entity, outcome(&subject, entry.error_code, entry.error_message, "ALTER_CONFIGS"))
        });
        Ok(outcomes.collect())
    }
}
