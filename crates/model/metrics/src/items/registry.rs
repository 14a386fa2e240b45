//! A node of the schema registry. It has a page of its own, because it also runs without a broker.

use crate::Unit::{Count, Flag, Offset};

items! {
    SUBJECTS = gauge("milena_registry_subjects", &[], Count, "subjects with a version that is not deleted");
    SCHEMAS = gauge("milena_registry_schemas", &[], Count, "ids that resolve, in all contexts");
    OFFSET = gauge("milena_registry_offset", &[], Offset, "the next record that this node expects in the topic of the schemas");
    IS_LEADER = gauge("milena_registry_is_leader", &[], Flag, "whether this node writes the schemas");
    HAS_LEADER = gauge("milena_registry_has_leader", &[], Flag, "whether this node knows a leader; without one, writes wait or fail");
    TOPIC_FAULT = gauge("milena_registry_topic_fault", &[], Flag, "whether writes are rejected because the topic is corrupt");
    CONFLICTS = gauge("milena_registry_conflicts", &[], Count, "versions of another registry that are skipped until an operator discards them");
    ANOMALIES = counter("milena_registry_anomalies_total", &[], Count, "records that were skipped, or that contradict earlier ones; each start reads them again");
    REQUESTS = counter("milena_registry_requests_total", &["status"], Count, "completed requests, by the class of their HTTP status: 2xx, 4xx or 5xx");
}
