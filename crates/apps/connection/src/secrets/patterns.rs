//! Recognises secrets by their surroundings: the name of a setting, the parts of a URL, `password=…` in a text. In doubt, too much is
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

/// Last words of the names of secret HTTP headers, such as `X-Auth`. In the names of settings, they are mostly harmless.
const HEADER_ENDS: &str = "key auth";
/// What separates the parts of a path and a query, and surrounds their variables.
const URL_DELIMITERS: &str = "/?&=#,${}<>\u{1}";

/// Takes the place of each byte of a reference to a config provider, so that its colons mean nothing.
const FILLER: &str = "\u{1}";

pub(super) fn is_secret_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let words = Vec::from_iter(name.split(|it: char| !it.is_ascii_alphanumeric()));
    let (joined, ends_with) =
        (words.concat(), |ends: &str| ends.split(' ').any(|end| words.last() == Some(&end)));
    joined.len() >= 3
        && (ends_with(SECRET_ENDS)
            || name.contains('-') && !name.contains('.') && ends_with(HEADER_ENDS)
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
        [in_urls(&text, "://", ':'), in_urls(&text, ":thin:", '/'), in_paths(&text), in_assignments(&text)]
            .concat();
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

/// The path segments and query values of HTTP URLs that may be tokens. Many webhooks have no other credentials than their URL.
fn in_paths(text: &str) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let is_http = |at: &usize| text[..*at].ends_with("http") || text[..*at].ends_with("https");
    for start in text.match_indices("://").map(|(at, _)| at).filter(is_http).map(|at| at + "://".len()) {
        let rest = text[start..].split("://").next().unwrap_or_default();
        let url = rest.split([' ', '\t', '\r', '\n', '"', '\'']).next().unwrap_or_default();
        let url = url.trim_end_matches(['.', ':', ';', ')']);
        let Some(path_at) = url.find(['/', '?']) else { continue };
        let (mut at, mut previous) = (start + path_at, "");
        for part in url[path_at..].split(|letter| URL_DELIMITERS.contains(letter)) {
            let (before, after) = (&text[..at], &text[at + part.len()..]);
            let is_name =
                before.ends_with(['{', '<']) || before.ends_with(['?', '&']) && after.starts_with('=');
            if !is_name && (!is_plain(part) || before.ends_with('/') && is_secret_name(previous)) {
                found.push(at..at + part.len());
            }
            (at, previous) = (at + part.len() + 1, part);
        }
    }
    found
}

/// Whether a part of a URL is too simple for a token: very short like `v1`, or one or two words in lower case.
fn is_plain(part: &str) -> bool {
    let words = Vec::from_iter(part.split(['-', '_', '.']));
    let are_words = words.iter().all(|word| word.bytes().all(|byte| byte.is_ascii_lowercase()));
    part.len() <= 4
        || part.len() <= 16 && are_words && (words.len() == 1 || words.len() == 2 && !is_secret_name(part))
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
