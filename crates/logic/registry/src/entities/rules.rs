//! The rules of a schema. The registry stores them and checks their names and modes; clients execute them.

use std::collections::BTreeSet;

use schemas::json::Json;

use super::shape::{Shape, text};
use crate::error::RegistryError;
use crate::json::ToJson;

pub(super) const RULE_SET: Shape = Shape::Object(&[
    ("migrationRules", Shape::List(&RULE)),
    ("domainRules", Shape::List(&RULE)),
    ("encodingRules", Shape::List(&RULE)),
    ("enableAt", Shape::Word(&["ALL", "CLIENT", "GATEWAY", "SERVER", "NONE"])),
]);

const MODE: Shape = Shape::Word(&["UPGRADE", "DOWNGRADE", "UPDOWN", "WRITE", "READ", "WRITEREAD"]);

const RULE: Shape = Shape::Object(&[
    ("name", Shape::Text),
    ("doc", Shape::Text),
    ("kind", Shape::Or(&Shape::Word(&["TRANSFORM", "CONDITION"]), "TRANSFORM")),
    ("mode", Shape::Or(&MODE, "WRITEREAD")),
    ("type", Shape::Text),
    ("tags", Shape::Set),
    ("params", Shape::Map(&Shape::Text)),
    ("expr", Shape::Text),
    ("onSuccess", Shape::Text),
    ("onFailure", Shape::Text),
    ("disabled", Shape::Or(&Shape::Flag, "false")),
]);

/// The member `ruleSet` of a schema. An empty set differs from none: it is not replaced by inherited rules.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RuleSet(pub(super) Json);

impl RuleSet {
    /// Whether a rule has this type, such as `CEL`.
    pub fn has_type(&self, rule_type: &str) -> bool {
        self.rules().any(|(_, rule)| text(rule, "type") == rule_type)
    }

    pub(crate) fn check(&self) -> Result<(), RegistryError> {
        let mut names = BTreeSet::new();
        for (list, rule) in self.rules() {
            let (name, mode) = (text(rule, "name"), text(rule, "mode"));
            let has_two_actions =
                ["onSuccess", "onFailure"].iter().any(|event| text(rule, event).contains(','));
            let reason = if !is_rule_name(name) {
                "a name has 1 to 256 letters, digits, '_' and '-', and begins with a letter or '_'"
            } else if !names.insert(name) {
                "another rule has the same name"
            } else if rule.get("type").is_none() {
                "the type is missing"
            } else if (list == "migrationRules") != matches!(mode, "UPGRADE" | "DOWNGRADE" | "UPDOWN") {
                "migration rules have the mode UPGRADE, DOWNGRADE or UPDOWN, other rules WRITE, READ or WRITEREAD"
            } else if has_two_actions && !matches!(mode, "UPDOWN" | "WRITEREAD") {
                "two actions need the mode UPDOWN or WRITEREAD"
            } else {
                continue;
            };
            return Err(RegistryError::InvalidRule { name: name.to_owned(), reason });
        }
        Ok(())
    }

    /// This set without the rules that have these names.
    pub(super) fn without(mut self, names: &[String]) -> Self {
        let names: BTreeSet<_> = names.iter().map(String::as_str).collect();
        if let Json::Object(lists) = &mut self.0 {
            lists.retain_mut(|(_, list)| {
                let Json::Array(rules) = list else { return true };
                rules.retain(|rule| !names.contains(text(rule, "name")));
                !rules.is_empty()
            });
        }
        self
    }

    /// Each rule, after the name of its list.
    fn rules(&self) -> impl Iterator<Item = (&str, &Json)> {
        let lists = self.0.as_object().unwrap_or_default().iter();
        lists.flat_map(|(list, rules)| {
            rules.as_array().unwrap_or_default().iter().map(|rule| (list.as_str(), rule))
        })
    }
}

fn is_rule_name(name: &str) -> bool {
    name.starts_with(|first: char| first.is_alphabetic() || first == '_')
        && name.chars().all(|character| character.is_alphanumeric() || matches!(character, '_' | '-'))
        && name.chars().count() <= 256
}

impl ToJson for RuleSet {
    fn to_json(&self) -> Json {
        self.0.clone()
    }
}
