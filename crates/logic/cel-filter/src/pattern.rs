//! The regular expressions of `matches`: RE2's syntax on the crate `regex`, and what they cost.
//!
//! A search cannot be interrupted, so it is charged for its worst case: the length of the text times the width of the
//! pattern, which is the number of its characters and classes with all counted repetitions written out.

use regex::{Regex, RegexBuilder};

use crate::budget::Budget;
use crate::errors::{EvaluationError, Outcome, failed};

const SOURCE_BYTES_MAX: usize = 4096;
const NESTING_MAX: u32 = 32;
const CACHE_BYTES_MAX: usize = 128 << 10;
/// The limits of the compiled size that are tried in turn, so that a small pattern is charged little.
const COMPILED_BYTES_MAX: [usize; 2] = [16 << 10, 256 << 10];
const STEPS_PER_COMPILED_BYTE: usize = 12;
const STEPS_PER_SOURCE_BYTE: usize = 2000;
/// Folding the case of a class visits each code point in it, and no size limit stops that.
const STEPS_PER_FOLDED_CLASS: usize = 6_000_000;
const STEPS_PER_WIDTH_AND_BYTE: usize = 8;

#[derive(Debug)]
pub(crate) struct Pattern {
    regex: Regex,
    width: usize,
}

impl Pattern {
    pub(crate) fn compile(source: &str, budget: &mut Budget) -> Outcome<Self> {
        if source.len() > SOURCE_BYTES_MAX {
            return Err(too_large());
        }
        budget.spend(source.len() * STEPS_PER_SOURCE_BYTE)?;
        let translation = Translation::of(source)?;
        let folded_classes = if translation.ignores_case { translation.large_classes } else { 0 };
        for size in COMPILED_BYTES_MAX {
            budget.spend(
                size * STEPS_PER_COMPILED_BYTE + folded_classes.saturating_mul(STEPS_PER_FOLDED_CLASS),
            )?;
            let mut builder = RegexBuilder::new(&translation.text);
            match builder.size_limit(size).dfa_size_limit(CACHE_BYTES_MAX).nest_limit(NESTING_MAX).build() {
                Ok(regex) => return Ok(Self { regex, width: translation.width }),
                Err(regex::Error::Syntax(report)) => {
                    return Err(invalid(
                        report.rsplit_once("error: ").map_or(&*report, |(_, reason)| reason),
                    ));
                }
                Err(_) => {}
            }
        }
        Err(too_large())
    }

    /// Whether any part of `text` matches.
    pub(crate) fn is_found(&self, text: &str, budget: &mut Budget) -> Outcome<bool> {
        budget.spend(
            (text.len() + 1).saturating_mul(self.width.max(1)).saturating_mul(STEPS_PER_WIDTH_AND_BYTE),
        )?;
        Ok(self.regex.is_match(text))
    }
}

/// A pattern in the syntax of `regex`. As in RE2, `\d`, `\s`, `\w` and `\b` are ASCII, and classes do not nest.
/// No group captures, because captures multiply the memory of a search.
#[derive(Default)]
struct Translation {
    text: String,
    width: usize,
    ignores_case: bool,
    /// The classes that may have many code points.
    large_classes: usize,
}

impl Translation {
    fn of(source: &str) -> Outcome<Self> {
        let mut this = Self::default();
        let mut group_starts = Vec::new();
        // The width before the item that a repetition would repeat.
        let mut item_start = 0;
        let mut rest = source;
        while let Some(letter) = take(&mut rest) {
            match letter {
                '(' => {
                    group_starts.push(this.width);
                    this.group(&mut rest)?;
                }
                ')' => {
                    item_start = group_starts.pop().unwrap_or(0);
                    this.text.push(letter);
                }
                '*' | '+' | '?' => this.text.push(letter),
                '{' if let Some((count, length)) = repetition(rest) => {
                    this.width =
                        (this.width - item_start).saturating_mul(count.max(1)).saturating_add(item_start);
                    this.text.extend(["{", &rest[..length]]);
                    rest = &rest[length..];
                }
                _ => {
                    item_start = this.width;
                    this.width = this.width.saturating_add(1);
                    match letter {
                        '[' => this.class(&mut rest),
                        '\\' => this.escape(&mut rest),
                        '{' => this.text.push_str("\\{"),
                        _ => this.text.push(letter),
                    }
                }
            }
        }
        Ok(this)
    }

