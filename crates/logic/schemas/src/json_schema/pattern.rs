//! Regular expressions. Confluent reads them in Java's dialect, of which `regex` lacks look-around and back-references.
//!
//! A schema with those is still accepted: a comparison runs an expression only if a property is added or removed beside `patternProperties`.

use java_pattern::{Engine, LineEnds, Options};
use regex::{Regex, RegexBuilder};

/// With Java's ends of lines, an expression such as `.{1,255}` would take more of the limits, which stored schemas have to stay within.
pub const OPTIONS: Options = Options { engine: Engine::Linear, line_ends: LineEnds::Unix };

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
        // An expression that is too large gets no second reading, because budgets count only one.
        let engine = |text: &str| match Self::smallest(text, sizes_kib) {
            Err(0) => Err(0_usize),
            sized => Ok(sized),
        };
        java_pattern::compile(source, OPTIONS, engine)?
    }

    fn smallest(translation: &str, sizes_kib: &[usize]) -> Result<Self, usize> {
        let mut builder = RegexBuilder::new(translation);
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
