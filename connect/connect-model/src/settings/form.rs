//! The answers of `/connector-plugins/{class}/config` and `…/config/validate`, of which consoles make their forms.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::key::{Key, KeyType};
use super::problems::Problems;
use super::{Config, HIDDEN};

/// The keys of a connector, in groups.
#[derive(Debug, Default)]
pub struct Form(Vec<Row>);

#[derive(Debug)]
struct Row {
    name: String,
    group: String,
    order: usize,
    key: Key,
}

impl Form {
    /// Adds a group of keys, each with `prefix` before its name. Families of keys have no place in a form.
    pub fn add(&mut self, group: &str, prefix: &str, keys: &[Key]) {
        for (order, key) in (1..).zip(keys.iter().filter(|key| !key.is_family() && !key.name.is_empty())) {
            self.0.push(Row {
                name: format!("{prefix}{}", key.name),
                group: group.to_owned(),
                order,
                key: *key,
            });
        }
    }

    /// The answer of `…/config`.
    pub fn definitions(&self) -> Value {
        self.0.iter().map(Row::definition).collect()
    }

    /// The answer of `…/config/validate`. `config` is what the user sent, before config providers have replaced anything.
    ///
    /// A key that has a problem and is not in the form gets an entry without its value, which could be a password.
    pub fn validated(&self, class: &str, config: &Config, problems: &Problems) -> Value {
        let mut errors: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for problem in &problems.0 {
            errors.entry(&problem.key).or_default().push(&problem.message);
        }
        let (mut configs, mut groups) = (Vec::new(), Vec::new());
        for row in &self.0 {
            let text = config.get(&row.name).map(String::as_str).or(row.key.default);
            configs.push(row.entry(text, &errors.remove(row.name.as_str()).unwrap_or_default()));
            if !groups.contains(&row.group.as_str()) {
                groups.push(&row.group);
            }
        }
        groups.extend((!errors.is_empty()).then_some("Other"));
        for (order, (name, errors)) in (1..).zip(errors) {
            let row =
                Row { name: name.to_owned(), group: "Other".to_owned(), order, key: Key::string("", "") };
            configs.push(row.entry(None, &errors));
        }
        json!({ "name": class, "error_count": problems.0.len(), "groups": groups, "configs": configs })
    }
}

impl Row {
    fn definition(&self) -> Value {
        let Self { name, group, order, key } = self;
        let is_long =
            matches!(key.kind, KeyType::String | KeyType::List | KeyType::Class | KeyType::Password);
        json!({
            "name": name,
            "type": key.kind.name(),
            "required": key.is_required,
            "default_value": key.default.map(|text| self.shown(text)),
            "importance": if key.is_required { "HIGH" } else { "MEDIUM" },
            "documentation": key.doc,
            "group": group,
            "order_in_group": order,
            "width": if is_long { "LONG" } else { "SHORT" },
            "display_name": name,
            "dependents": [],
        })
    }

    fn entry(&self, text: Option<&str>, errors: &[&str]) -> Value {
        let value = json!({
            "name": self.name,
            "value": text.map(|text| self.shown(text)),
            "recommended_values": self.key.choices,
            "errors": errors,
            "visible": true,
        });
        json!({ "definition": self.definition(), "value": value })
    }

    fn shown(&self, text: &str) -> String {
        if self.key.kind == KeyType::Password {
            return HIDDEN.to_owned();
        }
        self.key.checked(text).unwrap_or_else(|_| text.to_owned())
    }
}
