//! The names of what belongs to a bus.

use crate::error::{Error, Outcome};

/// The bus that exists without being created.
pub const DEFAULT_BUS: &str = "default";
pub(crate) const RULES_TOPIC: &str = "_bus_rules";
pub(crate) const STATUS_TOPIC: &str = "_bus_status";
pub(crate) const ROUTER_PREFIX: &str = "bus-";
/// The names of a bus, a rule and a target have to fit into the name of a topic together.
pub(crate) const BUS_BYTES_MAX: usize = 100;
pub(crate) const NAME_BYTES_MAX: usize = 64;
pub(crate) const TOPIC_BYTES_MAX: usize = 249;

/// The connector that routes a bus.
pub fn router_name(bus: &str) -> String {
    format!("{ROUTER_PREFIX}{bus}")
}

/// Whether a connector with this name is the router of a bus.
pub fn is_router_name(connector: &str) -> bool {
    connector.starts_with(ROUTER_PREFIX)
}

/// The group with the positions of a router, and its transactional id.
pub(crate) fn group(bus: &str) -> String {
    format!("connect-{}", router_name(bus))
}

pub(crate) fn retries(bus: &str) -> String {
    format!("_bus.{bus}.retries")
}

pub(crate) fn held(bus: &str) -> String {
    format!("_bus.{bus}.held")
}

pub(crate) fn dead_letters(bus: &str) -> String {
    format!("_bus.{bus}.dead-letters")
}

/// The random end keeps apart names with dots, and a target from an earlier one of its name.
pub(crate) fn new_queue(bus: &str, rule: &str, target: &str) -> String {
    format!("_bus.{bus}.{rule}.{target}.{}", hex::encode(random::<4>()))
}

pub(crate) fn is_queue(bus: &str, topic: &str) -> bool {
    let end = topic.strip_prefix(&format!("_bus.{bus}.")).and_then(|rest| rest.rsplit_once('.'));
    end.is_some_and(|(_, id)| id.len() == 8 && id.bytes().all(|digit| digit.is_ascii_hexdigit()))
}

/// Whether Kafka or the buses keep their own state in a topic.
pub(crate) fn is_internal(topic: &str) -> bool {
    ["__", "_bus.", "_bus_"].iter().any(|prefix| topic.starts_with(prefix))
}

pub(crate) fn check(kind: &str, name: &str, bytes_max: usize) -> Outcome {
    let is_allowed = |sign: u8| sign.is_ascii_alphanumeric() || b"._-".contains(&sign);
    if matches!(name, "" | "." | "..") || name.len() > bytes_max || !name.bytes().all(is_allowed) {
        let rule = "letters, digits, dots, hyphens and underscores";
        return Err(Error::Invalid(format!("the name of a {kind} has 1 to {bytes_max} {rule}")));
    }
    Ok(())
}

pub(crate) fn new_id() -> String {
    hex::encode(random::<8>())
}

/// Fit for secrets.
pub(crate) fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).expect("the library ends the process if it has no randomness");
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_names_give_the_name_of_a_topic() {
        let (bus, name) = ("b".repeat(BUS_BYTES_MAX), "n".repeat(NAME_BYTES_MAX));
        let queue = new_queue(&bus, &name, &name);
        assert_eq!(check("topic", &queue, TOPIC_BYTES_MAX), Ok(()));
        assert!(is_queue(&bus, &queue) && is_internal(&queue));
        assert!(
            ![retries(&bus), held(&bus), dead_letters(&bus), bus.clone()].iter().any(|it| is_queue(&bus, it))
        );
    }
}
