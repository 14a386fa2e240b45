//! The end of a group: DeleteGroups, or it is empty and has no offsets.

use coordinator::CoordinatorRecord;

use super::{ClassicGroup, ClassicState, EventContext};
use crate::records::group_metadata_tombstone;

impl ClassicGroup {
    /// Whether it has no members.
    pub(crate) fn is_empty(&self) -> bool {
        self.state == ClassicState::Empty
    }

    /// The tombstone of the group.
    pub(crate) fn tombstone(&self) -> CoordinatorRecord {
        group_metadata_tombstone(&self.id)
    }

    /// Writes the group's tombstone, even if the group is not in the log, as Kafka does. Cancels its alarms.
    pub(crate) fn end(&mut self, context: &mut EventContext<'_>) {
        context.step.records.push(self.tombstone());
        self.cancel_alarms(context);
    }

    /// Cancels all alarms.
    pub(crate) fn cancel_alarms(&mut self, context: &mut EventContext<'_>) {
        let sessions = self.members.values_mut().map(|member| &mut member.session);
        for alarm in sessions.chain(self.pending_joins.values_mut()) {
            context.timers.cancel(alarm);
        }
        context.timers.cancel(&mut self.join_alarm);
        context.timers.cancel(&mut self.sync_alarm);
    }
}
