//! What options do to a rule. Members that no option names stay as they are, also those that this program does not know.

use operations::workers::json::member;
use operations::workers::{items, object, text};
use schemas::json::Json;

use super::saved::{address, is_webhook, shown_address};
use super::secrets;

/// Members to set, in order. Null removes one.
pub(super) type Members = Vec<(&'static str, Json)>;

/// A target has at most one of them.
pub(super) const TRANSFORMS: [&str; 4] = ["mode", "input", "input_path", "template"];

#[derive(Default, PartialEq)]
pub(super) struct Edit {
    /// Replaces the rule, before the other changes.
    pub(super) file: Option<Json>,
    /// The addresses of all targets, or that of `only`.
    pub(super) to: Vec<String>,
    /// The id of the only target that changes.
    pub(super) only: Option<String>,
    pub(super) of_rule: Members,
    pub(super) of_targets: Members,
    pub(super) of_topics: Members,
    pub(super) of_webhooks: Members,
}

impl Edit {
    /// `present` is null for a new rule.
    pub(super) fn apply(&self, present: &Json) -> Result<Json, String> {
        let mut rule = self.file.as_ref().unwrap_or(present).clone();
        let mut targets = self.addressed(items(&rule, "targets"))?;
        let mut has_topic = false;
        let mut has_webhook = false;
        for target in &mut targets {
            if self.only.as_ref().is_some_and(|id| id != text(target, "id")) {
                continue;
            }
            set_all(target, &self.of_targets);
            if is_webhook(target) {
                has_webhook = true;
                set_in_webhook(target, &self.of_webhooks);
            } else {
                has_topic = true;
                set_all(target, &self.of_topics);
            }
        }
        let has_target = has_topic || has_webhook;
        match &self.only {
            Some(id) if !has_target => return Err(format!("the rule has no target {id}; --to adds it")),
            _ if !has_target && !self.of_targets.is_empty() => {
                return Err("a transform or a topic for dead letters needs a target: add --to".into());
            }
            _ if !has_topic && !self.of_topics.is_empty() => {
                return Err("--key and --max-wait need a target that is a topic".into());
            }
            _ if !has_webhook && !self.of_webhooks.is_empty() => {
                return Err("the settings for webhooks need a target that is a URL".into());
            }
            _ => {}
        }
        number(&mut targets, items(present, "targets"));
        set_all(&mut rule, &self.of_rule);
        set(&mut rule, "targets", Json::Array(targets));
        secrets::restore(&mut rule, present)?;
        Ok(rule)
    }

    /// The targets after `--to`. One whose address stays keeps its settings.
    fn addressed(&self, present: &[Json]) -> Result<Vec<Json>, String> {
        let mut targets = present.to_vec();
        match (&self.only, &self.to[..]) {
            (_, []) => {}
            (Some(id), [to]) => match targets.iter_mut().find(|it| text(it, "id") == id) {
                Some(target) => *target = aimed(target, to),
                None => targets.push(aimed(&object(&[("id", id.as_str().into())]), to)),
            },
            (Some(_), _) => return Err("--target takes only one --to".into()),
            (None, all) => {
                let (mut gone, mut new) = (std::mem::take(&mut targets), Vec::new());
                for to in all {
                    match gone.iter().position(|it| address(it) == to || shown_address(it) == *to) {
                        Some(at) => targets.push(gone.remove(at)),
                        None => {
                            new.push(targets.len());
                            targets.push(aimed(&Json::Null, to));
                        }
                    }
                }
                if let Some(twin) = gone
                    .iter()
                    .find(|it| shown_address(it) != address(it) && all.contains(&shown_address(it)))
                {
                    return Err(format!(
                        "several targets are shown as {}: write the whole URL",
                        shown_address(twin)
                    ));
                }
                // A corrected address must not cost the events that wait for it.
                if let ([old], &[at]) = (&gone[..], &new[..])
                    && is_webhook(old) == is_webhook(&targets[at])
                {
                    targets[at] = aimed(old, &all[at]);
                }
            }
        }
        Ok(targets)
    }
}

/// A target without an id gets that of a former target with its address, or else a number that none had. The worker would give it
/// the first free number, and with that the queue and the secret of a removed target.
fn number(targets: &mut [Json], former: &[Json]) {
    let has = |all: &[Json], id: &str| all.iter().any(|it| text(it, "id") == id);
    for at in 0..targets.len() {
        if *member(&targets[at], "id") == Json::Null {
            let same = former
                .iter()
                .find(|it| address(it) == address(&targets[at]) && !has(targets, text(it, "id")));
            let free =
                || (1_usize..).map(|it| it.to_string()).find(|id| !has(targets, id) && !has(former, id));
            let id = same
                .map(|it| text(it, "id").to_owned())
                .or_else(free)
                .expect("there are more numbers than targets");
            set(&mut targets[at], "id", Json::String(id));
        }
    }
}

/// No name of a topic has a colon or a slash.
fn aimed(target: &Json, to: &str) -> Json {
    let mut target = target.clone();
    if to.contains([':', '/']) {
        set_all(&mut target, &["topic", "key", "max_wait_ms"].map(|name| (name, Json::Null)));
        set_in_webhook(&mut target, &[("url", to.into())]);
    } else {
        set_all(&mut target, &[("webhook", Json::Null), ("topic", to.into())]);
    }
    target
}

fn set_in_webhook(target: &mut Json, members: &[(&str, Json)]) {
    let mut webhook = member(target, "webhook").clone();
    set_all(&mut webhook, members);
    set(target, "webhook", webhook);
}

/// Headers and variables are added to those that are there.
fn set_all(json: &mut Json, members: &[(&str, Json)]) {
    for (name, value) in members {
        let mut all = value.clone();
        if let ("headers" | "variables", Json::Object(added)) = (*name, value) {
            all = member(json, name).clone();
            for (key, value) in added {
                if let ("headers", Json::Object(known)) = (*name, &mut all) {
                    known.retain(|(known, _)| !known.eq_ignore_ascii_case(key));
                }
                set(&mut all, key, value.clone());
            }
        }
        set(json, name, all);
    }
}

fn set(json: &mut Json, name: &str, value: Json) {
    let mut members = if let Json::Object(members) = json { std::mem::take(members) } else { Vec::new() };
    members.retain(|(known, _)| known != name);
    if value != Json::Null {
        members.push((name.to_owned(), value));
    }
    *json = Json::Object(members);
}
