//! Recognises secrets by their surroundings: the name of a setting, the user in a URL, `password=…` in a text. In doubt, too much is
//! hidden. The time is linear in the length of the text.

use std::ops::Range;

/// Parts of the names of secrets, without separators.
const SECRET_PARTS: &str = "password passwd passphrase pwd secret token credential jaas userinfo authorization cookie license apikey \
    accesskey privatekey accountkey keystorekey sslkey clientkey authkey sharedkey masterkey customerkey signingkey encryptionkey keyfile";
/// Last words of the names of secrets, which are too short to be looked for inside other words.
const SECRET_ENDS: &str = "pass sas sig signature";
/// Last words of names that only describe a secret, as in `credentials.provider`.
const HARMLESS_ENDS: &str =
    "class provider source type url uri endpoint path location field fields ms seconds enable enabled";

/// Takes the place of each byte of a reference to a config provider, so that its colons mean nothing.
const FILLER: &str = "\u{1}";

pub(super) fn is_secret_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let words = Vec::from_iter(name.split(|it: char| !it.is_ascii_alphanumeric()));
    let (joined, ends_with) =
        (words.concat(), |ends: &str| ends.split(' ').any(|end| words.last() == Some(&end)));
    joined.len() >= 3
        && (ends_with(SECRET_ENDS)
            || SECRET_PARTS.split(' ').any(|part| joined.contains(part)) && !ends_with(HARMLESS_ENDS))
}

/// Whether a value is empty, or has only references such as `${env:PASSWORD}`.
pub(super) fn reveals_nothing(value: &str) -> bool {
    is_blank(&without_references(value))
}

/// The places of the secrets inside a text. They may overlap.
pub(super) fn find(text: &str) -> Vec<Range<usize>> {
    let text = without_references(text);
    let mut found =
        [in_urls(&text, "://", ':'), in_urls(&text, ":thin:", '/'), in_assignments(&text)].concat();
    found.retain(|place| !is_blank(&text[place.clone()]));
    found
}

fn is_blank(text: &str) -> bool {
    text.split(FILLER).all(|between| matches!(between.trim(), "" | ":"))
}

fn without_references(text: &str) -> String {
    let pieces =
        text.split_inclusive('}').map(|piece| match piece.rfind("${").map(|at| piece.split_at(at)) {
            Some((before, reference)) if reference.ends_with('}') && reference.contains(':') => {
                before.to_owned() + &FILLER.repeat(reference.len())
            }
            _ => piece.to_owned(),
        });
    pieces.collect()
}

/// The passwords in `://USER:PASSWORD@`, or in Oracle's `:thin:USER/PASSWORD@`. A user without a password may be a token.
fn in_urls(text: &str, opening: &str, separator: char) -> Vec<Range<usize>> {
    let password = |(at, _)| {
        let start = at + opening.len();
        let url: &str = text[start..].split(opening).next()?.split_whitespace().next()?;
        let (login, _) = url.rsplit_once('@').filter(|_| text[start..].starts_with(url))?;
        let (user, password) = login.split_once(separator).unwrap_or((login, login));
        // In `host:5432/shop?user=ann@example.com`, the @ ends no login.
        let has_port =
            password.split_once(['/', ';', '?']).is_some_and(|(port, _)| port.parse::<u16>().is_ok());
        let end = start + login.len();
        (!has_port && !user.contains(['/', ';', '?'])).then_some(end - password.len()..end)
    };
    text.match_indices(opening).filter_map(password).collect()
}

/// The values in `NAME=VALUE`, `NAME: VALUE` and `"NAME": "VALUE"`.
fn in_assignments(text: &str) -> Vec<Range<usize>> {
    let (mut found, mut from) = (Vec::new(), 0);
    while let Some(sign) = text[from..].find(['=', ':']).map(|at| from + at) {
        let left = text[..sign].trim_end_matches([' ', '"', '\'', '\\']);
        let before = left.trim_end_matches(|it: char| it.is_ascii_alphanumeric() || "._-".contains(it));
        let name = &left[before.len()..];
        // A colon also follows hosts, and the classes and files in a trace.
        let is_prose =
            text[left.len()..].starts_with(':') && (name.contains('.') || before.ends_with(['/', '@']));
        from = sign + 1;
        if !is_prose && is_secret_name(name) {
            let value = value_at(text, from, before.chars().next_back());
            from = value.end;
            found.push(value);
        }
    }
    found
}

/// `separator` stands before the name, and tells what ends a value without quotes.
fn value_at(text: &str, from: usize, separator: Option<char>) -> Range<usize> {
    let rest = text[from..].trim_start_matches(' ');
    let (opening, ends) = match (rest.chars().next(), separator) {
        (Some('"'), _) => (1, "\""),
        (Some('\''), _) => (1, "'"),
        (Some('{'), _) => (0, "\n"),
        (_, Some('?' | '&')) => (0, "& \n"),
        (_, Some(';')) => (0, ";\n"),
        _ => (0, "\n"),
    };
    let (start, mut is_escaped) = (text.len() - rest.len() + opening, false);
    let length = text[start..].find(|letter| {
        let is_end = !is_escaped && ends.contains(letter);
        is_escaped = !is_escaped && letter == '\\';
        is_end
    });
    start..length.map_or(text.len(), |length| start + length)
}
