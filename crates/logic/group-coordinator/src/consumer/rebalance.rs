//! A forced rebalance. No Kafka request does this; embedded tests do.

use super::draft::Draft;
use super::{ConsumerGroup, TargetEpoch};
use crate::GroupError;
use crate::classic::EventContext;
use crate::records::ConsumerRecord;

impl ConsumerGroup {
    /// Makes every member revoke all partitions before it receives its target. A new epoch alone would move nothing,
    /// and no application would notice it.
    ///
    /// # Errors
    /// `UnknownMemberId` if the group is empty; `TooLarge`.
    pub(crate) fn rebalance_members(&mut self, context: &mut EventContext<'_>) -> Result<(), GroupError> {
        if self.is_empty() {
            return Err(GroupError::UnknownMemberId);
        }
        let mut draft = Draft::default();
        self.raise_epoch(self.metadata_hash, &mut draft);
        // The input of the target assignment has not changed, so it is not computed again, which might be delayed.
        if self.assignment_epoch() == self.epoch {
            let target_epoch = TargetEpoch { epoch: self.epoch.wrapping_add(1), ..self.target_epoch };
            draft.push(ConsumerRecord::TargetEpoch(Some(target_epoch)));
        }
        self.commit(draft, context)?;
        self.members.values_mut().for_each(|entry| entry.gives_all_up = true);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::fixture::Fixture;
    use crate::{GroupReply, GroupRequest, RebalanceGroup};

    fn rebalances(fixture: &mut Fixture) -> bool {
        let mut step = fixture.ask(GroupRequest::Rebalance(RebalanceGroup("g".to_owned())));
        matches!(step.replies.pop(), Some((_, GroupReply::Rebalance(Ok(())))))
    }

    /// How many partitions the members have.
    fn owned(fixture: &Fixture) -> [usize; 2] {
        ["a", "b"].map(|name| fixture.request(name).owned.map_or(0, |owned| owned.len()))
    }

    #[test]
    fn everybody_gives_up_what_it_has_and_takes_it_anew() {
        let mut fixture = Fixture::with_topic("t", 4);
        assert!(!rebalances(&mut fixture), "nobody is there");
        fixture.join("a");
        fixture.join("b");
        fixture.pass(1_000);
        for name in ["b", "a", "a", "b"] {
            fixture.heartbeat(name);
        }
        assert_eq!((fixture.why().state, owned(&fixture)), ("Stable", [2, 2]));
        assert!(rebalances(&mut fixture));
        fixture.heartbeat("a");
        assert_eq!(owned(&fixture), [0, 2]);
        fixture.heartbeat("b");
        assert_eq!(owned(&fixture), [0, 0]);
        for name in ["a", "b", "a", "b"] {
            fixture.heartbeat(name);
        }
        assert_eq!((fixture.why().state, owned(&fixture)), ("Stable", [2, 2]), "once");
    }
}
