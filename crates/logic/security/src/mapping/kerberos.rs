//! `sasl.kerberos.principal.to.local.rules`: `DEFAULT`, or `RULE:[PARTS:FORMAT](FILTER)s/PATTERN/REPLACEMENT/g/L`, in which everything
//! after the brackets is optional. The first rule that applies decides, also if it fails.

use java_pattern::{LinearPattern, MissingGroup, Replacement};

use crate::Principal;

/// The rules of a listener.
#[derive(Clone, Debug)]
pub struct KerberosMapping {
    rules: Vec<Rule>,
    default_realm: String,
}

/// A rule that is none, or a name that the rules refuse.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("sasl.kerberos.principal.to.local.rules: {subject:?} {reason}")]
pub struct KerberosMappingError {
    subject: String,
    reason: &'static str,
}

#[derive(Clone, Debug)]
enum Rule {
    Default,
    Format(Box<Format>),
}

#[derive(Clone, Debug)]
struct Format {
    parts: usize,
    text: String,
    filter: Option<LinearPattern>,
    substitution: Option<Substitution>,
    case: fn(&str) -> String,
}

#[derive(Clone, Debug)]
struct Substitution {
    pattern: LinearPattern,
    /// A wrong one fails only the names in which the pattern is found.
    replacement: Option<Replacement>,
    repeats: bool,
}

impl KerberosMapping {
    /// Reads the items of the setting. `DEFAULT` applies to the names of `default_realm`.
    pub fn new(rules: &[&str], default_realm: &str) -> Result<Self, KerberosMappingError> {
        const WRONG: &str = "is not DEFAULT or RULE:[PARTS:FORMAT](FILTER)s/PATTERN/REPLACEMENT/ with valid patterns that have no look-around";
        let rules = rules
            .iter()
            .map(|text| Rule::parse(text).ok_or_else(|| error(text, WRONG)))
            .collect::<Result<_, _>>()?;
        Ok(Self { rules, default_realm: default_realm.to_owned() })
    }

    /// The principal with the Kerberos name `user[/host]@REALM`.
    pub fn principal(&self, name: &str) -> Result<Principal, KerberosMappingError> {
        let Some((local, realm)) = name.split_once('@') else { return Ok(Principal::user(name.to_owned())) };
        let values: Vec<&str> = [realm].into_iter().chain(local.split('/')).collect();
        if values.len() > 3 || realm.contains(['/', '@']) {
            return Err(error(name, "is not USER@REALM or USER/HOST@REALM"));
        }
        let broken = || error(name, "meets a rule in which $ names no part or group");
        for rule in &self.rules {
            let format = match rule {
                Rule::Default if realm == self.default_realm => {
                    return Ok(Principal::user(values[1].to_owned()));
                }
                Rule::Format(format) if format.parts == values.len() - 1 => format,
                _ => continue,
            };
            let mut short = filled(&format.text, &values).ok_or_else(broken)?;
            if format.filter.as_ref().is_some_and(|filter| !filter.matches(&short)) {
                continue;
            }
            if let Some(substitution) = &format.substitution {
                short = substitution.apply(&short).ok_or_else(broken)?;
            }
            if short.contains(['/', '@']) {
                return Err(error(name, "still has / or @ after its rule"));
            }
            return Ok(Principal::user((format.case)(&short)));
        }
        Err(error(name, "matches no rule"))
    }
}

impl Rule {
    fn parse(text: &str) -> Option<Self> {
        if text == "DEFAULT" {
            return Some(Self::Default);
        }
        let (parts, rest) = number(text.strip_prefix("RULE:[")?)?;
        let (text, mut rest) = rest.strip_prefix(':')?.split_once(']')?;
        let (mut filter, mut substitution) = (None, None);
        if let Some(inside) = rest.strip_prefix('(') {
            let (pattern, after) = inside.split_once(')')?;
            (filter, rest) = (Some(LinearPattern::new(pattern).ok()?), after);
        }
        if let Some(inside) = rest.strip_prefix("s/") {
            let mut pieces = inside.splitn(3, '/');
            let pattern = LinearPattern::new(pieces.next()?).ok()?;
            let replacement = pattern.replacement(pieces.next()?, MissingGroup::Refused);
            let after = pieces.next()?;
            substitution = Some(Substitution { pattern, replacement, repeats: after.starts_with('g') });
            rest = after.strip_prefix('g').unwrap_or(after);
        }
        let case = match rest.strip_prefix('/').unwrap_or(rest) {
            "" => str::to_owned,
            "L" => str::to_lowercase,
            "U" => str::to_uppercase,
            _ => return None,
        };
        Some(Self::Format(Box::new(Format { parts, text: text.to_owned(), filter, substitution, case })))
    }
}

impl Substitution {
    fn apply(&self, text: &str) -> Option<String> {
        let matches_max = if self.repeats { usize::MAX } else { 1 };
        match &self.replacement {
            Some(replacement) => Some(self.pattern.replace(text, replacement, matches_max)),
            None => (!self.pattern.occurs_in(text)).then(|| text.to_owned()),
        }
    }
}

/// `$0` is the realm, `$1` the user and `$2` the host.
fn filled(format: &str, values: &[&str]) -> Option<String> {
    let mut pieces = format.split('$');
    let mut result = pieces.next()?.to_owned();
    for piece in pieces {
        let (index, rest) = number(piece)?;
        result.extend([values.get(index)?, rest]);
    }
    Some(result)
}

fn number(text: &str) -> Option<(usize, &str)> {
    let (digits, rest) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    Some((digits.parse::<i32>().ok()? as usize, rest))
}

fn error(subject: &str, reason: &'static str) -> KerberosMappingError {
    KerberosMappingError { subject: format!("{subject:.300}"), reason }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mapping::java_verdicts;

    /// Created by `conformance/golden/security/KerberosNames.java`.
    #[test]
    fn names_are_mapped_as_by_kafka() {
        let table: Vec<Vec<&str>> = include_str!("../../testdata/kerberos-names.tsv")
            .lines()
            .map(|line| line.split('\t').collect())
            .collect();
        assert!(table.len() > 30);
        for row in &table[1..] {
            let mapping = KerberosMapping::new(&row[0].split(',').collect::<Vec<_>>(), "A.COM");
            assert_eq!(mapping.is_err(), row[1] == "invalid", "{row:?}");
            let Ok(mapping) = mapping else { continue };
            for (name, expected) in table[0].iter().zip(&row[1..]) {
                let expected = expected.strip_prefix('=').map(|user| Principal::user(user.to_owned()));
                assert_eq!(mapping.principal(name).ok(), expected, "{name} with {}", row[0]);
            }
        }
    }

    #[test]
    fn patterns_match_as_in_java() {
        java_verdicts::check_part(java_pattern::Options::LINEAR, |pattern, text| {
            let mapping = KerberosMapping::new(&[&format!("RULE:[1:$1]s/{pattern}/!/")], "A.COM").ok()?;
            Some(mapping.principal(&format!("{text}@A.COM")).unwrap() != Principal::user(text.to_owned()))
        });
    }
}
