//! The regular expressions of validation, which all run in linear time.
//!
//! Look-ahead is supported where schemas mostly have it, directly after the opening `^`: `^(?=A)(?!B)C` is the three searches
//! `^A`, not `^B`, and `^C`. Other look-around and back-references need backtracking, and are an error when a text meets them.

use super::pattern::Pattern;
use crate::data::{Checked, Fault, Steps};
use crate::json::quoted;

/// Limits for the compiled form. A short expression such as `\p{L}{1,50}` needs the largest.
const SIZES_KIB: [usize; 5] = [4, 32, 256, 1024, 4096];

/// For all expressions of a schema: about 1,000 usual ones, or 50 MiB.
pub const COMPILING_STEPS_MAX: usize = 25_000_000;
const STEPS_PER_KIB: usize = 500;

#[derive(Debug)]
pub struct Matcher {
    /// The expression, for messages.
    pub quoted: String,
    /// Each search with the result that it must have, or why the expression cannot run.
    searches: Result<Vec<(Pattern, bool)>, &'static str>,
}

impl Matcher {
    /// Compiles an expression, and takes the work from `steps_left`.
    pub fn new(source: &str, steps_left: &mut usize) -> Self {
        let compile = |(part, wanted): (String, bool)| {
            let left = steps_left
                .checked_sub(Pattern::steps_to_compile(&part))
                .ok_or("the schema has too many patterns")?;
            let pattern = Pattern::compile_within(&part, &SIZES_KIB);
            let size_kib = pattern.as_ref().map_or_else(|tried| *tried, |pattern| pattern.size_kib);
            *steps_left = left.saturating_sub(size_kib * STEPS_PER_KIB);
            Ok((
                pattern.or(Err("it is too large, or has syntax such as look-behind or back-references"))?,
                wanted,
            ))
        };
        Self { quoted: quoted(source), searches: searches(source).into_iter().map(compile).collect() }
    }

    pub fn matches(&self, text: &str, steps: &mut Steps) -> Checked<bool> {
        let unsupported =
            |why| Fault::unsupported(format!("the pattern {} cannot be checked: {why}", self.quoted));
        for (pattern, wanted) in self.searches.as_ref().map_err(unsupported)? {
            steps.spend((1 + text.len()).saturating_mul(pattern.steps_per_byte()))?;
            if pattern.regex.is_match(text) != *wanted {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

fn searches(source: &str) -> Vec<(String, bool)> {
    let unquoted = java_pattern::unquoted(source);
    let can_split =
        |rest: &&str| matches!(rest.get(..3), Some("(?=" | "(?!")) && outermost(b'|', rest).is_none();
    let Some(mut rest) = unquoted.strip_prefix('^').filter(can_split) else {
        return vec![(source.to_owned(), true)];
    };
    let mut searches = Vec::new();
    while let Some((opening @ ("(?=" | "(?!"), inside)) = rest.split_at_checked(3)
        && let Some(end) = outermost(b')', inside)
    {
        searches.push((format!("^(?:{})", &inside[..end]), opening == "(?="));
        rest = &inside[end + 1..];
    }
    searches.push((format!("^(?:{rest})"), true));
    searches
}

/// The position of the first `wanted` that is not escaped, and not in a group or class.
fn outermost(wanted: u8, source: &str) -> Option<usize> {
    let (mut groups, mut is_in_class, mut bytes) = (0_isize, false, source.bytes().enumerate());
    while let Some((at, byte)) = bytes.next() {
        match byte {
            b'\\' => _ = bytes.next(),
            b'[' | b']' => is_in_class = byte == b'[',
            _ if is_in_class => {}
            _ if byte == wanted && groups == 0 => return Some(at),
            b'(' => groups += 1,
            b')' => groups -= 1,
            _ => {}
        }
    }
    None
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
        java_verdicts::check_part(OPTIONS, |pattern, text| {
            let schema = serde_json::json!({ "pattern": pattern }).to_string();
            JsonSchema::parse(&schema, &[], Strictness::Stored).expect("a stored schema always loads");
            let codec = JsonCodec::new(&schema, &[]).expect("its records can be read");
            JsonSchema::parse(&schema, &[], Strictness::New).ok()?;
            match codec.encode(&serde_json::json!(text).to_string(), &mut Vec::new()) {
                Ok(()) => Some(true),
                Err(error) => error.to_string().starts_with("expected a match").then_some(false),
            }
        });
    }
}
