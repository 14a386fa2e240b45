//! Keeps a secret in the query of the URL out of stored links. Many services repeat the whole query in their link to the next page, and
//! that link is an offset, which users can read and which outlasts a change of the secret.

use percent_encoding::percent_decode_str;

/// Stands for the value in the connector's URL. If that value may be a filter instead of a secret, its [`digest`] follows.
const CONFIGURED: &str = "~configured";
/// Parameters that are certainly secrets: a link outlasts their change.
const SECRET_NAMES: [&str; 6] = ["appid", "auth", "key", "pass", "pwd", "sig"];
const SECRET_ENDINGS: [&str; 5] = ["apikey", "password", "secret", "signature", "token"];
/// Parameters that may be secrets, like `auth_code`, or filters, like `author`.
const SECRET_WORDS: [&str; 10] =
    ["auth", "appid", "code", "cred", "key", "pass", "pwd", "secret", "sig", "token"];
/// From this length on, a run of letters and digits is a secret under any name.
const TOKEN_LENGTH_MIN: usize = 12;

/// The link without the secrets of `url`.
pub(super) fn hide(link: &str, url: &str) -> String {
    with_values(link, |name, value| {
        let is_configured = value_in(url, name).is_some_and(|own| decoded(own) == decoded(value));
        Some(match is_configured {
            true if is_secret(name) => CONFIGURED.into(),
            true if may_be_secret(name, value) => format!("{CONFIGURED}{}", digest(value)),
            _ => value.into(),
        })
    })
}

/// The link with the present secrets of `url`. Those that `url` no longer has are left out.
pub(super) fn restore(link: &str, url: &str) -> String {
    with_values(link, |name, value| {
        Some(if value.starts_with(CONFIGURED) { value_in(url, name)? } else { value }.into())
    })
}

/// Whether a hidden value that may be a filter has changed in `url`. The link's number of a page would then skip items.
pub(super) fn is_outdated(link: &str, url: &str) -> bool {
    let pairs = link.split_once('?').into_iter().flat_map(|(_, query)| query.split('&'));
    pairs.filter_map(|pair| pair.split_once('=')).any(|(name, value)| {
        let stored = value.strip_prefix(CONFIGURED).filter(|stored| !stored.is_empty());
        stored.is_some_and(|stored| value_in(url, name).is_none_or(|own| digest(own) != stored))
    })
}

/// Sixteen bits: enough to notice a change, and too few to find a secret.
fn digest(value: &str) -> String {
    let sum = decoded(value).iter().fold(0_u32, |sum, byte| (sum * 257 + u32::from(*byte)) % 65_521);
    format!("-{sum:04x}")
}

fn is_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase().replace(['_', '-'], "");
    SECRET_NAMES.contains(&name.as_str()) || SECRET_ENDINGS.iter().any(|ending| name.ends_with(ending))
}

/// Other parameters stay as they are: with another size of pages, a stored number of a page would skip items.
fn may_be_secret(name: &str, value: &str) -> bool {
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

fn with_values(link: &str, change: impl Fn(&str, &str) -> Option<String>) -> String {
    let Some((path, query)) = link.split_once('?') else { return link.into() };
    let pairs = query.split('&').filter_map(|pair| match pair.split_once('=') {
        Some((name, value)) => Some(format!("{name}={}", change(name, value)?)),
        None => Some(pair.into()),
    });
    format!("{path}?{}", Vec::from_iter(pairs).join("&"))
}
