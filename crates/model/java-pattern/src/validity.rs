//! Whether Java takes a text for a pattern, as the values of `match` have to be that say which clients send their metrics
//! (KIP-714).
//!
//! Nothing is matched here: the text only has to be good where Kafka reads it. Such a value is cut at commas and at `=`
//! before, so what needs these cannot come up. What is rare is refused where telling good from bad would take Java's own
//! tables and sizes: `(?x)`, names of characters, scripts and blocks, repetition and references in a look-behind,
//! intersections without a right side, nesting beyond [`NESTED_MAX`].

use std::collections::BTreeSet;

use crate::reader::{Flags, Reader, unquoted};

/// How deep groups and classes may be nested.
const NESTED_MAX: u32 = 250;

/// Kinds of characters, as `\p{Lu}` names them.
const PROPERTIES: &str = "L Lu Ll Lt Lm Lo LC LD L1 M Mn Me Mc N Nd Nl No P Pc Pd Ps Pe Pi Pf Po S Sm Sc Sk So Z Zs Zl Zp C Cc Cf \
                          Cn Co Cs all ASCII Alnum Alpha Blank Cntrl Digit Graph Lower Print Punct Space Upper XDigit";

/// Whether Java certainly compiles `text`, which has no comma and no `=`. Some rare forms are refused although Java takes them.
pub fn is_valid_in_java(text: &str) -> bool {
    let reader = Reader { rest: &unquoted(text), flags: Flags::default() };
    let mut grammar = Grammar { reader, nested: 0, is_behind: false, groups: BTreeSet::new() };
    grammar.alternatives().is_some() && grammar.peek().is_none()
}

/// Its methods return `None` where the pattern is wrong.
struct Grammar<'a> {
    reader: Reader<'a>,
    nested: u32,
    is_behind: bool,
    groups: BTreeSet<&'a str>,
}

impl<'a> Grammar<'a> {
    fn peek(&self) -> Option<char> {
        self.reader.rest.chars().next()
    }

    fn skip(&mut self, letters: &str) {
        self.reader.rest = self.reader.rest.trim_start_matches(|letter| letters.contains(letter));
    }

    fn nest<T>(&mut self, part: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        if self.nested == NESTED_MAX {
            return None;
        }
        self.nested += 1;
        let found = part(self);
        self.nested -= 1;
        found
    }

    fn alternatives(&mut self) -> Option<()> {
        self.sequence()?;
        while self.reader.takes("|") {
            self.sequence()?;
        }
        Some(())
    }

    fn sequence(&mut self) -> Option<()> {
        loop {
            match self.peek() {
                None | Some('|' | ')') => return Some(()),
                Some('*' | '+' | '?') => return None,
                // Nothing can be repeated by number.
                Some('{') => {}
                Some('(') => {
                    if !self.nest(Self::group)? {
                        continue;
                    }
                }
                Some('[') => self.nest(Self::class)?,
                Some('\\') => {
                    self.escape(false)?;
                }
                Some(_) => _ = self.reader.next(),
            }
            self.repetition()?;
        }
    }

    fn repetition(&mut self) -> Option<()> {
        match self.peek() {
            Some('*' | '+' | '{') if self.is_behind => return None,
            Some('*' | '+' | '?') => _ = self.reader.next(),
            Some('{') => {
                self.reader.next();
                self.reader.number(10, usize::MAX, i32::MAX.unsigned_abs())?;
                self.reader.takes("}").then_some(())?;
            }
            _ => return Some(()),
        }
        // At most one of these says how eager it is.
        let _ = self.reader.takes("?") || self.reader.takes("+");
        Some(())
    }

    /// Whether it is a group, and no flags for what follows.
    fn group(&mut self) -> Option<bool> {
        self.reader.next();
        let was_behind = self.is_behind;
        if self.reader.takes("?<!") {
            self.is_behind = true;
        } else if self.reader.takes("?<") {
            let name = self.name()?;
            self.groups.insert(name).then_some(())?;
        } else if self.reader.takes("?")
            && !(self.reader.takes(":") || self.reader.takes("!") || self.reader.takes(">"))
        {
            self.skip("imsducU");
            if self.reader.takes("-") {
                self.skip("imsducxU");
            }
            match self.reader.next()? {
                ')' => return Some(false),
                ':' => {}
                _ => return None,
            }
        }
        self.alternatives()?;
        self.is_behind = was_behind;
        self.reader.takes(")").then_some(true)
    }

    /// A group's name and the `>` behind it.
    fn name(&mut self) -> Option<&'a str> {
        let name = self.reader.until('>').filter(|name| name.chars().all(|it| it.is_ascii_alphanumeric()))?;
        name.starts_with(|first: char| first.is_ascii_alphabetic()).then_some(name)
    }

    fn class(&mut self) -> Option<()> {
        self.reader.next();
        self.reader.takes("^");
        let mut is_empty = true;
        loop {
            match self.peek()? {
                ']' if !is_empty => {
                    self.reader.next();
                    return Some(());
                }
                '[' => self.nest(Self::class)?,
                '&' if self.reader.takes("&&") => {
                    if matches!(self.peek()?, ']' | '&') {
                        return None;
                    }
                    continue;
                }
                _ => self.range()?,
            }
            is_empty = false;
        }
    }

    fn range(&mut self) -> Option<()> {
        let first = self.member()?;
        let is_range = !matches!(self.reader.rest.chars().nth(1), Some('[' | ']'));
        if first.is_some() && is_range && self.reader.takes("-") {
            return self.member()?.is_some_and(|last| Some(last) >= first).then_some(());
        }
        Some(())
    }

    /// A character of a class, or several at once.
    fn member(&mut self) -> Option<Option<u32>> {
        match self.peek()? {
            '\\' => self.escape(true),
            letter => {
                self.reader.next();
                Some(Some(letter.into()))
            }
        }
    }

    /// The character that an escape stands for; `Some(None)` where it is several, or a place.
    fn escape(&mut self, in_class: bool) -> Option<Option<u32>> {
        self.reader.next();
        let is_valid = match self.reader.next()? {
            'v' if in_class => return Some(Some(0x0B)),
            'd' | 'D' | 'h' | 'H' | 's' | 'S' | 'v' | 'V' | 'w' | 'W' => true,
            'p' | 'P' => {
                let name = if self.reader.takes("{") {
                    self.reader.until('}')?
                } else {
                    &self.reader.next()?.to_string()
                };
                PROPERTIES.split_whitespace().any(|known| known == name)
            }
            'A' | 'B' | 'G' | 'R' | 'X' | 'Z' | 'z' => !in_class,
            'b' => {
                self.reader.takes("{g}");
                !in_class
            }
            '1'..='9' | 'k' if in_class || self.is_behind => false,
            '1'..='9' => true,
            'k' => self.reader.takes("<") && self.name().is_some_and(|name| self.groups.contains(name)),
            other => return self.reader.code_point(other).map(Some),
        };
        is_valid.then_some(None)
    }
}