    /// After `(`.
    fn group(&mut self, rest: &mut &str) -> Outcome<()> {
        if let Some(name) = rest.strip_prefix("?P<").or(rest.strip_prefix("?<")) {
            let after = name.trim_start_matches(|letter: char| letter.is_alphanumeric() || letter == '_');
            *rest =
                after.strip_prefix('>').ok_or_else(|| invalid("look-behind, or a wrong name of a group"))?;
        } else if let Some(flags) = rest.strip_prefix('?') {
            *rest = flags.trim_start_matches(['i', 'm', 's', 'U', '-']);
            let flags = &flags[..flags.len() - rest.len()];
            self.ignores_case |= flags.contains('i');
            self.text.extend(["(?", flags]);
            if let Some(after) = rest.strip_prefix(':') {
                self.text.push(':');
                *rest = after;
            } else if !rest.starts_with(')') {
                return Err(invalid("look-ahead, or a flag other than i, m, s and U"));
            }
            return Ok(());
        }
        self.text.push_str("(?:");
        Ok(())
    }

    /// After `[`.
    fn class(&mut self, rest: &mut &str) {
        let start = self.text.len();
        self.text.push('[');
        for first in ['^', ']'] {
            if let Some(after) = rest.strip_prefix(first) {
                self.text.push(first);
                *rest = after;
            }
        }
        while let Some(letter) = take(rest) {
            match letter {
                '\\' => self.escape(rest),
                '[' if let Some((name, after)) =
                    rest.strip_prefix(':').and_then(|name| name.split_once(":]"))
                    && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'^') =>
                {
                    self.text.extend(["[:", name, ":]"]);
                    *rest = after;
                }
                '[' | '&' | '~' => self.text.extend(['\\', letter]),
                '-' if self.text.ends_with('-') && !self.text.ends_with("\\-") => self.text.push_str("\\-"),
                _ => self.text.push(letter),
            }
            if letter == ']' {
                break;
            }
        }
        let content = &self.text[start + 1..];
        let is_large = |sign: &&str| content.contains(sign);
        if !content.is_ascii() || ["\\x{", "\\u", "\\U", "\\p", "\\P", "[^", "[:^"].iter().any(is_large) {
            self.large_classes += 1;
        }
    }

    /// After a backslash.
    fn escape(&mut self, rest: &mut &str) {
        let Some(letter) = take(rest) else { return self.text.push('\\') };
        self.text.push_str(match letter {
            'd' => "[0-9]",
            'D' => "[^0-9]",
            's' => r"[\t\n\f\r ]",
            'S' => r"[^\t\n\f\r ]",
            'w' => "[0-9A-Za-z_]",
            'W' => "[^0-9A-Za-z_]",
            'b' => r"(?-u:\b)",
            'B' => r"(?-u:\B)",
            '<' => "<",
            '>' => ">",
            _ => {
                self.large_classes += usize::from(matches!(letter, 'p' | 'P'));
                self.text.extend(['\\', letter]);
                if "pPxuU".contains(letter)
                    && rest.starts_with('{')
                    && let Some((argument, after)) = rest.split_once('}')
                {
                    self.text.extend([argument, "}"]);
                    *rest = after;
                }
                return;
            }
        });
    }
}

/// For `n}`, `n,}` or `n,m}`: the larger count, and the length in bytes.
fn repetition(text: &str) -> Option<(usize, usize)> {
    let (counts, _) = text.split_once('}')?;
    let (min, max) = counts.split_once(',').unwrap_or((counts, ""));
    let min = min.parse().ok()?;
    Some((if max.is_empty() { min } else { max.parse().ok()? }, counts.len() + 1))
}

fn take(rest: &mut &str) -> Option<char> {
    let letter = rest.chars().next()?;
    *rest = &rest[letter.len_utf8()..];
    Some(letter)
}

fn invalid(reason: &str) -> EvaluationError {
    EvaluationError::Failed(format!("invalid pattern: {reason}"))
}

fn too_large() -> EvaluationError {
    failed("the pattern is too large")
}
