//! The broker settings that grant access without an ACL.

use client::admin::{Admin, ConfigResource, FencedBrokers, ResourceType};
use operations::refusals;
use security::Principal;
use security::acl::{IfNoAcl, parse_super_users};

/// A setting is `None` if the brokers do not disclose it. Apache Kafka treats both as secrets, and reading them needs DescribeConfigs.
#[derive(Clone, Debug, Default)]
pub(crate) struct AuthorizerSettings {
    /// `super.users`.
    pub(crate) super_users: Option<Vec<Principal>>,
    /// `allow.everyone.if.no.acl.found`.
    pub(crate) if_no_acl: Option<IfNoAcl>,
}

impl AuthorizerSettings {
    /// Reads the settings of the broker with the lowest id.
    #[io::boxed]
    pub(crate) async fn read(admin: &Admin) -> Self {
        let entries = async {
            let id = admin.describe_cluster(FencedBrokers::Excluded).await.ok()?.nodes.first()?.id;
            refusals::settings(admin, ConfigResource::new(ResourceType::Broker, id.to_string())).await
        };
        let Some(entries) = entries.await else { return Self::default() };
        // Brokers list these keys only if they are set.
        let value =
            |key: &str| entries.iter().find(|it| it.name == key).map_or(Some(""), |it| it.value.as_deref());
        Self {
            super_users: value("super.users").and_then(|text| parse_super_users(text).ok()),
            if_no_acl: value("allow.everyone.if.no.acl.found").map(|text| {
                if text.trim().eq_ignore_ascii_case("true") { IfNoAcl::Allow } else { IfNoAcl::Deny }
            }),
        }
    }
}
