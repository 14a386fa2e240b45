//! Collects the evidence about the paths to hide, and shares it with later tasks.

use std::mem::take;

use cel_filter::{Node, Root};

use super::{Hiding, Keys, Rule};
use crate::error::Outcome;
use crate::transforms::pipe::Input;
use crate::transforms::pipe::evidence::Exposure;
use crate::transforms::pipe::parts::Part;
use crate::{Data, Text, Value};

const FOUND: &str = "found";
const APART_FROM_KEY: &str = "apart-from-key";

impl Hiding {
    pub(in super::super) fn is_unsure(&self) -> bool {
        self.rules.iter().any(|rule| !rule.evidence.is_found || rule.evidence.key != Exposure::Apart)
    }

    pub(in super::super) fn unmatched(&self, is_optional: bool) -> impl Iterator<Item = &str> {
        self.rules
            .iter()
            .filter(move |rule| rule.is_optional == is_optional && !rule.evidence.is_found)
            .map(Rule::path)
    }

    pub(in super::super) fn take_facts(&mut self) -> Vec<Text> {
        take(&mut self.facts)
    }

    /// Of the headers, it recalls only those that it has seen.
    pub(in super::super) fn recall(&mut self, is_known: &dyn Fn(&str) -> bool) {
        for Rule { paths, evidence, .. } in &mut self.rules {
            let holds = |fact: &str| is_known(&fact_id(&self.fact_prefix, fact, &paths[0]));
            evidence.is_found |= holds(FOUND);
            if holds(APART_FROM_KEY) {
                evidence.key = Exposure::Apart;
            }
            for (_, exposure) in evidence.headers.iter_mut().filter(|(name, _)| holds(&apart_from(name))) {
                *exposure = Exposure::Apart;
            }
        }
    }

    /// Takes a record before any step has changed it.
    pub(in super::super) fn observe(&mut self, input: Input<'_>, key: &Data, value: &Data) {
        let whole = Part::of(value);
        if let Some(schema) = whole.schema {
            _ = self.observed.get(schema, || {
                for rule in &mut self.rules {
                    if !rule.places(Root::Value, whole.is_change(), schema).found.is_empty() {
                        rule.evidence.add_schema(schema, &self.assigned);
                    }
                }
                Outcome::Ok(())
            });
        }
        for at in 0..self.rules.len() {
            self.weigh(at, input, Part::of(key), whole);
        }
    }

    fn weigh(&mut self, at: usize, input: Input<'_>, key: Part<'_>, whole: Part<'_>) {
        let rule = &self.rules[at];
        let weighs_key =
            rule.evidence.key != Exposure::Apart && input.key.is_some() && matches!(self.keys, Keys::Check);
        let mut headers = Vec::from_iter(input.headers.iter().filter(|(name, value)| {
            !matches!(self.keys, Keys::Keep)
                && value.is_some()
                && !name.starts_with(b"__debezium.")
                && !rule.evidence.is_apart_from_header(name)
        }));
        if rule.evidence.is_found && !weighs_key && headers.is_empty() {
            return;
        }
        let mut found = Vec::new();
        for path in rule.paths(Root::Value, whole.is_change()) {
            whole.visit(path, &mut |part| found.push(part));
        }
        if found.is_empty() {
            return;
        }
        // A field of the key that a rule names is hashed or rejected there.
        let is_named = |name| self.rules.iter().any(|rule| rule.column() == name);
        let of_key = match key.value {
            _ if !weighs_key || key.may_have(rule.column()) => Vec::new(),
            Value::Struct(_) | Value::Map(_) => {
                key.children().filter(|(name, _)| !is_named(*name)).map(|(_, part)| part).collect()
            }
            _ => vec![key],
        };
        let Rule { paths, evidence, .. } = &mut self.rules[at];
        let mut learn = |fact: &str| self.facts.push(fact_id(&self.fact_prefix, fact, &paths[0]));
        // A field in a schema says nothing about records without one.
        if !std::mem::replace(&mut evidence.is_found, true) && whole.schema.is_none() {
            learn(FOUND);
        }
        if evidence.key.weigh(&found, &of_key) {
            learn(APART_FROM_KEY);
        }
        headers.sort_unstable_by_key(|(name, _)| name);
        for repeated in headers.chunk_by(|one, other| one.0 == other.0) {
            let values = Vec::from_iter(repeated.iter().map(|(_, value)| Value::from(value.clone())));
            let parts = Vec::from_iter(values.iter().map(|value| Part { schema: None, value }));
            if evidence.weigh_header(&repeated[0].0, &found, &parts) {
                learn(&apart_from(&repeated[0].0));
            }
        }
    }
}

fn apart_from(header: &[u8]) -> String {
    format!("apart-from-header:{:.200}", String::from_utf8_lossy(header))
}

fn fact_id(prefix: &str, fact: &str, path: &str) -> Text {
    format!("{prefix}:{fact}:{path}").into()
}
