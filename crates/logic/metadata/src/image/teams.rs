//! Teams in the metadata log: each of their settings is a ConfigRecord.
//!
//! The records have the resource type that Apache Kafka calls UNKNOWN. Kafka replays and ignores them, so it can take over a cluster
//! that has teams.

use protocol::records::config_record::ConfigRecord;
use teams::Teams;

use crate::MetadataRecord;

const RESOURCE_TYPE: i8 = 0;
/// The beginning of the resource's name, before that of the team.
const RESOURCE: &str = "milena.team/";

/// The team that a record is about; `None` for the settings of other resources.
pub fn team_of_record(record: &ConfigRecord) -> Option<&str> {
    record.resource_name.strip_prefix(RESOURCE).filter(|_| record.resource_type == RESOURCE_TYPE)
}

/// The records that turn `before` into `after`.
pub fn team_records<'a>(before: &'a Teams, after: &'a Teams) -> impl Iterator<Item = MetadataRecord> + 'a {
    after.changed_since(before).flat_map(move |name| {
        let settings = |teams: &'a Teams| teams.get(name).into_iter().flat_map(|team| team.settings());
        let value = move |teams: &'a Teams, key: &str| teams.get(name)?.settings().get(key);
        let removed = settings(before).filter(move |(key, _)| value(after, key).is_none());
        let set = settings(after).filter(move |(key, new)| value(before, key) != Some(new));
        let removed = removed.map(move |(key, _)| record(name, key, None));
        removed.chain(set.map(move |(key, new)| record(name, key, Some(new))))
    })
}

pub(super) fn records(teams: &Teams) -> impl Iterator<Item = MetadataRecord> {
    teams
        .iter()
        .flat_map(|team| team.settings().iter().map(|(key, value)| record(team.name(), key, Some(value))))
}

fn record(team: &str, key: &str, value: Option<&String>) -> MetadataRecord {
    ConfigRecord {
        resource_type: RESOURCE_TYPE,
        resource_name: format!("{RESOURCE}{team}"),
        name: key.to_owned(),
        value: value.cloned(),
        ..Default::default()
    }
    .into()
}
