//! Splits a statement into tokens. What stands in parentheses is one token, so the readers skip what they do not know.

/// The server's own parser ends earlier.
const DEPTH_MAX: usize = 500;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Token {
    /// A keyword, a name or a number.
    Word(String),
    /// In backticks.
    Name(String),
    /// In single or double quotes. With `ANSI_QUOTES`, the latter are names.
    Text(String),
    Symbol(char),
    Group(Vec<Token>),
}

/// The rest of a list of tokens.
#[derive(Clone, Copy)]
pub(super) struct Tokens<'a>(pub(super) &'a [Token]);

/// `None` for an open quote or parenthesis. The content of comments such as `/*!50100 … */` counts: the server logs those that it has
/// not run as plain ones.
pub(super) fn split(sql: &str, has_escapes: bool) -> Option<Vec<Token>> {
    let (mut rest, mut tokens, mut outer) = (sql, Vec::new(), Vec::new());
    while let Some(first) = rest.chars().next() {
        let mut after = &rest[first.len_utf8()..];
        if let Some(code) = rest.strip_prefix("/*!").or(rest.strip_prefix("/*M!")) {
            after = code.trim_start_matches(|letter: char| letter.is_ascii_digit());
        } else if let Some(comment) = rest.strip_prefix("/*") {
            after = comment.split_once("*/").map_or("", |(_, after)| after);
        } else if let Some(code) = rest.strip_prefix("*/") {
            after = code;
        } else if first == '#'
            || rest
                .strip_prefix("--")
                .is_some_and(|next| next.is_empty() || next.starts_with(char::is_whitespace))
        {
            after = rest.split_once('\n').map_or("", |(_, after)| after);
        } else if is_letter(first) {
            let word;
            (word, after) = rest.split_at(rest.find(|letter| !is_letter(letter)).unwrap_or(rest.len()));
            tokens.push(Token::Word(word.into()));
        } else {
            match first {
                '`' => tokens.push(Token::Name(quoted(&mut after, first, false)?)),
                '\'' | '"' => tokens.push(Token::Text(quoted(&mut after, first, has_escapes)?)),
                '(' if outer.len() == DEPTH_MAX => return None,
                '(' => outer.push(std::mem::take(&mut tokens)),
                ')' => {
                    let group = std::mem::replace(&mut tokens, outer.pop()?);
                    tokens.push(Token::Group(group));
                }
                ';' => {}
                _ if first.is_whitespace() => {}
                _ => tokens.push(Token::Symbol(first)),
            }
        }
        rest = after;
    }
    outer.is_empty().then_some(tokens)
}

/// Whether a name can have it without quotes.
pub(super) fn is_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "_$".contains(letter) || !letter.is_ascii()
}

/// Reads up to the closing quote.
fn quoted(rest: &mut &str, quote: char, has_escapes: bool) -> Option<String> {
    let (mut letters, mut text) = (rest.chars(), String::new());
    loop {
        match letters.next()? {
            letter if letter == quote && letters.as_str().starts_with(quote) => text.extend(letters.next()),
            letter if letter == quote => break,
            '\\' if has_escapes => match letters.next()? {
                wildcard @ ('%' | '_') => text.extend(['\\', wildcard]),
                other => text.push("0bnrtZ".find(other).map_or(other, |at| b"\0\x08\n\r\t\x1a"[at].into())),
            },
            letter => text.push(letter),
        }
    }
    *rest = letters.as_str();
    Some(text)
}

impl<'a> Tokens<'a> {
    pub(super) fn next(&mut self) -> Option<&'a Token> {
        self.0.split_off_first()
    }

    /// Takes these keywords, which have spaces between them, if all of them are next.
    pub(super) fn eat(&mut self, keywords: &str) -> bool {
        let mut rest = *self;
        let is_next = keywords.split(' ').all(
            |keyword| matches!(rest.next(), Some(Token::Word(word)) if word.eq_ignore_ascii_case(keyword)),
        );
        *self = if is_next { rest } else { *self };
        is_next
    }

    pub(super) fn eat_any(&mut self, choices: &[&str]) -> bool {
        choices.iter().any(|keywords| self.eat(keywords))
    }

    /// Whether one of these is next.
    pub(super) fn is_at(mut self, choices: &[&str]) -> bool {
        self.eat_any(choices)
    }

    pub(super) fn symbol(&mut self, symbol: char) -> bool {
        self.0.first() == Some(&Token::Symbol(symbol)) && self.next().is_some()
    }

    pub(super) fn name(&mut self) -> Option<&'a str> {
        let (Token::Word(name) | Token::Name(name) | Token::Text(name)) = self.0.first()? else {
            return None;
        };
        self.next().map(|_| name.as_str())
    }

    /// The name of a column, which can follow those of its database and its table.
    pub(super) fn column_name(&mut self) -> Option<&'a str> {
        self.symbol('.');
        let mut name = self.name()?;
        while self.symbol('.') {
            name = self.name()?;
        }
        Some(name)
    }

    /// The tokens before these keywords, or all.
    pub(super) fn before(self, keywords: &str) -> Self {
        let end = (0..self.0.len()).find(|at| Self(&self.0[*at..]).eat(keywords));
        Self(&self.0[..end.unwrap_or(self.0.len())])
    }

    pub(super) fn group(&mut self) -> Option<Self> {
        let Token::Group(inner) = self.0.first()? else { return None };
        self.next().map(|_| Self(inner))
    }

    /// The parts between commas.
    pub(super) fn parts(self) -> impl Iterator<Item = Self> {
        self.0.split(|token| *token == Token::Symbol(',')).filter(|part| !part.is_empty()).map(Self)
    }
}
