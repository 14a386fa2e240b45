//! The secrets in the URLs and headers of a rule. A worker returns them to the rule's owner; commands do not print them.

use connection::secrets::{HIDDEN, Secrets, has_placeholder};
use operations::workers::json::member;
use operations::workers::text;
use schemas::json::Json;

use super::saved::target_in;

/// The members of a target that can have secrets.
const PARTS: [&str; 2] = ["webhook", "notes"];
/// The members of a login for which the worker itself keeps a hidden value.
const OF_LOGIN: [&str; 3] = ["password", "value", "client_secret"];

/// A worker's report of a rule, as it is printed.
pub(super) fn shown_report(report: &Json) -> Json {
    let mut report = report.clone();
    for target in member_mut(&mut report, "rule").into_iter().flat_map(targets_mut) {
        for part in PARTS {
            member_mut(target, part).into_iter().for_each(|json| hide(part, json));
        }
    }
    report
}

/// Puts the secrets of `present` where `rule` has them as they are printed. Fails for other hidden values, which would be saved as such.
pub(super) fn restore(rule: &mut Json, present: &Json) -> Result<(), String> {
    for target in targets_mut(rule) {
        let (saved, id) = (target_in(present, target), text(target, "id").to_owned());
        for part in PARTS {
            let restored = member_mut(target, part)
                .map_or(Ok(()), |json| restore_in(part, json, member(saved, part), false));
            restored.map_err(|name| format!("target {id}, {name}: write the secret in place of {HIDDEN}"))?;
        }
    }
    Ok(())
}

fn shown(name: &str, value: &str) -> String {
    Secrets::default().in_setting(name, value)
}

fn hide(name: &str, json: &mut Json) {
    match json {
        Json::String(value) => *value = shown(name, value),
        Json::Array(items) => items.iter_mut().for_each(|item| hide(name, item)),
        Json::Object(members) => members.iter_mut().for_each(|(name, value)| hide(name, value)),
        _ => {}
    }
}

/// The error is the name of a member that stays hidden.
fn restore_in(name: &str, json: &mut Json, saved: &Json, is_in_login: bool) -> Result<(), String> {
    match json {
        Json::String(value) if has_placeholder(value) => {
            match saved.as_str().filter(|saved| **saved == **value || shown(name, saved) == *value) {
                Some(saved) => *value = saved.to_owned(),
                None if is_in_login && OF_LOGIN.contains(&name) => {}
                None => return Err(name.to_owned()),
            }
        }
        Json::Array(items) => {
            for (at, item) in items.iter_mut().enumerate() {
                restore_in(
                    name,
                    item,
                    saved.as_array().and_then(|it| it.get(at)).unwrap_or(&Json::Null),
                    is_in_login,
                )?;
            }
        }
        Json::Object(members) => {
            for (inner, value) in members {
                restore_in(inner, value, member(saved, inner), is_in_login || name == "login")?;
            }
        }
        _ => {}
    }
    Ok(())
}

fn member_mut<'a>(json: &'a mut Json, name: &str) -> Option<&'a mut Json> {
    let Json::Object(members) = json else { return None };
    members.iter_mut().find(|(own, _)| own == name).map(|(_, value)| value)
}

fn targets_mut(rule: &mut Json) -> &mut [Json] {
    match member_mut(rule, "targets") {
        Some(Json::Array(targets)) => targets,
        _ => &mut [],
    }
}
