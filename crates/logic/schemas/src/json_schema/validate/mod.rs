//! Checks a JSON value against a schema, and stops at the first mistake.
//!
//! `format` and `default` apply only on request. The `content…` keywords are only annotations, and `$vocabulary` has no effect.

mod assertions;
mod defaults;
mod flat;
mod parts;

use super::constraints::{Applicator, Constraints, Id, Resource};
use crate::data::{Checked, Fault, InputRules, Steps};
use crate::json::{DEPTH_MAX, Json, quoted};
use defaults::Missing;
pub use defaults::completed;
pub use flat::accepts_members;

/// The most schemas inside each other. A recursive schema usually takes up to three for each level of the value.
const LEVELS_MAX: usize = 3 * DEPTH_MAX + 32;

/// Checks `value`, whose members are sorted, and returns the defaults that the rules add to it.
pub fn validate<'a>(
    constraints: &'a Constraints,
    value: &Json,
    rules: InputRules,
    steps: Steps,
) -> Checked<Vec<Missing<'a>>> {
    let mut walk = Walk::new(constraints, rules, steps);
    walk.schema(0, value)?;
    Ok(walk.missing)
}

struct Walk<'a> {
    constraints: &'a Constraints,
    rules: InputRules,
    steps: Steps,
    /// The resource of each schema on the way from the root.
    scope: Vec<Resource>,
    /// The positions of items or members that have passed a schema. Each schema owns what was added since it began.
    evaluated: Vec<usize>,
    /// The defaults of the schemas that have not failed.
    missing: Vec<Missing<'a>>,
}

impl<'a> Walk<'a> {
    fn new(constraints: &'a Constraints, rules: InputRules, steps: Steps) -> Self {
        Self { constraints, rules, steps, scope: Vec::new(), evaluated: Vec::new(), missing: Vec::new() }
    }

    fn schema(&mut self, id: Id, value: &Json) -> Checked {
        let (schema, start) = (&self.constraints.schemas[id], self.evaluated.len());
        if self.scope.len() == LEVELS_MAX {
            return Err(Fault::unsupported(
                "the schema refers to itself without end, or is nested too deeply",
            ));
        }
        self.steps.spend(1 + schema.assertions.len() + schema.applicators.len())?;
        for assertion in &schema.assertions {
            assertions::check(assertion, value, &mut self.steps)?;
        }
        let missing_before = self.missing.len();
        if self.rules.applies_formats_and_defaults {
            self.format_and_defaults(id, value)?;
        }
        self.scope.push(schema.resource);
        let mut result = Ok(());
        for applicator in &schema.applicators {
            result = self.apply(applicator, value, start);
            if result.is_err() {
                self.evaluated.truncate(start);
                self.missing.truncate(missing_before);
                break;
            }
        }
        self.scope.pop();
        result
    }

    /// `start` is where the entries of this schema begin in `evaluated`.
    fn apply(&mut self, applicator: &Applicator, value: &Json, start: usize) -> Checked {
        use Applicator::*;
        match (applicator, value) {
            (Also(id), _) => self.schema(*id, value),
            (Dynamic(anchor, id), _) => self.dynamic(anchor, *id, value),
            (Unresolved(uri), _) => Err(unresolved(uri)),
            (AnyOf(ids), _) => {
                let needs_all = self.constraints.has_unevaluated || self.rules.applies_formats_and_defaults;
                let enough = if needs_all { ids.len() } else { 1 };
                self.alternatives(ids, enough, value).map(drop)
            }
            (OneOf(ids), _) => match self.alternatives(ids, 2, value)? {
                1 => Ok(()),
                _ => Err(Fault::invalid("the value fits more than one schema of \"oneOf\"")),
            },
            (Not(id), _) if self.fits(*id, value)? => {
                Err(Fault::invalid("the value fits the schema of \"not\""))
            }
            (If { condition, then, otherwise }, _) => {
                match if self.fits(*condition, value)? { then } else { otherwise } {
                    Some(id) => self.schema(*id, value),
                    None => Ok(()),
                }
            }
            (Dependent(name, id), Json::Object(members))
                if assertions::has(members, name, &mut self.steps)? =>
            {
                self.schema(*id, value)
            }
            (Properties(properties), Json::Object(members)) => self.properties(properties, members),
            (PropertyNames(id), Json::Object(members)) => self.names(*id, members),
            (UnevaluatedProperties(id), Json::Object(members)) => self.other_members(*id, members, start),
            (Items { first, rest }, Json::Array(items)) => self.items(first, *rest, items),
            (Contains { schema, count, evaluates }, Json::Array(items)) => {
                let before = self.evaluated.len();
                self.contains(*schema, count, items)?;
                if !evaluates {
                    self.evaluated.truncate(before);
                }
                Ok(())
            }
            (UnevaluatedItems(id), Json::Array(items)) => self.other_items(*id, items, start),
            _ => Ok(()),
        }
    }

    fn fits(&mut self, id: Id, value: &Json) -> Checked<bool> {
        let attempt = self.schema(id, value);
        Ok(self.steps.mismatch(attempt)?.is_none())
    }

    /// Counts the schemas that the value fits, up to `enough`. It must fit one.
    fn alternatives(&mut self, ids: &[Id], enough: usize, value: &Json) -> Checked<usize> {
        let (mut fitting, mut closest) = (0, None);
        for &id in ids {
            let attempt = self.schema(id, value);
            match self.steps.mismatch(attempt)? {
                Some(fault) => closest = Some(fault.or_deeper(closest)),
                None if fitting + 1 == enough => return Ok(enough),
                None => fitting += 1,
            }
        }
        match closest {
            _ if fitting > 0 => Ok(fitting),
            Some(fault) => Err(fault.after("no alternative fits; in the closest, ")),
            None => Err(Fault::invalid("the schema has an empty list of alternatives")),
        }
    }

    /// The outermost resource that has the anchor decides.
    fn dynamic(&mut self, anchor: &str, fallback: Id, value: &Json) -> Checked {
        self.steps.spend((anchor.len() + self.scope.len()) / 4)?;
        let anchors = self.constraints.dynamic_anchors.get(anchor);
        let id = self.scope.iter().find_map(|resource| anchors?.get(resource).copied());
        self.schema(id.unwrap_or(fallback), value)
    }
}

fn unresolved(uri: &str) -> Fault {
    Fault::unsupported(format!(
        "the $ref {} is not among the references, and no schema is ever fetched",
        quoted(uri)
    ))
}

#[cfg(test)]
mod suite_test;
#[cfg(test)]
mod usage_test;
