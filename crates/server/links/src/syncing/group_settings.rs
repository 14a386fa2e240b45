//! Copies the settings of the chosen groups. Without them, a share group would skip its waiting records here, or discard other ones.
//!
//! A group gets only the keys that it does not have in this cluster: it may be in use here.

use std::collections::BTreeSet;

use config::ConfigSource;
use metadata::{ConfigResource, ConfigResourceType};
use protocol::messages::describe_configs_request::{DescribeConfigsRequest, DescribeConfigsResource};
use protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};
use protocol::messages::list_config_resources_request::ListConfigResourcesRequest;
use types::ErrorCode;

use super::Round;
use crate::findings::{note, some_of};
use crate::refusal::Refusal;
use crate::source::SourceGroup;

const GROUP: i8 = ConfigResourceType::Group.id();
const GROUPS_PER_DESCRIPTION: usize = 200;
const PERMISSION: &str = "the link's user needs DESCRIBE_CONFIGS on the cluster and the groups";

impl Round<'_> {
    #[io::boxed]
    pub(super) async fn sync_group_settings(&mut self, listed: &[SourceGroup]) {
        if let Err(refusal) = self.copy_group_settings(listed).await {
            let denials = [ErrorCode::ClusterAuthorizationFailed, ErrorCode::GroupAuthorizationFailed];
            let remedy = if denials.contains(&refusal.code) { PERMISSION } else { "" };
            let text = format!("the settings of some groups may not be copied: the source answers {refusal}");
            self.found.findings.push(note("", text, remedy));
        }
    }

    /// Copies what it can, and returns the first error of the source.
    async fn copy_group_settings(&mut self, listed: &[SourceGroup]) -> Result<(), Refusal> {
        let (broker, chosen) = (self.source.any_broker().await?, &self.source.settings.groups);
        // Kafka 4.1, which is also the first with share groups.
        if chosen.is_empty() || broker.newest_served(ListConfigResourcesRequest::API_KEY) < Some(1) {
            return Ok(());
        }
        // A group has settings before its first member, and is not listed with the others until then.
        let request = ListConfigResourcesRequest { resource_types: vec![GROUP], ..Default::default() };
        let configured = broker.call(&request).await?;
        let mut outcome = Refusal::check(configured.error_code);
        let mut names =
            BTreeSet::from_iter(configured.config_resources.into_iter().map(|it| it.resource_name));
        let (image, mut left_out, mut only_here) = (self.links.image(), Vec::new(), Vec::new());
        let resource =
            |name: &str| ConfigResource { resource_type: ConfigResourceType::Group, name: name.to_owned() };
        let has_settings =
            |it: &&SourceGroup| it.is_share || !image.configs.of(&resource(&it.name)).is_empty();
        names.extend(listed.iter().filter(has_settings).map(|it| it.name.clone()));
        let names = Vec::from_iter(names.into_iter().filter(|name| chosen.has(name)));
        for names in names.chunks(GROUPS_PER_DESCRIPTION) {
            let resources = names.iter().map(|name| DescribeConfigsResource {
                resource_type: GROUP,
                resource_name: name.clone(),
                configuration_keys: None,
                ..Default::default()
            });
            let request = DescribeConfigsRequest { resources: resources.collect(), ..Default::default() };
            for result in broker.call(&request).await?.results {
                outcome = outcome.and(Refusal::check(result.error_code));
                let (group, mut configs) = (resource(&result.resource_name), result.configs);
                configs.retain(|it| it.config_source == ConfigSource::Group.id());
                let is_unset =
                    |key: &&String| result.error_code == 0 && configs.iter().all(|it| it.name != **key);
                let unset = image.configs.of(&group).keys().filter(is_unset);
                only_here.extend(unset.map(|key| format!("{key} of {}", group.name)));
                for it in configs {
                    let value = it.value.unwrap_or_default();
                    let set = match image.configs.of(&group).get(&it.name) {
                        Some(own) if own.trim().eq_ignore_ascii_case(&value) => Ok(()),
                        Some(own) => Err(format!("it is {own} here")),
                        None if self.is_dry() => Ok(()),
                        None => {
                            self.set_for_group(&group.name, &it.name, &value).await.map_err(|it| it.reason)
                        }
                    };
                    left_out.extend(
                        set.err().map(|why| format!("{}={value} of {} ({why})", it.name, group.name)),
                    );
                }
            }
        }
        if !left_out.is_empty() {
            let text = format!("settings of groups are not copied: {}", some_of(&left_out));
            self.found.findings.push(note("", text, "milena config set group GROUP KEY=VALUE"));
        }
        if !only_here.is_empty() {
            let text =
                format!("groups have settings here that they lack in the source: {}", some_of(&only_here));
            self.found.findings.push(note("", text, "milena config unset group GROUP KEY"));
        }
        outcome
    }

    /// One key at a time, so that a rejected value does not hold up the others.
    async fn set_for_group(&self, group: &str, key: &str, value: &str) -> Result<(), Refusal> {
        let config =
            AlterableConfig { name: key.to_owned(), value: Some(value.to_owned()), ..Default::default() };
        let resource = AlterConfigsResource {
            resource_type: GROUP,
            resource_name: group.to_owned(),
            configs: vec![config],
            ..Default::default()
        };
        let request = IncrementalAlterConfigsRequest { resources: vec![resource], ..Default::default() };
        let (image, node) = (self.links.image(), self.links.broker.metadata().node_id());
        let response = self.links.peers.call(&image, node, &request).await?;
        response.responses.iter().try_for_each(|it| Refusal::check(it.error_code))
    }
}
