//! Splits the text of a filter into tokens.

use crate::errors::ParseError;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Token<'a> {
    Name(&'a str),
    /// The name of a field between backticks.
    QuotedName(&'a str),
    /// Punctuation, or `in`.
    Symbol(&'a str),
    /// Without its sign, which decides whether it is in range.
    Int(u64),
    Uint(u64),
    Double(f64),
    Text(String),
    Bytes(Vec<u8>),
    End,
}

/// A token and the text after it, or what is wrong.
type Scanned<'a> = Result<(Token<'a>, &'a str), &'static str>;

/// The tokens with their positions in bytes. The last one is [`Token::End`].
pub(crate) fn split(text: &str) -> Result<Vec<(usize, Token<'_>)>, ParseError> {
    let mut tokens = Vec::new();
    let mut rest = text;
    loop {
        rest = rest.trim_ascii_start();
        let position = text.len() - rest.len();
        if rest.is_empty() {
            tokens.push((position, Token::End));
            return Ok(tokens);
        } else if rest.starts_with("//") {
            rest = rest.trim_start_matches(|letter| letter != '\n');
        } else {
            let (token, after) = token(rest).map_err(|reason| ParseError::new(text, position, reason))?;
            tokens.push((position, token));
            rest = after;
        }
    }
}

fn token(text: &str) -> Scanned<'_> {
    let (word, rest) = split_while(text, |byte| byte.is_ascii_alphanumeric() || *byte == b'_');
    let prefix = word.to_ascii_lowercase();
    if rest.starts_with(['"', '\'']) && matches!(&*prefix, "" | "r" | "b" | "br") {
        return quoted(&prefix, rest);
    }
    let (symbol, rest) = match text.as_bytes() {
        [b'0'..=b'9', ..] | [b'.', b'0'..=b'9', ..] => return number(text),
        _ if word == "in" => (word, rest),
        _ if !word.is_empty() => return Ok((Token::Name(word), rest)),
        [b'`', ..] => {
            let (name, rest) = text[1..].split_once('`').ok_or("the closing backtick is missing")?;
            return Ok((Token::QuotedName(name), rest));
        }
        [b'=' | b'!' | b'<' | b'>', b'=', ..] | [b'&', b'&', ..] | [b'|', b'|', ..] => text.split_at(2),
        [first, ..] if b"()[]{}.,?:+-*/%!<>".contains(first) => text.split_at(1),
        [b'=', ..] => return Err("unexpected `=`; equality is `==`"),
        _ => return Err("unexpected character"),
    };
    Ok((Token::Symbol(symbol), rest))
}

fn number(text: &str) -> Scanned<'_> {
    if let Some(digits) = text.strip_prefix("0x") {
        return integer(split_while(digits, u8::is_ascii_hexdigit), 16);
    }
    let whole = split_while(text, u8::is_ascii_digit);
    let mut rest = whole.1;
    if let Some(after) = rest.strip_prefix('.').and_then(after_digits) {
        rest = after;
    }
    let exponent =
        rest.strip_prefix(['e', 'E']).map(|signed| signed.strip_prefix(['+', '-']).unwrap_or(signed));
    if let Some(after) = exponent.and_then(after_digits) {
        rest = after;
    }
    if rest.len() == whole.1.len() {
        return integer(whole, 10);
    }
    let number = text[..text.len() - rest.len()].parse().ok().filter(|number: &f64| number.is_finite());
    Ok((Token::Double(number.ok_or("the number is out of range")?), rest))
}

fn integer<'a>((digits, rest): (&str, &'a str), radix: u32) -> Scanned<'a> {
    let number = u64::from_str_radix(digits, radix).map_err(|_| "not a number of at most 64 bits")?;
    Ok(rest.strip_prefix(['u', 'U']).map_or((Token::Int(number), rest), |rest| (Token::Uint(number), rest)))
}

/// A string or bytes. `text` starts with the quote, and `prefix` is in lower case.
fn quoted<'a>(prefix: &str, text: &'a str) -> Scanned<'a> {
    let is_triple = text.starts_with("'''") || text.starts_with("\"\"\"");
    let (quote, mut rest) = text.split_at(if is_triple { 3 } else { 1 });
    let is_bytes = prefix.contains('b');
    let mut content = Vec::new();
    while !rest.starts_with(quote) {
        let next = rest.chars().next().filter(|letter| is_triple || !matches!(letter, '\n' | '\r'));
        let mut letter = next.ok_or("the closing quote is missing")?;
        rest = &rest[letter.len_utf8()..];
        if letter == '\\' && !prefix.contains('r') {
            const INVALID: &str = "invalid escape in this string; write a backslash as \\\\, or use r'…'";
            if is_bytes && rest.starts_with(['u', 'U']) {
                return Err(INVALID);
            }
            (letter, rest) = escape(rest).ok_or(INVALID)?;
            if is_bytes {
                content.push(letter as u8);
                continue;
            }
        }
        content.extend(letter.encode_utf8(&mut [0; 4]).as_bytes());
    }
    let token =
        if is_bytes { Token::Bytes(content) } else { Token::Text(String::from_utf8_lossy(&content).into()) };
    Ok((token, &rest[quote.len()..]))
}

/// The character that the text after a backslash stands for, and the rest.
fn escape(text: &str) -> Option<(char, &str)> {
    let first = text.chars().next()?;
    let (start, end, radix) = match first {
        'x' | 'X' => (1, 3, 16),
        'u' => (1, 5, 16),
        'U' => (1, 9, 16),
        '0'..='3' => (0, 3, 8),
        _ => {
            let at = "abfnrtv\\?\"'`".find(first)?;
            return Some((b"\x07\x08\x0c\n\r\t\x0b\\?\"'`"[at].into(), &text[1..]));
        }
    };
    let code = text
        .get(start..end)?
        .chars()
        .try_fold(0, |code, digit| Some(code * radix + digit.to_digit(radix)?))?;
    Some((char::from_u32(code)?, &text[end..]))
}

/// The text after at least one digit.
fn after_digits(text: &str) -> Option<&str> {
    let (digits, rest) = split_while(text, u8::is_ascii_digit);
    (!digits.is_empty()).then_some(rest)
}

/// `is_part` must accept only ASCII.
fn split_while(text: &str, is_part: fn(&u8) -> bool) -> (&str, &str) {
    text.split_at(text.bytes().take_while(is_part).count())
}
