//! Regular expressions, which Confluent reads in Java's dialect. Most run in linear time, and the others backtrack within a budget.
//!
//! A schema with an expression that cannot run is still accepted: only a text that meets the expression is refused.

use java_pattern::{Engine, LineEnds, Options};
use regex::{Regex, RegexBuilder};

use super::backtracking::Program;
use crate::data::{Checked, Steps};

/// With Java's ends of lines, an expression such as `.{1,255}` would take more of the limits, which stored schemas have to stay within.
pub const OPTIONS: Options = Options { engine: Engine::Backtracking, line_ends: LineEnds::Unix };
const LINEAR: Options = Options { engine: Engine::Linear, ..OPTIONS };

const PATTERN_BYTES_MAX: usize = 8000;

/// Limits for the compiled form of the linear engine. The smallest that suffices shows how slow a search can be.
const SIZES_KIB: [usize; 3] = [4, 32, 256];

/// A compiled expression.
#[derive(Debug)]
pub enum Pattern {
    /// With the limit that the compiled form stays below.
    Linear { regex: Regex, size_kib: usize },
    /// For what `regex` lacks, and for repetitions such as `\p{L}{1,255}`, in which it would copy a large class each time.
    Backtracking(Program),
}

impl Pattern {
    /// `None` if the expression is too large or has unknown syntax, or if the steps are spent.
    pub fn compile(source: &str, steps: &mut Steps) -> Option<Self> {
        if source.len() > PATTERN_BYTES_MAX {
            return None;
        }
        steps.spend(10_000 + 500 * source.len()).ok()?;
        Self::linear(source).or_else(|| {
            let tree = java_pattern::compile(source, OPTIONS, |text| {
                fancy_regex::Expr::parse_tree(text).map_err(drop)
            });
            Program::compile(&tree.ok()?.expr, steps).map(Self::Backtracking)
        })
    }

    /// Whether a part of the text matches. Fails if the steps are spent.
    pub fn occurs_in(&self, text: &str, steps: &mut Steps) -> Checked<bool> {
        match self {
            Self::Linear { regex, size_kib } => {
                steps.spend((1 + text.len()).saturating_mul(size_kib / 4))?;
                Ok(regex.is_match(text))
            }
            Self::Backtracking(program) => program.occurs_in(text, steps),
        }
    }

    fn linear(source: &str) -> Option<Self> {
        // The translations differ if a repetition is possessive, which `regex` would take as greedy.
        let translation =
            |options| java_pattern::compile(source, options, |text| Ok::<_, ()>(text.to_owned()));
        if translation(LINEAR) != translation(OPTIONS) {
            return None;
        }
        java_pattern::compile(source, LINEAR, Self::smallest).ok()?
    }

    /// An expression that is too large is no error, because an error would cause a second reading in another syntax.
    fn smallest(translation: &str) -> Result<Option<Self>, regex::Error> {
        let mut builder = RegexBuilder::new(translation);
        builder.nest_limit(32).dfa_size_limit(32 << 10);
        for size_kib in SIZES_KIB {
            match builder.size_limit(size_kib << 10).build() {
                Err(regex::Error::CompiledTooBig(_)) => {}
                built => return built.map(|regex| Some(Self::Linear { regex, size_kib })),
            }
        }
        Ok(None)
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
