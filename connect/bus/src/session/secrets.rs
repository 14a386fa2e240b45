//! The secrets of webhooks: what answers show, and what a change keeps.

use std::collections::BTreeMap;

use connect_model::settings::HIDDEN;

use super::access::Ownership;
use crate::error::{Error, Outcome};
use crate::model::{Queue, Rule, RuleEntry, Webhook};
use crate::names;
use crate::store::StoredRule;
use crate::webhook::{Form, signature};

/// How long the former secret signs, too.
const ROTATION_MS: i64 = 86_400_000;

pub(super) fn shown(stored: &StoredRule, ownership: &Ownership<'_>) -> Rule {
    let (mut rule, is_own) = (stored.current().rule.clone(), ownership.has(&stored.current().author.user));
    for target in &mut rule.targets {
        let Some(webhook) = &mut target.webhook else { continue };
        hide_login(webhook);
        if !is_own {
            webhook.url = format!("{}/{HIDDEN}", Form::origin(&webhook.url));
            (webhook.headers, webhook.login, target.notes) = Default::default();
        }
    }
    rule
}

pub(super) fn has_hidden_login(webhook: &mut Webhook) -> bool {
    webhook.login.as_mut().is_some_and(|login| login.secret_mut() == HIDDEN)
}

pub(super) fn hide_login(webhook: &mut Webhook) {
    webhook.login.iter_mut().for_each(|login| *login.secret_mut() = HIDDEN.into());
}

/// Gives `entry` the queues for `rule`, and `rule` the logins that it names as hidden. Returns the secrets that are new and random.
pub(super) fn carry_over(
    (bus, name): (&str, &str),
    entry: &mut RuleEntry,
    rule: &mut Rule,
    now_ms: i64,
) -> Outcome<BTreeMap<String, String>> {
    let (mut known, mut made) = (std::mem::take(&mut entry.queues), BTreeMap::new());
    for (id, webhook) in rule.webhooks_mut() {
        let invalid = |reason| Error::Invalid(format!("the target {id}: {reason}"));
        if has_hidden_login(webhook) {
            let before = entry.versions.last().and_then(|version| version.rule.webhook(id));
            let kept = before.filter(|before| keeps_login(before, webhook));
            webhook.login =
                kept.ok_or(invalid("another host or login needs its secret again"))?.login.clone();
        }
        let given = webhook.secret.take();
        given.as_deref().map(signature::key).transpose().map_err(invalid)?;
        let mut queue = known.remove(id).unwrap_or_else(|| Queue {
            topic: names::new_queue(bus, name, id),
            secret: given
                .clone()
                .unwrap_or_else(|| made.entry(id.clone()).or_insert(signature::new_secret()).clone()),
            former: None,
        });
        if let Some(secret) = given.filter(|secret| *secret != queue.secret) {
            queue.former = Some((std::mem::replace(&mut queue.secret, secret), now_ms + ROTATION_MS));
        }
        entry.queues.insert(id.clone(), queue);
    }
    Ok(made)
}

/// A hidden secret must not reach a host that somebody names later.
fn keeps_login(before: &Webhook, after: &Webhook) -> bool {
    let mut before = before.clone();
    hide_login(&mut before);
    before.login == after.login && Form::origin(&before.url) == Form::origin(&after.url)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::fixtures::{rule, version};

    #[test]
    fn a_hidden_login_is_kept_only_for_the_same_host() {
        let with = |url, password: &str| {
            rule(
                json!({ "targets": [{ "id": "1", "webhook": { "url": url, "login": { "basic": { "user": "u", "password": password } } } }] }),
            )
        };
        let password = names::new_id();
        let mut entry = RuleEntry {
            versions: vec![version(0, with("https://a.example/1", &password))],
            ..RuleEntry::default()
        };
        let mut moved = with("https://a.example/2", HIDDEN);
        assert_eq!(carry_over(("b", "r"), &mut entry, &mut moved, 0).unwrap().len(), 1);
        assert!(moved == with("https://a.example/2", &password));
        assert!(
            carry_over(("b", "r"), &mut entry, &mut moved, 0).unwrap().is_empty(),
            "the queue keeps its secret"
        );
        for url in ["https://a.example.org/1", "http://a.example/1"] {
            assert!(carry_over(("b", "r"), &mut entry, &mut with(url, HIDDEN), 0).is_err(), "{url}");
        }
    }
}
