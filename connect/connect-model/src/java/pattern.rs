//! Java's regular expressions and replacements. Lists of topics and tables often look ahead, as in `(?!_).*`, so the engine can
//! backtrack, within a limit.

use fancy_regex::Regex;

use crate::error::{DataError, Outcome, fail};
use crate::{HashMap, Text};

const PATTERN_BYTES_MAX: usize = 65_536;
/// Patterns match names. Looking around can take quadratic time, so a name has a limit.
const NAME_BYTES_MAX: usize = 4096;
const REMEMBERED_MAX: usize = 4096;

/// A pattern for whole names.
#[derive(Clone, Debug)]
pub struct Pattern {
    whole: Regex,
    part: Regex,
}

impl Pattern {
    /// Compiles a pattern.
    ///
    /// # Errors
    /// The syntax is invalid, or the pattern is too large.
    pub fn new(pattern: &str) -> Result<Self, DataError> {
        if pattern.len() > PATTERN_BYTES_MAX {
            return fail(format!("a regular expression has at most {PATTERN_BYTES_MAX} bytes"));
        }
        let pattern = translated(pattern);
        let compiled = |pattern: &str| {
            Regex::new(pattern).or_else(|error| fail(format!("not a regular expression: {error}")))
        };
        Ok(Self { part: compiled(&pattern)?, whole: compiled(&format!(r"\A(?:{pattern})\z"))? })
    }

    /// Whether the whole name matches.
    ///
    /// # Errors
    /// The name has more than 4096 bytes, or the match needs more than a million steps back.
    pub fn matches(&self, name: &str) -> Result<bool, DataError> {
        if name.len() > NAME_BYTES_MAX {
            return fail(format!("a name has at most {NAME_BYTES_MAX} bytes"));
        }
        self.whole.is_match(name).map_err(too_costly)
    }
}

fn too_costly(error: fancy_regex::Error) -> DataError {
    DataError::new(format!("the regular expression takes too long: {error}"))
}

/// Java's classes contain only ASCII, `\Q` quotes, and `\<` is no boundary.
fn translated(pattern: &str) -> String {
    const POSIX: [&str; 12] = [
        "Lower", "Upper", "Alpha", "Digit", "Alnum", "Punct", "Graph", "Print", "Blank", "Cntrl", "XDigit",
        "Space",
    ];
    let (mut result, mut rest) = (String::new(), pattern);
    while let Some((plain, escape)) = rest.split_once('\\') {
        let mut letters = escape.chars();
        let Some(letter) = letters.next() else { break };
        rest = letters.as_str();
        let class = |name: &str| format!("[{}[:{name}:]]", if letter.is_uppercase() { "^" } else { "" });
        let posix = POSIX
            .iter()
            .find_map(|name| Some((name, rest.strip_prefix('{')?.strip_prefix(name)?.strip_prefix('}')?)));
        result += plain;
        result += &match (letter, posix) {
            ('w' | 'W', _) => class("word"),
            ('d' | 'D', _) => class("digit"),
            ('s' | 'S', _) => class("space"),
            ('h' | 'H', _) => class("blank"),
            ('<' | '>', _) => letter.to_string(),
            ('p' | 'P', Some((name, after))) => {
                rest = after;
                class(&name.to_lowercase())
            }
            ('Q', _) => {
                let (quoted, after) = rest.split_once(r"\E").unwrap_or((rest, ""));
                rest = after;
                fancy_regex::escape(quoted).into_owned()
            }
            _ => format!("\\{letter}"),
        };
    }
    result + rest
}

/// Changes the names that match a pattern, and remembers the results.
#[derive(Debug)]
pub struct Rewrite {
    pattern: Pattern,
    parts: Vec<Part>,
    results: HashMap<Text, Option<Text>>,
}

#[derive(Debug)]
enum Part {
    Letter(char),
    Group(usize),
}

impl Rewrite {
    /// In `replacement`, `$1` and `${name}` are groups, and a backslash quotes.
    ///
    /// # Errors
    /// The replacement is too long, names a group that the pattern lacks, or ends with a backslash.
    pub fn new(pattern: Pattern, replacement: &str) -> Result<Self, DataError> {
        if replacement.len() > NAME_BYTES_MAX {
            return fail(format!("a replacement has at most {NAME_BYTES_MAX} bytes"));
        }
        let Some(parts) = parts(&pattern.part, replacement) else {
            return fail("each $ needs a group of the regular expression after it, and each \\ a character");
        };
        Ok(Self { pattern, parts, results: HashMap::default() })
    }

    /// The result of Java's `replaceFirst`; `None` unless the whole name matches.
    ///
    /// # Errors
    /// Those of [`Pattern::matches`]; the result has more than 4096 bytes.
    pub fn apply(&mut self, name: &str) -> Result<Option<Text>, DataError> {
        if let Some(result) = self.results.get(name) {
            return Ok(result.clone());
        }
        let result = if self.pattern.matches(name)? { self.replaced(name)? } else { None };
        if self.results.len() == REMEMBERED_MAX {
            self.results.clear();
        }
        self.results.insert(name.into(), result.clone());
        Ok(result)
    }

    fn replaced(&self, name: &str) -> Outcome<Option<Text>> {
        let Some(groups) = self.pattern.part.captures(name).map_err(too_costly)? else { return Ok(None) };
        let found = groups.get(0).expect("group 0 is the match");
        let mut result = name[..found.start()].to_owned();
        for part in &self.parts {
            match part {
                Part::Letter(letter) => result.push(*letter),
                Part::Group(group) => result.extend(groups.get(*group).map(|group| group.as_str())),
            }
            if result.len() > NAME_BYTES_MAX {
                return fail(format!("the new name has more than {NAME_BYTES_MAX} bytes"));
            }
        }
        Ok(Some((result + &name[found.end()..]).into()))
    }
}

fn parts(regex: &Regex, replacement: &str) -> Option<Vec<Part>> {
    let (mut parts, mut letters) = (Vec::new(), replacement.chars());
    while let Some(letter) = letters.next() {
        parts.push(match letter {
            '\\' => Part::Letter(letters.next()?),
            '$' => {
                let (group, rest) = group(regex, letters.as_str())?;
                letters = rest.chars();
                Part::Group(group)
            }
            _ => Part::Letter(letter),
        });
    }
    Some(parts)
}

/// A name in braces, or the longest number that is a group; and the text after it.
fn group<'a>(regex: &Regex, text: &'a str) -> Option<(usize, &'a str)> {
    if let Some(named) = text.strip_prefix('{') {
        let (name, rest) = named.split_once('}')?;
        return Some((regex.capture_names().position(|found| found == Some(name))?, rest));
    }
    let numbers = (1..8).map_while(|length| Some((text.get(..length)?.parse().ok()?, &text[length..])));
    numbers.take_while(|(group, _)| *group < regex.captures_len()).last()
}
