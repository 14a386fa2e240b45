//! Checks how many replicas new topics get if nobody says it.

use client::ClientError;
use client::admin::{Admin, ConfigEntry, ConfigResource, ConfigSource, NodeDescription, ResourceType};
use terminal::output::words;

use super::finding::{Finding, State};
use crate::replicas::MIN_IN_SYNC;

const FACTOR: &str = "default.replication.factor";

/// Only Milena has this setting.
const OF_MILENA: &str = "milena.replicate.on.growth";

/// Checks the settings of the node that creates topics: the one that leads the controllers.
pub(super) async fn check(admin: &Admin, controller: &NodeDescription) -> Result<Vec<Finding>, ClientError> {
    let resource = ConfigResource::new(ResourceType::Broker, controller.id.to_string());
    let described = admin.describe_configs(&[resource]).await?;
    let entries = described.into_values().next().transpose()?.unwrap_or_default();
    Ok(too_few(&entries).into_iter().collect())
}

fn too_few(entries: &[ConfigEntry]) -> Option<Finding> {
    let number = |name: &str| {
        let entry = entries.iter().find(|entry| entry.name == name)?;
        Some((entry.value.as_ref()?.parse::<i32>().ok()?, entry.source))
    };
    let ((factor, source), (minimum, _)) = (number(FACTOR)?, number(MIN_IN_SYNC)?);
    // Milena's default is up to three replicas.
    let is_adaptive = source == ConfigSource::Default && entries.iter().any(|entry| entry.name == OF_MILENA);
    let factor = if is_adaptive { 3 } else { factor };
    if factor >= minimum {
        return None;
    }
    let setting = format!("{FACTOR}={}", minimum + 1);
    let replicas = words::counted(factor, "replica");
    let text = format!("new topics get {replicas} by default, and {MIN_IN_SYNC} is {minimum}");
    let help = format!("write {setting} into the settings files of the controllers, and restart them");
    Some(Finding::new("new-topics", State::Warning, text).help(help))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(name: &str, value: &str, source: ConfigSource) -> ConfigEntry {
        ConfigEntry {
            name: name.to_owned(),
            value: Some(value.to_owned()),
            source,
            is_read_only: false,
            is_sensitive: false,
            synonyms: Vec::new(),
            documentation: None,
        }
    }

    /// What helps with these settings, where the replication factor has this source.
    fn help(factor: &str, minimum: &str, source: ConfigSource, is_milena: bool) -> Option<String> {
        let mut entries =
            vec![entry(FACTOR, factor, source), entry(MIN_IN_SYNC, minimum, ConfigSource::StaticBroker)];
        if is_milena {
            entries.push(entry(OF_MILENA, "false", ConfigSource::Default));
        }
        too_few(&entries).and_then(|finding| finding.help)
    }

    #[test]
    fn new_topics_need_as_many_replicas_as_have_to_be_in_sync() {
        let helps = |setting: &str| {
            Some(format!("write {setting} into the settings files of the controllers, and restart them"))
        };
        assert_eq!(help("1", "2", ConfigSource::Default, true), None);
        assert_eq!(help("1", "2", ConfigSource::Default, false), helps("default.replication.factor=3"));
        assert_eq!(help("1", "2", ConfigSource::StaticBroker, true), helps("default.replication.factor=3"));
        assert_eq!(help("3", "2", ConfigSource::DynamicDefaultBroker, true), None);
        assert_eq!(help("1", "1", ConfigSource::Default, true), None);
    }
}
