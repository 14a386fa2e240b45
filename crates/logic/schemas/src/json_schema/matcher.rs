//! A regular expression of validation. One that cannot be compiled is an error when a text meets it.

use super::pattern::Pattern;
use crate::data::{Checked, Fault, Steps};
use crate::json::quoted;

/// For all expressions of a schema: about 1,000 usual ones, or 50 MiB.
pub const COMPILING_STEPS_MAX: usize = 25_000_000;
const STEPS_PER_KIB: usize = 500;

#[derive(Debug)]
pub struct Matcher {
    /// The expression, for messages.
    pub quoted: String,
    /// The error is why the expression cannot run.
    pattern: Result<Pattern, &'static str>,
}

impl Matcher {
    pub fn new(source: &str, steps: &mut Steps) -> Self {
        let pattern = Pattern::compile(source, steps).ok_or(match steps.0 {
            0 => "the schema has too many patterns",
            _ => "it is too large, or has unknown syntax",
        });
        if let Ok(Pattern::Linear { size_kib, .. }) = &pattern {
            steps.0 = steps.0.saturating_sub(size_kib * STEPS_PER_KIB);
        }
        Self { quoted: quoted(source), pattern }
    }

    pub fn matches(&self, text: &str, steps: &mut Steps) -> Checked<bool> {
        let unsupported =
            |why| Fault::unsupported(format!("the pattern {} cannot be checked: {why}", self.quoted));
        self.pattern.as_ref().map_err(unsupported)?.occurs_in(text, steps)
    }
}

#[cfg(test)]
#[path = "../../../../model/java-pattern/tests/java_verdicts.rs"]
mod java_verdicts;

#[cfg(test)]
mod tests {
    use super::java_verdicts;
    use crate::Strictness;
    use crate::json_schema::pattern::OPTIONS;
    use crate::json_schema::{JsonCodec, JsonSchema};

    #[test]
    fn patterns_match_as_in_java() {
        java_verdicts::check_part(OPTIONS, occurs);
    }

    #[test]
    fn patterns_match_as_in_java_if_they_backtrack() {
        java_verdicts::check_part(OPTIONS, |pattern, text| {
            occurs(pattern, text).and_then(|_| occurs(&format!("(?!never){pattern}"), text))
        });
    }

    fn occurs(pattern: &str, text: &str) -> Option<bool> {
        let schema = serde_json::json!({ "pattern": pattern }).to_string();
        JsonSchema::parse(&schema, &[], Strictness::Stored).expect("a stored schema always loads");
        let codec = JsonCodec::new(&schema, &[]).expect("its records can be read");
        JsonSchema::parse(&schema, &[], Strictness::New).ok()?;
        match codec.encode(&serde_json::json!(text).to_string(), Default::default(), &mut Vec::new()) {
            Ok(()) => Some(true),
            Err(error) => error.to_string().starts_with("expected a match").then_some(false),
        }
    }
}
