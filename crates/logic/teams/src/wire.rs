//! Teams and their changes in requests and responses, as a `TeamList`.
//!
//! A client reads teams from a tagged field of DescribeCluster (KIP-482). Apache Kafka skips the field, so the client learns without an
//! error that a cluster does not support teams.

use protocol::private_messages::team_list::{ListedTeam, TeamList, TeamSetting};
use protocol::{Reader, TaggedFields, Writer};

use crate::{Action, Change, Team, Teams};

/// The number of the field. Those of Kafka begin at 0.
const TAG: u32 = 22_005;

/// The field of a request that asks for teams.
pub fn question() -> TaggedFields {
    TaggedFields::of(TAG, &[])
}

/// Whether a request asks for teams.
pub fn is_asked(fields: &TaggedFields) -> bool {
    fields.iter().any(|(tag, _)| tag == TAG)
}

/// The field of the response. `is_complete`: the client may see all teams.
pub fn field(teams: &Teams, is_complete: bool) -> TaggedFields {
    let changes = Vec::from_iter(teams.iter().map(Team::as_change));
    TaggedFields::of(TAG, &encoded(&changes, is_complete))
}

/// The teams in a response, and whether these are all; `None` if the broker does not support teams.
pub fn teams(fields: &TaggedFields) -> Option<(Teams, bool)> {
    let (_, value) = fields.iter().find(|(tag, _)| *tag == TAG)?;
    let list = TeamList::decode(&mut Reader::new(value), 0).ok()?;
    let mut teams = Teams::default();
    for team in &list.teams {
        team.settings.iter().for_each(|it| teams.set(&team.name, &it.name, it.value.as_deref()));
    }
    Some((teams, list.is_complete))
}

/// The bytes of changes. They are empty, which [`decode`] rejects, if a string is too long for the protocol.
pub fn encode(changes: &[Change]) -> Vec<u8> {
    encoded(changes, false)
}

/// The inverse of [`encode`]; `None` for other bytes.
pub fn decode(bytes: &[u8]) -> Option<Vec<Change>> {
    let list = TeamList::decode(&mut Reader::new(bytes.to_vec().into()), 0).ok()?;
    let change = |team: ListedTeam| {
        let actions = [Action::Replace, Action::Create, Action::Update, Action::Delete];
        let action = actions.into_iter().find(|action| *action as i8 == team.action)?;
        let settings = team.settings.into_iter().map(|it| (it.name, it.value)).collect();
        Some(Change { team: team.name, action, settings })
    };
    list.teams.into_iter().map(change).collect()
}

fn encoded(changes: &[Change], is_complete: bool) -> Vec<u8> {
    let setting = |(name, value): &(String, Option<String>)| TeamSetting {
        name: name.clone(),
        value: value.clone(),
        ..Default::default()
    };
    let team = |change: &Change| ListedTeam {
        name: change.team.clone(),
        action: change.action as i8,
        settings: change.settings.iter().map(setting).collect(),
        ..Default::default()
    };
    let list = TeamList { is_complete, teams: changes.iter().map(team).collect(), ..Default::default() };
    let mut writer = Writer::new();
    list.encode(&mut writer, 0).map(|()| writer.as_slice().to_vec()).unwrap_or_default()
}

impl Team {
    /// The change that makes this team.
    pub fn as_change(&self) -> Change {
        let settings = self.settings.iter().map(|(key, value)| (key.clone(), Some(value.clone()))).collect();
        Change { settings, ..Change::new(&self.name, Action::Replace) }
    }
}
