//! The refusal of a member whose topology is not that of its streams group. KIP-1071 has only INVALID_REQUEST for it, so the coordinator
//! writes a message and the member reads it. Both do so here, because nodes and members of different releases must agree on the words.

const OF_MILENA: &str = "another topology";
const OF_APACHE_KAFKA: &str = "Topology updates";

/// The coordinator's message.
pub fn message() -> String {
    format!(
        "the group has {OF_MILENA}, which cannot be changed: delete the group, or use another application.id"
    )
}

/// Whether the message of a heartbeat's INVALID_REQUEST is this refusal.
pub fn is_meant_by(message: &str) -> bool {
    message.contains(OF_MILENA) || message.contains(OF_APACHE_KAFKA)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_refusals_of_all_coordinators_are_recognised() {
        let released = "the group has another topology, which cannot be changed: delete the group, or use another application.id";
        let kafka_4_4 = "Topology updates are not supported yet.";
        assert_eq!([&message(), released, kafka_4_4].map(is_meant_by), [true; 3]);
        assert!(!is_meant_by("the topology is too large"));
    }
}
