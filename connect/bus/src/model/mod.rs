//! What users send, and what the two topics of the buses keep. All of it is JSON.

mod entries;
mod requests;
mod rule;
mod status;

pub(crate) use entries::{BusEntry, Key, Mark, Queue, ReplayEntry, RuleEntry, SourceEntry, Version};
pub(crate) use requests::{LetterChoice, NewSource, SourceKind};
pub use requests::{NewBus, NewReplay};
pub use rule::{Login, Mode, Order, Rule, Target, View, Webhook};
pub(crate) use status::{Held, Progress, Route, StatusKey, Tally, Trouble, TroubleKind};

/// Any JSON that a program keeps with a bus, a rule, a target or a replay. Only [`Target::arn`] reads any of it.
pub type Notes = serde_json::Map<String, serde_json::Value>;

pub(crate) fn to_json(value: &impl serde::Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("all maps of the model have texts as keys")
}
