//! The characters of a pattern: quotations, comments, flags, and escapes that stand for one character.

/// The same pattern of Java without `\Q` and `\E`: what stands between them is escaped.
pub fn unquoted(pattern: &str) -> String {
    let mut result = String::with_capacity(pattern.len());
    let mut letters = pattern.chars();
    while let Some(letter) = letters.next() {
        match if letter == '\\' { letters.next() } else { None } {
            None => result.push(letter),
            Some('Q') => {
                let (quoted, rest) = letters.as_str().split_once(r"\E").unwrap_or((letters.as_str(), ""));
                for (at, letter) in quoted.char_indices() {
                    match letter {
                        // A plain digit would continue an escape before the quotation.
                        '0'..='9' if at == 0 => result.push_str(r"\x3"),
                        _ if letter.is_ascii() && !letter.is_ascii_alphanumeric() => result.push('\\'),
                        _ => {}
                    }
                    result.push(letter);
                }
                letters = rest.chars();
            }
            Some(other) => result.extend(['\\', other]),
        }
    }
    result
}

/// What `(?dimsuUx)` sets, with the names of Java's constants.
#[derive(Clone, Copy, Default)]
pub(crate) struct Flags {
    pub unix_lines: bool,
    pub case_insensitive: bool,
    pub multiline: bool,
    pub dotall: bool,
    pub unicode_case: bool,
    pub unicode_character_class: bool,
    pub comments: bool,
}

impl Flags {
    /// `None` for an unknown flag.
    pub fn set(&mut self, flag: char, value: bool) -> Option<()> {
        match flag {
            'd' => self.unix_lines = value,
            'i' => self.case_insensitive = value,
            'm' => self.multiline = value,
            's' => self.dotall = value,
            'u' => self.unicode_case = value,
            'U' => {
                self.unicode_character_class = value;
                self.unicode_case = value;
            }
            'x' => self.comments = value,
            _ => return None,
        }
        Some(())
    }
}

/// A place in a pattern without quotations. Its methods return `None` at the end, and for what Java refuses.
#[derive(Clone, Copy)]
pub(crate) struct Reader<'a> {
    pub rest: &'a str,
    pub flags: Flags,
}

impl<'a> Reader<'a> {
    /// The next character that is not ignored.
    pub fn next(&mut self) -> Option<char> {
        self.skip_comments();
        self.next_verbatim()
    }

    /// The next character, also if it is a space or starts a comment.
    pub fn next_verbatim(&mut self) -> Option<char> {
        let letter = self.rest.chars().next()?;
        self.rest = &self.rest[letter.len_utf8()..];
        Some(letter)
    }

    /// Goes past `expected` if that comes next.
    pub fn takes(&mut self, expected: &str) -> bool {
        self.skip_comments();
        self.rest.strip_prefix(expected).map(|rest| self.rest = rest).is_some()
    }

    /// Goes past the next `end`, and returns the text before it.
    pub fn until(&mut self, end: char) -> Option<&'a str> {
        let (text, rest) = self.rest.split_once(end)?;
        self.rest = rest;
        Some(text)
    }

    /// The longest number of at most `digits_max` digits that does not exceed `max`.
    pub fn number(&mut self, radix: u32, digits_max: usize, max: u32) -> Option<u32> {
        self.skip_comments();
        let mut number = None;
        for digit in self.rest.chars().take(digits_max).map_while(|digit| digit.to_digit(radix)) {
            let longer = number.unwrap_or(0_u32).saturating_mul(radix).saturating_add(digit);
            if longer > max {
                break;
            }
            number = Some(longer);
            self.rest = &self.rest[1..];
        }
        number
    }

    /// The code point of the escape that starts with `letter` after its backslash. It can be half of a surrogate pair.
    pub fn code_point(&mut self, letter: char) -> Option<u32> {
        match letter {
            'a' => Some(0x07),
            't' => Some(0x09),
            'n' => Some(0x0A),
            'f' => Some(0x0C),
            'r' => Some(0x0D),
            'e' => Some(0x1B),
            'c' => Some(u32::from(self.next()?) ^ 0x40),
            '0' => self.number(8, 3, 0xFF),
            'x' if self.takes("{") => {
                self.number(16, usize::MAX, char::MAX.into()).filter(|_| self.takes("}"))
            }
            'x' => self.hexadecimal(2),
            'u' => self.utf16(),
            _ => (!letter.is_ascii_alphanumeric()).then_some(letter.into()),
        }
    }

    fn utf16(&mut self) -> Option<u32> {
        let unit = self.hexadecimal(4)?;
        let mut ahead = *self;
        if (0xD800..0xDC00).contains(&unit)
            && ahead.takes(r"\u")
            && let Some(low @ 0xDC00..0xE000) = ahead.hexadecimal(4)
        {
            *self = ahead;
            return Some(0x1_0000 + ((unit - 0xD800) << 10) + (low - 0xDC00));
        }
        Some(unit)
    }

    fn hexadecimal(&mut self, digits: usize) -> Option<u32> {
        (0..digits).try_fold(0, |number, _| Some(number * 16 + self.next()?.to_digit(16)?))
    }

    fn skip_comments(&mut self) {
        if !self.flags.comments {
            return;
        }
        let is_space = |letter| matches!(letter, ' ' | '\t'..='\r');
        self.rest = self.rest.trim_start_matches(is_space);
        while self.rest.starts_with('#') {
            let line_end = self.rest.trim_start_matches(|letter| !matches!(letter, '\n' | '\r'));
            self.rest = line_end.trim_start_matches(is_space);
        }
    }
}
