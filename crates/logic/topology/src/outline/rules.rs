//! What each change of a topology does to state and offsets.

use Impact::{Harmless, Loss, Review};

use super::{Facts, Kind};

/// How serious a change of a topology is. A later variant is greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Impact {
    /// State and offsets stay valid.
    Harmless,
    /// State and offsets stay, but somebody has to check or prepare something.
    Review,
    /// State, offsets or records are lost, or become unusable.
    Loss,
}

type Consequence = (Impact, &'static str);

const NO_EFFECT: Consequence = (Harmless, "State and offsets stay.");

pub(super) fn added(kind: Kind) -> Consequence {
    match kind {
        Kind::Application => (Loss, "It starts without offsets and without state."),
        Kind::Input => (Review, "Without a committed offset, it is read from where its offset reset says."),
        Kind::GlobalStore => (Harmless, "Each instance loads its whole topic before processing begins."),
        Kind::Repartition => {
            (Harmless, "The topic is created, and gets the records from the committed offsets on.")
        }
        Kind::Store => (Review, "It starts empty, and lacks the input before the committed offsets."),
        Kind::Output => {
            (Harmless, "The topic must exist, and gets the results from the committed offsets on.")
        }
        Kind::Subtopology => NO_EFFECT,
    }
}

pub(super) fn removed(kind: Kind) -> Consequence {
    match kind {
        Kind::Application => {
            (Loss, "Its offsets and internal topics stay in the cluster, and are no longer used.")
        }
        Kind::Input => (Review, "Its remaining records are not processed. Stores keep what came from it."),
        Kind::Repartition => (Loss, "Its unprocessed records are lost. Let the old version drain it first."),
        Kind::Store => (
            Loss,
            "Its state, and any records that wait in it, are no longer used. A changelog stays in the cluster.",
        ),
        Kind::GlobalStore | Kind::Output | Kind::Subtopology => NO_EFFECT,
    }
}

/// `new` has the facts of the part after the change.
pub(super) fn changed(kind: Kind, fact: &str, new: &Facts) -> Consequence {
    let is_logged = new.contains_key("changelog");
    match (kind, fact) {
        (Kind::Store, "subtopology") if is_logged => (
            Review,
            "Other tasks restore it from its changelog, which needs as many partitions as there are tasks.",
        ),
        (Kind::Store, "subtopology") => (Loss, "It has no changelog, so its new tasks start empty."),
        (_, "subtopology") => (Harmless, "Other tasks continue at its committed offsets."),
        (_, "changelog") if is_logged => {
            (Loss, "The store is restored from the new changelog, which lacks its state.")
        }
        (_, "changelog") => (Loss, "The state is lost when a task moves."),
        (_, "kind" | "windows") => {
            (Loss, "The existing state does not fit. Give the store a new name; it then starts empty.")
        }
        (Kind::Store, "from") => {
            (Review, "The state stays. It is only found if each key keeps its partition.")
        }
        (_, "from") => (Review, "The store is loaded again from the new topic."),
        (_, "key") => {
            (Review, "The existing bytes stay. The new type must write the same bytes for the same key.")
        }
        (_, "value") => (Review, "The existing bytes stay. The new type must be able to read them."),
        (_, "partitions") => (
            Loss,
            "With another number, keys move away from their state. Give the topic and the stores after it new names.",
        ),
        (_, "copartitioned") => (Review, "Offsets stay. The listed topics need equal numbers of partitions."),
        (_, "reset") => (Harmless, "Committed offsets stay, and take precedence."),
        (_, "operators") => (Harmless, "State and offsets stay. Earlier input is not processed again."),
        (_, "repartitions") => NO_EFFECT,
        _ if fact.starts_with("topic.") => {
            (Review, "An existing topic keeps its setting until you alter it.")
        }
        _ => (Review, "This version of the library does not know the property."),
    }
}

/// Whether the coordinator of a streams group knows a part.
pub(super) fn group_knows(kind: Kind, facts: &Facts) -> bool {
    match kind {
        Kind::Input | Kind::Repartition | Kind::Subtopology => true,
        Kind::Store => facts.contains_key("changelog"),
        Kind::Application | Kind::GlobalStore | Kind::Output => false,
    }
}

/// Whether the coordinator compares a fact of the parts that it knows.
pub(super) fn group_compares(fact: &str) -> bool {
    matches!(fact, "subtopology" | "changelog" | "partitions" | "copartitioned" | "repartitions")
        || fact.starts_with("topic.")
}
