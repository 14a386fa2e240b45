//! The copies of dead letters for `dead_letter_topic`, with the attributes of EventBridge's queues as headers.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::event::{Account, Event, Failure, HOPS, JSON, Message};
use crate::plan::Viewed;
use crate::rule_set::{HOPS_MAX, RuleSet};
use crate::store::StoredRule;

pub(super) struct LetterTopics {
    account: Account,
    /// Those with such a topic whose authors are known to have their rights.
    rules: BTreeMap<String, Arc<StoredRule>>,
}

impl LetterTopics {
    pub fn new(account: &Account, rules: &RuleSet) -> Self {
        let copying = rules.bus.present_rules().filter(|it| {
            let rule = &it.current().rule;
            rule.targets.iter().any(|target| target.dead_letter_topic.is_some())
                && rule.enabled
                && rules.revoked(&it.name).is_none()
        });
        Self { account: account.clone(), rules: copying.map(|it| (it.name.clone(), it.clone())).collect() }
    }

    /// The topic and the record: what the target should have got, which can be `made` already, or else the whole event.
    pub fn copy(
        &self,
        bus: &str,
        event: &Event,
        made: Option<Message>,
        failure: &Failure,
    ) -> Option<(String, Message)> {
        let hops = Some(event.message.hops()).filter(|hops| *hops < HOPS_MAX)?;
        let rule = self.rules.get(&event.ticket.route.rule)?;
        let number = rule.target_number(&event.ticket.route.target)?;
        let target = &rule.current().rule.targets[number];
        let topic = target.dead_letter_topic.clone()?;
        let viewed = Viewed::new(bus, &self.account, event, None);
        let message = made
            .or_else(|| rule.plan().message(&rule.name, number, &viewed).ok())
            .or_else(|| Some(Message::of(JSON, viewed.json(rule.plan().view).ok()?.to_owned())))?
            .with(HOPS, (hops + 1).to_string())
            .with("RULE_ARN", self.account.rule_arn(bus, &rule.name))
            .with("TARGET_ARN", target.arn().unwrap_or(&target.id))
            .with("ERROR_CODE", failure.status.map_or("UNKNOWN", |_| "ERROR_FROM_TARGET"))
            .with("ERROR_MESSAGE", &failure.error)
            .with("RETRY_ATTEMPTS", event.ticket.attempts.saturating_sub(1).to_string());
        Some((topic, message))
    }
}
