//! Debezium's lists of patterns.

use connect_model::java::Pattern;
use connect_model::settings::{FromSetting, Problems, Settings};
use connector::Fault;

const PATTERNS_MAX: usize = 10_000;

/// Patterns that ignore case, each with its text.
#[derive(Default)]
pub struct Patterns(Vec<(Pattern, String)>);

/// A pair of keys `….include.list` and `….exclude.list`.
#[derive(Default)]
pub struct Filter {
    pub included: Patterns,
    pub excluded: Patterns,
}

impl FromSetting for Patterns {
    fn from_setting(text: &str) -> Result<Self, String> {
        if entries(text).count() > PATTERNS_MAX {
            return Err(format!("has more than {PATTERNS_MAX} entries"));
        }
        entries(text)
            .map(|entry| {
                Pattern::from_setting(&format!("(?i){entry}")).map(|pattern| (pattern, entry.into()))
            })
            .collect::<Result<_, _>>()
            .map(Self)
    }
}

impl Patterns {
    /// The number of the first pattern that matches.
    pub fn position(&self, name: &str) -> Result<Option<usize>, Fault> {
        for (at, (pattern, _)) in self.0.iter().enumerate() {
            if is_match(pattern, name)? {
                return Ok(Some(at));
            }
        }
        Ok(None)
    }

    pub fn matches(&self, name: &str) -> Result<bool, Fault> {
        Ok(self.position(name)?.is_some())
    }

    /// The list as a setting.
    pub(crate) fn text(&self) -> String {
        Vec::from_iter(self.0.iter().map(|(_, text)| text.as_str())).join(",")
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The texts of the patterns that match none of the names.
    pub async fn unmatched(&self, names: &[String]) -> Result<Vec<&str>, Fault> {
        let mut texts = Vec::new();
        'patterns: for (pattern, text) in &self.0 {
            for name in names {
                tokio::task::coop::consume_budget().await;
                if is_match(pattern, name)? {
                    continue 'patterns;
                }
            }
            texts.push(text.as_str());
        }
        Ok(texts)
    }
}

fn is_match(pattern: &Pattern, name: &str) -> Result<bool, Fault> {
    pattern.matches(name).map_err(|error| Fault::lasting(error, "simplify the lists of patterns"))
}

impl Filter {
    pub fn read(settings: &Settings, subject: &str) -> Result<Self, Problems> {
        let [include, exclude] = ["include", "exclude"].map(|verb| format!("{subject}.{verb}.list"));
        match (settings.optional(&include)?, settings.optional(&exclude)?) {
            (Some(_), Some(_)) => Err(Problems::of(&exclude, format!("cannot be combined with {include}"))),
            (included, excluded) => {
                Ok(Self { included: included.unwrap_or_default(), excluded: excluded.unwrap_or_default() })
            }
        }
    }

    pub fn allows(&self, name: &str) -> Result<bool, Fault> {
        Ok((self.included.is_empty() || self.included.matches(name)?) && !self.excluded.matches(name)?)
    }
}

/// The value of the first rule that matches.
pub fn first_match<'a, T>(rules: &'a [(Patterns, T)], name: &str) -> Result<Option<&'a T>, Fault> {
    for (patterns, value) in rules {
        if patterns.matches(name)? {
            return Ok(Some(value));
        }
    }
    Ok(None)
}

/// Splits at commas that are neither escaped nor in brackets.
pub fn entries(text: &str) -> impl Iterator<Item = &str> {
    let (mut depth, mut is_escaped) = (0_usize, false);
    let is_separator = move |letter| {
        match letter {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth = depth.saturating_sub(1),
            _ => return letter == ',' && depth == 0,
        }
        false
    };
    text.split(is_separator).map(str::trim).filter(|entry| !entry.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_can_contain_commas_and_matches_whole_names() {
        let patterns = Patterns::from_setting(r"a{1,2}, b\,c,,d|e").unwrap();
        let found = ["AA", "b,c", "E", "aaa"].map(|name| patterns.position(name).unwrap());
        assert_eq!(found, [Some(0), Some(1), Some(2), None]);
    }
}
