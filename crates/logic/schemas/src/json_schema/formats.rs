//! The values of `format` that Confluent's REST Proxy checks, in drafts 4 to 7. No list of top-level domains is consulted.

use core::net::{Ipv4Addr, Ipv6Addr};

use types::rfc3339;

use super::pattern::is_malformed;

/// A format of texts.
#[derive(Debug)]
pub struct TextFormat {
    pub name: &'static str,
    /// The number of the first draft with this meaning of the name.
    since_draft: u8,
    /// Takes linear time.
    pub accepts: fn(&str) -> bool,
}

static FORMATS: [TextFormat; 15] = [
    TextFormat::new("date-time", 4, is_instant),
    TextFormat::new("email", 4, is_email),
    TextFormat::new("hostname", 4, is_host_name),
    TextFormat::new("ipv4", 4, |text| text.parse::<Ipv4Addr>().is_ok()),
    TextFormat::new("ipv6", 4, |text| text.parse::<Ipv6Addr>().is_ok()),
    TextFormat::new("uri", 4, is_reference),
    TextFormat::new("uri", 6, |text| {
        is_reference(text) && (scheme(text).is_some() || text.starts_with("//"))
    }),
    TextFormat::new("uri", 7, |text| is_reference(text) && scheme(text).is_some()),
    TextFormat::new("uri-reference", 6, is_reference),
    TextFormat::new("uri-template", 6, is_template),
    TextFormat::new("json-pointer", 6, is_pointer),
    TextFormat::new("relative-json-pointer", 7, is_relative_pointer),
    TextFormat::new("date", 7, |text| rfc3339::days(text).is_some()),
    TextFormat::new("time", 7, |text| is_instant(&format!("1970-01-01T{text}"))),
    TextFormat::new("regex", 7, |text| !is_malformed(text)),
];

impl TextFormat {
    /// `None` if the draft with this number has no such format.
    pub fn named(name: &str, draft: u8) -> Option<&'static Self> {
        FORMATS.iter().rfind(|format| format.name == name && format.since_draft <= draft)
    }

    const fn new(name: &'static str, since_draft: u8, accepts: fn(&str) -> bool) -> Self {
        Self { name, since_draft, accepts }
    }
}

fn is_instant(text: &str) -> bool {
    rfc3339::strict_instant(text).is_some_and(|time| time.is_exact)
}

fn is_email(text: &str) -> bool {
    let Some((user, host)) = text.rsplit_once('@') else { return false };
    let is_special = |sign: char| sign.is_control() || " ()<>@,;:\\\"[]".contains(sign);
    let is_quoted = user.len() > 1 && user.starts_with('"') && user.ends_with('"');
    let is_user = is_quoted || user.split('.').all(|word| !word.is_empty() && !word.contains(is_special));
    let is_host = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        Some(address) => address.parse::<core::net::IpAddr>().is_ok(),
        None => is_host_name(host) && !host.ends_with('.'),
    };
    is_user && is_host && user.chars().count() <= 64
}

fn is_host_name(text: &str) -> bool {
    let is_label = |label: &str| {
        (1..=63).contains(&label.chars().count())
            && label.trim_matches('-') == label
            && label.chars().all(|sign| sign.is_ascii_alphanumeric() || sign == '-' || !sign.is_ascii())
    };
    text.chars().count() <= 253 && text.strip_suffix('.').unwrap_or(text).split('.').all(is_label)
}

fn scheme(uri: &str) -> Option<&str> {
    uri.split_once(':').map(|(scheme, _)| scheme).filter(|scheme| !scheme.contains(['/', '?', '#']))
}

fn is_reference(text: &str) -> bool {
    let is_scheme = |scheme: &str| {
        scheme.starts_with(|first: char| first.is_ascii_alphabetic())
            && scheme.chars().all(|sign| sign.is_ascii_alphanumeric() || "+-.".contains(sign))
    };
    let is_escape = |after: &str| after.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
    !text.contains(|sign: char| sign.is_control() || sign.is_whitespace() || "\"<>\\^`{|}".contains(sign))
        && scheme(text).is_none_or(is_scheme)
        && text.split('%').skip(1).all(is_escape)
        && text.matches('#').count() <= 1
}

fn is_template(text: &str) -> bool {
    let mut closings = text.split('{').map(|part| part.matches('}').count());
    closings.next() == Some(0) && closings.all(|count| count == 1) && !text.contains("{}")
}

fn is_pointer(text: &str) -> bool {
    text.is_empty()
        || text.starts_with('/') && text.split('~').skip(1).all(|after| after.starts_with(['0', '1']))
}

fn is_relative_pointer(text: &str) -> bool {
    let rest = text.strip_prefix('0').unwrap_or(text.trim_start_matches(|sign: char| sign.is_ascii_digit()));
    rest.len() < text.len() && (rest == "#" || is_pointer(rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_format_tells_its_texts_from_others() {
        for (name, right, wrong) in [
            ("date-time", "2026-03-04T12:00:00.5+01:00", ["yesterday", "2026-03-04T12:00:00"]),
            ("date", "2000-02-29", ["2000-13-01", "20000229"]),
            ("time", "12:00:00Z", ["12:00:00", "25:00:00Z"]),
            ("email", "o'brien+a.b@example.com", ["nobody", "a..b@example.com"]),
            ("hostname", "a-1.example.com", ["a_b", "-a.example.com"]),
            ("ipv4", "192.0.2.1", ["192.0.2", "192.0.2.256"]),
            ("ipv6", "2001:db8::1", [":::", "192.0.2.1"]),
            ("uri", "urn:a%20b?c#d", ["/a:b", "urn:a b"]),
            ("uri-reference", "../a", ["%2", "1:a"]),
            ("uri-template", "/a/{b}{?c}", ["{a", "a}"]),
            ("json-pointer", "/a~1b", ["a", "/~2"]),
            ("relative-json-pointer", "10#", ["/a", "01/a"]),
            ("regex", "(?!a)b+", ["(a", "[a"]),
        ] {
            let accepts = TextFormat::named(name, 7).unwrap().accepts;
            assert_eq!((accepts(right), wrong.map(accepts)), (true, [false; 2]), "{name}");
        }
        assert!(TextFormat::named("date", 6).is_none());
    }
}
