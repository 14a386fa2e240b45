//! Reports that the source may have groups that it does not list.

use super::{Purpose, Round};
use crate::findings::{note, problem};
use crate::refusal::Refusal;
use crate::source::{Doubt, OFFSETS_TOPIC, SourceGroup, SourceTopic};

impl Round<'_> {
    /// Returns false if a coordinator is unavailable. `offsets_topic` is from before the groups were listed.
    pub(super) async fn are_all_groups_listed(
        &mut self,
        listed: &[SourceGroup],
        offsets_topic: Option<&Result<SourceTopic, Refusal>>,
    ) -> bool {
        let Err(doubt) = self.check_coordinators(listed, offsets_topic).await else { return true };
        let finding = match &doubt {
            Doubt::Unavailable(reason) => problem(
                "",
                format!("the source may hide groups, whose offsets are then not copied: {reason}"),
                "start the source's brokers; milena link failover does without them",
            ),
            Doubt::Denied => {
                let text = "it cannot be checked whether the source lists all groups, and a promotion needs that check";
                let remedy = format!(
                    "the link's user needs DESCRIBE on the topic {OFFSETS_TOPIC}; milena link failover does without it"
                );
                match self.purpose {
                    Purpose::Last { .. } => problem("", text, remedy),
                    Purpose::Regular | Purpose::Check => note("", text, remedy),
                }
            }
        };
        self.found.findings.push(finding);
        matches!(doubt, Doubt::Denied)
    }

    /// Regular rounds send no request for this, so that they do not fill the source's log with denials.
    async fn check_coordinators(
        &self,
        listed: &[SourceGroup],
        offsets_topic: Option<&Result<SourceTopic, Refusal>>,
    ) -> Result<(), Doubt> {
        let is_regular = self.purpose == Purpose::Regular;
        match offsets_topic {
            _ if self.source.settings.groups.is_empty() => Ok(()),
            Some(Err(refusal)) => {
                Err(Doubt::Unavailable(format!("it answers {refusal} for {OFFSETS_TOPIC}")))
            }
            Some(Ok(topic)) if is_regular => topic.coordinators().map(drop),
            Some(Ok(topic)) => self.source.probe_coordinators(&topic.coordinators()?).await,
            None if !is_regular => self.source.check_has_no_groups().await,
            None if listed.is_empty() => Ok(()),
            None => Err(Doubt::Denied),
        }
    }
}
