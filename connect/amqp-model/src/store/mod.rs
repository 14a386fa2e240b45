//! What the server knows about messages.
//!
//! A [`Destination`] has a [`Log`] for each partition. A [`Subscription`] has its [`Progress`] in each of them, and a [`View`] for each
//! selector of its consumers. Only views keep messages; all else is offsets.

mod correlations;
mod groups;
mod log;
mod progress;
mod ranges;
pub(crate) mod records;
mod subscription;
mod view;

pub(crate) use log::{Destination, Log, Slot};
pub(crate) use progress::Progress;
pub(crate) use subscription::{Role, Subscription};
pub use view::Extent;
pub(crate) use view::{Candidate, Reading, View};

macro_rules! ids {
    ($($(#[$doc:meta])* $name:ident)+) => {
        $($(#[$doc])* #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)] pub(crate) struct $name(pub(crate) u64);)+
    };
}

ids! {
    DestinationId
    /// That of a durable subscription is in the keys of its records.
    SubscriptionId
    LinkId
}

/// The offset of a message, and those behind it that have no message, such as the marker of its transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Span {
    pub(crate) partition: usize,
    pub(crate) start: i64,
    pub(crate) end: i64,
}

impl Span {
    pub(crate) fn offsets(self) -> std::ops::Range<i64> {
        self.start..self.end
    }
}
