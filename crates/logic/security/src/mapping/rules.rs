//! `ssl.principal.mapping.rules` (KIP-371): `RULE:PATTERN/REPLACEMENT/`, with `L` or `U` for lower or upper case after it, and
//! `DEFAULT` for the name as it is, separated by commas. The first rule that matches the whole name decides.

use std::str::FromStr;

use java_pattern::{LinearPattern, MissingGroup, Replacement};

use crate::Principal;

/// The rules of a listener.
#[derive(Clone, Debug)]
pub struct PrincipalMapping(Vec<Rule>);

/// A rule that is none.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{rule:?} is not a mapping rule: {reason}; expected DEFAULT or RULE:PATTERN/REPLACEMENT/, followed by L, U or nothing"
)]
pub struct MappingError {
    rule: String,
    reason: String,
}

/// No rule matches the name of a certificate: its owner is refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("no rule of ssl.principal.mapping.rules matches {name:?}")]
pub struct NoMatchingRule {
    name: String,
}

#[derive(Clone, Debug)]
enum Rule {
    Default,
    Replace { pattern: LinearPattern, replacement: Replacement, case: Case },
}

#[derive(Clone, Copy, Debug)]
enum Case {
    Same,
    Lower,
    Upper,
}

impl PrincipalMapping {
    /// The principal with this distinguished name.
    ///
    /// # Errors
    /// If no rule matches.
    pub fn principal(&self, name: &str) -> Result<Principal, NoMatchingRule> {
        let mapped = self.0.iter().find_map(|rule| rule.apply(name));
        mapped.map(Principal::user).ok_or_else(|| NoMatchingRule { name: name.to_owned() })
    }
}

impl Default for PrincipalMapping {
    /// Every name as it is.
    fn default() -> Self {
        Self(vec![Rule::Default])
    }
}

impl FromStr for PrincipalMapping {
    type Err = MappingError;

    fn from_str(text: &str) -> Result<Self, MappingError> {
        let mut rules = Vec::new();
        let mut rest = text.trim();
        while !rest.is_empty() {
            let error = |reason: &str| MappingError { rule: rest.to_owned(), reason: reason.to_owned() };
            let after = if let Some(after) = rest.strip_prefix("DEFAULT") {
                rules.push(Rule::Default);
                after
            } else if let Some(rule) = rest.strip_prefix("RULE:") {
                let (pattern, after) = until_slash(rule).ok_or_else(|| error("its pattern has no end"))?;
                let (replacement, after) =
                    until_slash(after).ok_or_else(|| error("its replacement has no end"))?;
                let pattern = LinearPattern::new(pattern).map_err(|reason| error(&reason.to_string()))?;
                let replacement = pattern.replacement(replacement, MissingGroup::Text);
                let replacement =
                    replacement.ok_or_else(|| error("its replacement names an unknown group"))?;
                let (case, after) = match after.as_bytes().first() {
                    Some(b'L') => (Case::Lower, &after[1..]),
                    Some(b'U') => (Case::Upper, &after[1..]),
                    _ => (Case::Same, after),
                };
                rules.push(Rule::Replace { pattern, replacement, case });
                after
            } else {
                rest
            };
            let after = after.trim_start();
            rest = match after.strip_prefix(',') {
                Some(next) => next.trim_start(),
                None if after.is_empty() => after,
                None if after.starts_with(['"', '\'']) => {
                    return Err(error("quotation marks count as a part of the value, so remove them"));
                }
                None => return Err(error(&format!("{after:?} is unexpected"))),
            };
        }
        Ok(Self(rules))
    }
}

impl Rule {
    fn apply(&self, name: &str) -> Option<String> {
        let Self::Replace { pattern, replacement, case } = self else { return Some(name.to_owned()) };
        let mapped = pattern.matches(name).then(|| pattern.replace(name, replacement, usize::MAX))?;
        Some(match case {
            Case::Same => mapped,
            Case::Lower => mapped.to_lowercase(),
            Case::Upper => mapped.to_uppercase(),
        })
    }
}

/// The text before the next slash without a backslash, and what follows the slash.
fn until_slash(text: &str) -> Option<(&str, &str)> {
    let mut is_escaped = false;
    let end = text.char_indices().find(|(_, letter)| {
        let ends = *letter == '/' && !is_escaped;
        is_escaped = *letter == '\\' && !is_escaped;
        ends
    });
    end.map(|(at, _)| (&text[..at], &text[at + 1..]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mapping::java_verdicts;

    #[test]
    fn names_are_mapped_as_by_kafka() {
        let unquoted = |text: &str| serde_json::from_str::<String>(text).expect("a quoted text");
        let mut checked = 0;
        for line in include_str!("../../testdata/mapped-names.tsv").lines() {
            let columns: Vec<&str> = line.split('\t').collect();
            let &[rules, name, expected] = &columns[..] else { panic!("{line}") };
            let found = unquoted(rules).parse::<PrincipalMapping>().ok();
            let found = found.and_then(|rules| rules.principal(&unquoted(name)).ok());
            let expected = (expected != "refused").then(|| Principal::user(unquoted(expected)));
            assert_eq!(found, expected, "{line}");
            checked += 1;
        }
        assert!(checked > 150, "{checked} names");
    }

    #[test]
    fn a_wrong_rule_is_told_with_its_reason() {
        let told = |text: &str| text.parse::<PrincipalMapping>().expect_err(text).to_string();
        assert!(told("DEFAULT, RULE:(?=x)/x/").contains("look-around"), "{}", told("RULE:(?=x)/x/"));
        assert!(told("RULE:x/$1/").contains("unknown group"));
        assert!(told("RULE:(?>x)/y/").contains("atomic groups"));
        assert!(told("\"RULE:x/y/\"").contains("quotation marks"));
        assert!(told("RULE:x/y/X").contains("\"X\" is unexpected"));
        assert!(told("RULE:x/y").contains("has no end"));
        assert!(told("RULE:a)(b/y/").contains("not a mapping rule"));
    }

    #[test]
    fn a_pattern_that_needs_much_memory_is_refused() {
        assert!("RULE:((a{1000}){1000}){1000}/x/".parse::<PrincipalMapping>().is_err());
    }

    #[test]
    fn patterns_match_as_in_java() {
        java_verdicts::check_whole(java_pattern::Options::LINEAR, |pattern, text| {
            Some(format!("RULE:{pattern}/x/").parse::<PrincipalMapping>().ok()?.principal(text).is_ok())
        });
    }
}
