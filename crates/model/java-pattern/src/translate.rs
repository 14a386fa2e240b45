//! Translates groups, repetitions and anchors, in one pass without recursion.
//!
//! Most flags mean something else to the engines, so none is passed on: each piece is written as the flags at its place demand.

use crate::class::one_character;
use crate::options::{Engine, LineEnds, Options};
use crate::reader::{Flags, Reader};

/// The translation of a pattern without quotations. `None` if it is not Java's syntax; some mistakes are left to the engine.
pub(crate) fn translated(pattern: &str, options: Options) -> Option<String> {
    let flags = Flags { unix_lines: options.line_ends == LineEnds::Unix, ..Flags::default() };
    let mut translator = Translator {
        reader: Reader { rest: pattern, flags },
        engine: options.engine,
        outer_flags: Vec::new(),
        groups: 0,
        can_repeat: false,
    };
    let mut result = String::with_capacity(pattern.len());
    while let Some(letter) = translator.reader.next() {
        result += &translator.piece(letter)?;
        translator.can_repeat = !matches!(letter, '(' | '|' | '*' | '+' | '?' | '{');
    }
    translator.outer_flags.is_empty().then_some(result)
}

struct Translator<'a> {
    reader: Reader<'a>,
    engine: Engine,
    /// For each open group, the flags that apply again after it.
    outer_flags: Vec<Flags>,
    /// The number of capturing groups that have begun.
    groups: u32,
    /// Whether a repetition may follow the previous piece.
    can_repeat: bool,
}

impl Translator<'_> {
    fn piece(&mut self, first: char) -> Option<String> {
        let flags = self.reader.flags;
        Some(match first {
            '(' => self.opening()?,
            ')' => {
                self.reader.flags = self.outer_flags.pop()?;
                first.into()
            }
            '*' | '+' | '?' if !self.can_repeat => return None,
            '*' | '+' | '?' => format!("{first}{}", self.eagerness()),
            '{' => self.counts()?,
            '.' if flags.dotall => "(?s:.)".into(),
            '.' if flags.unix_lines => r"[^\n]".into(),
            '.' => r"[^\n\r\u0085\u2028\u2029]".into(),
            '^' | '$' if flags.multiline && flags.unix_lines => format!("(?m-R:{first})"),
            '^' | '$' if flags.multiline => format!("(?mR:{first})"),
            '^' | '$' | '|' => first.into(),
            '\\' => self.escape()?,
            _ => one_character(first, &mut self.reader)?,
        })
    }

    /// The start of a group, or nothing for flags that apply to the rest of the enclosing group.
    fn opening(&mut self) -> Option<String> {
        self.outer_flags.push(self.reader.flags);
        if !self.reader.takes("?") {
            self.groups += 1;
            return Some("(".into());
        }
        if let Some(kind) = ["=", "!", "<=", "<!", ">"].into_iter().find(|kind| self.reader.takes(kind)) {
            return Some(format!("(?{kind}"));
        }
        if self.reader.takes("<") {
            self.groups += 1;
            return Some(format!("(?<{}>", self.reader.until('>')?));
        }
        let mut value = true;
        loop {
            match self.reader.next()? {
                ':' => return Some("(?:".into()),
                ')' => return self.outer_flags.pop().map(|_| String::new()),
                '-' if value => value = false,
                flag => self.reader.flags.set(flag, value)?,
            }
        }
    }

    /// `{2}`, `{2,}` or `{2,3}`.
    fn counts(&mut self) -> Option<String> {
        let count = |reader: &mut Reader<'_>| reader.number(10, usize::MAX, i32::MAX.unsigned_abs());
        let min = count(&mut self.reader)?;
        let max = if self.reader.takes(",") { count(&mut self.reader) } else { Some(min) };
        if !self.reader.takes("}") || max.is_some_and(|max| max < min) {
            return None;
        }
        let max = max.map(|max| max.to_string()).unwrap_or_default();
        let counts = format!("{{{min},{max}}}{}", self.eagerness());
        // In `a{2}{3}`, Java repeats the empty text three times.
        Some(if self.can_repeat { counts } else { String::new() })
    }

    fn eagerness(&mut self) -> &'static str {
        if self.reader.takes("?") {
            "?"
        } else if self.reader.takes("+") && self.engine == Engine::Backtracking {
            "+"
        } else {
            ""
        }
    }

    fn escape(&mut self) -> Option<String> {
        let case = if self.reader.flags.case_insensitive { "i" } else { "" };
        let mut ahead = self.reader;
        let text = match ahead.next_verbatim()? {
            anchor @ ('A' | 'b' | 'B' | 'G' | 'z') => format!(r"\{anchor}"),
            'Z' => r"\z".into(),
            'R' => r"(?:\r\n|[\n-\r\u0085\u2028\u2029])".into(),
            'k' if ahead.takes("<") => format!(r"(?{case}:\k<{}>)", ahead.until('>')?),
            '1'..='9' => {
                // A second digit belongs to a back reference only if there is such a group.
                let group = self.reader.number(10, usize::MAX, self.groups.max(9))?;
                return Some(format!(r"(?{case}:\{group})"));
            }
            _ => return one_character('\\', &mut self.reader),
        };
        self.reader = ahead;
        Some(text)
    }
}
