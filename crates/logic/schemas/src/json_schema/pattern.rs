//! Regular expressions. Confluent reads them in Java's dialect, of which `regex` lacks look-around and back-references.
//!
//! A schema with those is still accepted: an expression runs only if a property is added or removed beside `patternProperties`.

use regex::{Regex, RegexBuilder};

const PATTERN_BYTES_MAX: usize = 1000;

/// Limits for the compiled form. The smallest that suffices shows how slow a search can be.
const SIZES_KIB: [usize; 3] = [4, 32, 256];

/// A compiled expression.
pub struct Pattern {
    pub regex: Regex,
    /// What a search costs in the budget of a comparison.
    pub steps_per_byte: usize,
}

impl Pattern {
    /// `None` if the expression is too large, or has syntax that `regex` lacks.
    pub fn compile(source: &str) -> Option<Self> {
        if source.len() > PATTERN_BYTES_MAX {
            return None;
        }
        let mut builder = RegexBuilder::new(&with_java_escapes(source));
        builder.nest_limit(32).dfa_size_limit(32 << 10);
        SIZES_KIB.into_iter().find_map(|size_kib| {
            Some(Self {
                regex: builder.size_limit(size_kib << 10).build().ok()?,
                steps_per_byte: size_kib / 4,
            })
        })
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
