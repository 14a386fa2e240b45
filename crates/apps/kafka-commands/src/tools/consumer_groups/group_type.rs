//! Lists and chooses the groups of one type, for `kafka-share-groups` and `kafka-streams-groups`.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::{Admin, GroupListing, GroupsFilter};
use types::ErrorCode;

use super::delete::{Deletions, deleted};
use super::list::among;
use crate::exception::{Exception, Outcome, Stop};
use crate::print::Column::{Fitted, Fixed};
use crate::print::{aligned, row};
use crate::syntax::Options;
use crate::{connect, say};

/// A type of groups, and the errors of Kafka's command for it.
pub(super) struct GroupType {
    /// With a capital letter.
    pub(super) name: &'static str,
    pub(super) states: &'static [&'static str],
    /// How a failure of ListGroups is passed on.
    pub(super) not_listed: fn(Stop) -> Stop,
    /// Why a group that is not of this type is not deleted.
    pub(super) not_found: fn(&str) -> Exception,
}

/// The groups that `--delete` names.
pub(super) struct Doomed {
    /// Those that can be deleted.
    pub(super) empty: Vec<String>,
    refused: Deletions,
}

impl GroupType {
    /// `--list`.
    pub(super) async fn list(&self, admin: &Admin, options: &Options) -> Outcome {
        let groups =
            self.listed(admin, among(options.text("state")?, self.states, "state", "states")?).await?;
        if !options.has("state") {
            groups.iter().for_each(|it| say!("{}", it.group));
            return Ok(());
        }
        let rows: Vec<_> = groups.into_iter().map(|it| row![it.group, it.state]).collect();
        aligned(&[Fitted("GROUP", 15), Fixed("STATE", 0)], &rows, " ").iter().for_each(|line| say!("{line}"));
        Ok(())
    }

    /// The groups of `--group` or `--all-groups`, sorted.
    pub(super) async fn chosen(&self, admin: &Admin, options: &Options) -> Outcome<Vec<String>> {
        if options.has("all-groups") {
            return Ok(self.listed(admin, Vec::new()).await?.into_iter().map(|it| it.group).collect());
        }
        Ok(BTreeSet::from_iter(options.all("group")).into_iter().map(str::to_owned).collect())
    }

    /// DeleteGroups takes groups of any type, so the command has to look first.
    pub(super) async fn doomed(&self, admin: &Admin, options: &Options) -> Outcome<Doomed> {
        let states: BTreeMap<_, _> =
            self.listed(admin, Vec::new()).await?.into_iter().map(|it| (it.group, it.state)).collect();
        let (mut empty, mut refused) = (Vec::new(), Deletions::new());
        for group in self.chosen(admin, options).await? {
            let refusal = match states.get(&group).map(String::as_str) {
                Some("Empty") => {
                    empty.push(group);
                    continue;
                }
                Some(_) => Exception::of_code(
                    ErrorCode::NonEmptyGroup,
                    Some(format!("{} group '{group}' is not EMPTY.", self.name)),
                ),
                None => (self.not_found)(&group),
            };
            refused.insert(group, Err(refusal));
        }
        Ok(Doomed { empty, refused })
    }

    async fn listed(&self, admin: &Admin, states: Vec<String>) -> Outcome<Vec<GroupListing>> {
        connect::reach(admin, connect::LIST_GROUPS).await.map_err(self.not_listed)?;
        let filter = GroupsFilter { states, types: vec![self.name.to_owned()] };
        admin.list_groups_matching(&filter).await.map_err(Stop::from).map_err(self.not_listed)
    }
}

impl Doomed {
    /// Deletes the empty groups, and returns the results of all.
    pub(super) async fn delete(self, admin: &Admin) -> Outcome<Deletions> {
        Ok(deleted(admin, &self.empty).await?.into_iter().chain(self.refused).collect())
    }
}
