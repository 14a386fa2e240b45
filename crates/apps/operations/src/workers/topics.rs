//! The secrets in Connect's three topics, and in that of the buses' rules. The topics may have any names, so their records are recognised by key and shape.

use connection::secrets::{HIDDEN, Secrets};
use schemas::json::{Comments, Json};

/// The value of a record with its secrets hidden; `None` if it has none, or is not a record of Connect.
pub fn without_secrets(key: &[u8], value: &[u8]) -> Option<String> {
    let begins = |prefix: &str| key.starts_with(prefix.as_bytes());
    if ["rule", "source", "object"].iter().any(|kind| begins(&format!("{{\"{kind}\":[\""))) {
        let stored = Json::parse(str::from_utf8(value).ok()?, Comments::Refused).ok()?;
        let mut shown = stored.clone();
        // An object is a connection or a destination of EventBridge, whose secrets can be anywhere.
        hide_in_rule(&mut shown, begins("{\"object"));
        return (shown != stored).then(|| shown.to_string());
    }
    let (secret, typical) = match () {
        () if begins("connector-") || begins("task-") => ("properties", "properties"),
        () if begins("status-connector-") || begins("status-task-") => ("trace", "worker_id"),
        () if key == b"session-key" => ("key", "algorithm"),
        () => return None,
    };
    let stored = Json::parse(str::from_utf8(value).ok()?, Comments::Refused).ok()?;
    let mut members = stored.get(typical).and(stored.as_object())?.to_vec();
    let secrets = Secrets::default();
    match &mut members.iter_mut().find(|(name, _)| name == secret)?.1 {
        Json::String(text) if secret == "key" => *text = HIDDEN.to_owned(),
        Json::String(trace) => *trace = secrets.in_setting("", trace),
        Json::Object(settings) => {
            for (key, value) in settings {
                if let Json::String(value) = value {
                    *value = secrets.in_setting(key, value);
                }
            }
        }
        _ => {}
    }
    Some(Json::Object(members)).filter(|shown| *shown != stored).map(|shown| shown.to_string())
}

/// Hides what a worker shows only to the author of a rule, or to nobody.
fn hide_in_rule(json: &mut Json, is_secret: bool) {
    match json {
        Json::String(text) if is_secret => *text = HIDDEN.to_owned(),
        Json::Array(items) => items.iter_mut().for_each(|item| hide_in_rule(item, is_secret)),
        Json::Object(members) => {
            for (name, value) in members {
                let has_secrets =
                    ["secret", "former", "login", "headers", "url", "notes"].contains(&name.as_str());
                hide_in_rule(value, is_secret || has_secrets);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `§` stands for a secret.
    fn both(text: &str) -> [String; 2] {
        [text.replace('§', &format!("é{}", std::process::id())), text.replace('§', HIDDEN)]
    }

    #[test]
    fn only_records_of_connect_with_secrets_are_changed() {
        for (key, value) in [
            ("task-shop-0", r#"{"properties":{"user":"ann","password":"§"}}"#),
            ("session-key", r#"{"key":"§","algorithm":"HmacSHA256"}"#),
            ("status-task-shop-0", r#"{"trace":"no driver for a://b?password=§","worker_id":"a"}"#),
        ] {
            let [real, shown] = both(value);
            assert_eq!(without_secrets(key.as_bytes(), real.as_bytes()), Some(shown));
            assert_eq!(without_secrets(b"order-7", real.as_bytes()), None);
        }
        let rule = br#"{"queues":{"1":{"topic":"t","secret":"s","former":["f",7]}},"webhook":{"url":"u","login":{"header":{"value":"v"}}}}"#;
        let shown = without_secrets(br#"{"rule":["bus","name"]}"#, rule).unwrap();
        assert_eq!(
            ["t", "s", "f", "u", "v"].map(|text| shown.contains(&format!("{text:?}"))),
            [true, false, false, false, false]
        );
        assert_eq!(without_secrets(b"task-7", br#"{"properties": {"colour": "red"}}"#), None);
    }
}
