//! Regular expressions. Confluent reads them in Java's dialect, of which `regex` lacks look-around and back-references.
//!
//! A schema with those is still accepted: a comparison runs an expression only if a property is added or removed beside `patternProperties`.

use regex::{Regex, RegexBuilder};

const PATTERN_BYTES_MAX: usize = 1000;

/// Limits for the compiled form. The smallest that suffices shows how slow a search can be.
const SIZES_KIB: [usize; 3] = [4, 32, 256];

/// A compiled expression.
#[derive(Debug)]
pub struct Pattern {
    pub regex: Regex,
    /// The limit that the compiled form stays below.
    pub size_kib: usize,
}

impl Pattern {
    /// `None` if the expression is too large, or has syntax that `regex` lacks.
    pub fn compile(source: &str) -> Option<Self> {
        Self::compile_within(source, &SIZES_KIB).ok()
    }

    /// Compiles with the first of these limits that suffices. The error is the largest limit that was exceeded, or 0.
    pub fn compile_within(source: &str, sizes_kib: &[usize]) -> Result<Self, usize> {
        if source.len() > PATTERN_BYTES_MAX {
            return Err(0);
        }
        let mut builder = RegexBuilder::new(&with_java_escapes(source));
        builder.nest_limit(32).dfa_size_limit(32 << 10);
        let mut exceeded_kib = 0;
        for &size_kib in sizes_kib {
            match builder.size_limit(size_kib << 10).build() {
                Ok(regex) => return Ok(Self { regex, size_kib }),
                Err(regex::Error::CompiledTooBig(_)) => exceeded_kib = size_kib,
                Err(_) => break,
            }
        }
        Err(exceeded_kib)
    }

    /// What a search costs in a budget.
    pub fn steps_per_byte(&self) -> usize {
        self.size_kib / 4
    }

    /// What [`Self::compile`] costs in the budget of a comparison.
    pub fn steps_to_compile(source: &str) -> usize {
        10_000 + 500 * source.len().min(PATTERN_BYTES_MAX)
    }
}

/// In Java, `\d`, `\s` and `\w` match only ASCII, and `\<` is no boundary of a word.
fn with_java_escapes(source: &str) -> String {
    let (mut result, mut characters) = (String::new(), source.chars());
    while let Some(character) = characters.next() {
        match if character == '\\' { characters.next() } else { None } {
            None => result.push(character),
            Some('d') => result.push_str("[[:digit:]]"),
            Some('D') => result.push_str("[[:^digit:]]"),
            Some('s') => result.push_str("[[:space:]]"),
            Some('S') => result.push_str("[[:^space:]]"),
            Some('w') => result.push_str("[[:word:]]"),
            Some('W') => result.push_str("[[:^word:]]"),
            Some(plain @ ('<' | '>')) => result.push(plain),
            Some(other) => result.extend(['\\', other]),
        }
    }
    result
}

/// Finds the usual mistakes without compiling: an unpaired bracket, a backslash at the end, a repetition at the start.
pub fn is_malformed(source: &str) -> bool {
    // Brackets have no meaning in Java's quotations and comments.
    if source.contains("\\Q") || source.contains("(?x") {
        return false;
    }
    let (mut groups, mut is_in_class, mut bytes) = (0_usize, false, source.bytes().peekable());
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' if bytes.next().is_none() => return true,
            b']' => is_in_class = false,
            _ if is_in_class => {}
            b'[' => {
                is_in_class = true;
                // As the first member of a class, `]` does not end the class.
                bytes.next_if_eq(&b'^');
                bytes.next_if_eq(&b']');
            }
            b'(' => groups += 1,
            b')' if groups == 0 => return true,
            b')' => groups -= 1,
            _ => {}
        }
    }
    groups > 0 || is_in_class || source.starts_with(['*', '+', '?'])
}
