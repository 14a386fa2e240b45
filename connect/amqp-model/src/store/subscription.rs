//! A subscription: the consumers that share the messages of a destination, and what they have finished.

use super::records::Definition;
use super::{DestinationId, LinkId, Log, Progress, Span, View};
use crate::selector::Selector;

/// Views without consumers that a queue keeps, because Spring opens a consumer for each message.
const IDLE_VIEWS_MAX: usize = 4;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Role {
    /// Messages that a selector skips stay for other consumers.
    #[default]
    Queue,
    /// Reads a copy of a queue's progress.
    Browser,
    /// Of a topic.
    Subscriber,
}

#[derive(Default)]
pub(crate) struct Subscription {
    pub(crate) destination: DestinationId,
    pub(crate) definition: Definition,
    pub(crate) role: Role,
    pub(crate) is_stored: bool,
    pub(crate) partitions: Vec<Progress>,
    pub(crate) views: Vec<View>,
    pub(crate) counts: Counts,
    /// Why its last dead letter could not move.
    pub(crate) burial_failure: Option<String>,
    /// When a consumer was last attached.
    pub(crate) used_ms: i64,
    /// Its backlog when it was last read without a consumer.
    pub(crate) swept_backlog: i64,
}

/// Messages since the server became active.
#[derive(Clone, Copy, Default)]
pub(crate) struct Counts {
    pub(crate) delivered: u64,
    pub(crate) acknowledged: u64,
    pub(crate) expired: u64,
    pub(crate) dead: u64,
    /// Offsets that somebody else has deleted before they were done.
    pub(crate) lost: u64,
}

impl Subscription {
    pub(crate) fn consumers(&self) -> impl Iterator<Item = LinkId> {
        self.views.iter().flat_map(|view| view.consumers.iter().copied())
    }

    /// The view with this selector, which is made if there is none.
    pub(crate) fn view(&mut self, selector: Option<Selector>, now_ms: i64) -> &mut View {
        let text = |selector: &Option<Selector>| selector.as_ref().map(|it| it.text.clone());
        let wanted = text(&selector);
        let at = self.views.iter().position(|view| text(&view.selector) == wanted).unwrap_or_else(|| {
            if self.views.iter().filter(|view| view.consumers.is_empty()).count() >= IDLE_VIEWS_MAX {
                self.views.retain(|view| !view.consumers.is_empty());
            }
            self.views.push(View::new(selector));
            self.views.len() - 1
        });
        self.views[at].used_ms = now_ms;
        &mut self.views[at]
    }

    /// Whether messages that fail too often move to a queue of dead letters.
    pub(crate) fn buries(&self) -> bool {
        self.role != Role::Browser && !self.definition.destination.starts_with(crate::address::DEAD_LETTERS)
    }

    /// Offers a message again.
    pub(crate) fn give_back(&mut self, span: Span) {
        self.partitions[span.partition].give_back(span.offsets());
        self.views.iter_mut().for_each(|view| view.read_again(span));
    }

    /// The offsets that are not done. Besides messages, they can be markers of transactions.
    pub(crate) fn backlog(&self, logs: &[Log]) -> i64 {
        self.partitions.iter().zip(logs).map(|(progress, log)| (log.end - progress.done.count()).max(0)).sum()
    }

    /// The name of the consumer group that shows its position, without the server's prefix.
    pub(crate) fn group(&self, topic: &str) -> String {
        let part = |text: &str| format!(".{}", crate::address::escaped(text, b"_-"));
        match &self.definition.name {
            None => format!("queue.{topic}"),
            Some(it) => format!(
                "subscription{}{}",
                it.client_id.as_deref().map(part).unwrap_or_default(),
                part(&it.name)
            ),
        }
    }
}
