//! The rule that ties a subject of the schema registry to the topic whose ACLs guard it.

/// `T-value` and `T-key` belong to the topic T. Any other name is taken as the name of a topic. `name` has no context.
pub fn topic_of_subject(name: &str) -> &str {
    name.strip_suffix("-value")
        .or(name.strip_suffix("-key"))
        .filter(|topic| !topic.is_empty())
        .unwrap_or(name)
}
