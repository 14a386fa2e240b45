//! Keeps a secret in the query of the URL out of stored links. Many services repeat the whole query in their link to the next page, and
//! that link is an offset, which users can read and which outlasts a change of the secret.

use percent_encoding::percent_decode_str;

/// Stands for the value in the connector's URL.
const CONFIGURED: &str = "~configured";
const SECRET_WORDS: [&str; 10] =
    ["auth", "appid", "code", "cred", "key", "pass", "pwd", "secret", "sig", "token"];
/// From this length on, a run of letters and digits is a secret under any name.
const TOKEN_LENGTH_MIN: usize = 12;

/// The link without the secrets of `url`.
pub(super) fn hide(link: &str, url: &str) -> String {
    with_values(link, |name, value| {
        let is_same = |own| decoded(own) == decoded(value);
        Some(if is_secret(name, value) && value_in(url, name).is_some_and(is_same) {
            CONFIGURED
        } else {
            value
        })
    })
}

/// The link with the present secrets of `url`. Those that `url` no longer has are left out.
pub(super) fn restore(link: &str, url: &str) -> String {
    with_values(link, |name, value| if value == CONFIGURED { value_in(url, name) } else { Some(value) })
}

/// Other parameters stay as they are: with another size of pages, a stored number of a page would skip items.
fn is_secret(name: &str, value: &str) -> bool {
    let is_token = |run: &[u8]| {
        run.len() >= TOKEN_LENGTH_MIN
            && run.iter().any(u8::is_ascii_digit)
            && run.iter().any(u8::is_ascii_alphabetic)
    };
    SECRET_WORDS.iter().any(|word| name.to_ascii_lowercase().contains(word))
        || decoded(value).split(|byte| !byte.is_ascii_alphanumeric()).any(is_token)
}

/// Users paste Base64 with its plus signs, which a service can take for spaces.
fn decoded(value: &str) -> Vec<u8> {
    percent_decode_str(value).map(|byte| if byte == b'+' { b' ' } else { byte }).collect()
}

fn value_in<'a>(url: &'a str, name: &str) -> Option<&'a str> {
    url.split_once('?')?.1.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

fn with_values<'a>(link: &'a str, change: impl Fn(&'a str, &'a str) -> Option<&'a str>) -> String {
    let Some((path, query)) = link.split_once('?') else { return link.into() };
    let pairs = query.split('&').filter_map(|pair| match pair.split_once('=') {
        Some((name, value)) => Some(format!("{name}={}", change(name, value)?)),
        None => Some(pair.into()),
    });
    format!("{path}?{}", Vec::from_iter(pairs).join("&"))
}
