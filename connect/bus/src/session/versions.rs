//! What is stored for a change of a rule: its versions, within the limits of a bus.

use connect_model::topics::Encoded;

use crate::error::{Error, Outcome};
use crate::model::{Key, Mark, RuleEntry, Version};
use crate::plan::Plan;
use crate::store::{BusState, StoredRule};

const RULES_MAX: usize = 20_000;
const COSTLY_RULES_MAX: usize = 100;
const WEBHOOKS_MAX: usize = 2000;
const VERSIONS_MAX: usize = 64;

/// Keeps the earlier versions that are in force for an event which is not routed yet.
pub(super) fn add_version(entry: &mut RuleEntry, new: Version, routed: &Mark) -> Outcome {
    let versions = &mut entry.versions;
    versions
        .pop_if(|last| last.since.topic_id == new.since.topic_id && last.since.offsets == new.since.offsets);
    // Webhooks are called with their newest settings.
    versions.iter_mut().flat_map(|it| it.rule.webhooks_mut()).for_each(|(_, webhook)| webhook.login = None);
    versions.push(new);
    versions.drain(..versions.iter().rposition(|it| it.since.is_reached_by(routed)).unwrap_or(0));
    match versions.len() > VERSIONS_MAX {
        true => Err(Error::Conflict(format!(
            "the router has not reached the last {VERSIONS_MAX} changes of the rule"
        ))),
        false => Ok(()),
    }
}

pub(super) fn check_limits(bus: &BusState, name: &str, entry: &RuleEntry, plan: &Plan) -> Outcome {
    let count = |weight: fn(&StoredRule) -> usize| {
        bus.present_rules().filter(|it| it.name != name).map(|it| weight(it)).sum::<usize>()
    };
    let exceeded = if entry.is_deleted {
        return Ok(());
    } else if count(|_| 1) >= RULES_MAX {
        format!("{RULES_MAX} rules")
    } else if count(|rule| rule.entry.queues.len()) + entry.queues.len() > WEBHOOKS_MAX {
        format!("{WEBHOOKS_MAX} webhooks")
    } else if plan.is_costly() && count(|rule| rule.plan().is_costly().into()) >= COSTLY_RULES_MAX {
        format!("{COSTLY_RULES_MAX} rules whose patterns have no exact value, prefix or suffix")
    } else {
        return Ok(());
    };
    Err(Error::Limit(format!("a bus has at most {exceeded}")))
}

/// The record of a rule, and tombstones for the deleted rules that the router has passed.
pub(super) fn records(bus: &BusState, name: &str, entry: &RuleEntry, routed: &Mark) -> Vec<Encoded> {
    let key = |rule: &str| Key::Rule(bus.name.clone(), rule.into());
    let is_over =
        |it: &RuleEntry| it.is_deleted && it.versions.iter().skip(1).all(|it| it.since.is_reached_by(routed));
    let others = bus.rules.values().filter(|rule| rule.name != name && is_over(&rule.entry));
    let own = if is_over(entry) { key(name).removed() } else { key(name).with(entry) };
    others.map(|rule| key(&rule.name).removed()).chain([own]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{mark, version};

    #[test]
    fn a_version_stays_while_it_is_in_force_for_an_event_that_is_not_routed() {
        let mut entry = RuleEntry::default();
        for (end, routed, expected) in [
            (5, 0, &[5][..]),
            (5, 0, &[5]),
            (8, 0, &[5, 8]),
            (9, 7, &[5, 8, 9]),
            (12, 8, &[8, 9, 12]),
            (13, 13, &[13]),
        ] {
            add_version(&mut entry, version(end, Default::default()), &mark(routed)).unwrap();
            assert_eq!(Vec::from_iter(entry.versions.iter().map(|it| it.since.offsets[0])), expected);
        }
    }
}
