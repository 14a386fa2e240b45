//! The addresses in `$schema`, `$id` and `$ref` (RFC 3986). They are only names: nothing is fetched.

/// A version of JSON Schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Draft {
    V4,
    V6,
    V7,
    V2019,
    V2020,
}

impl Draft {
    /// The draft that has a meta-schema at this address, and the address without scheme and host.
    pub fn of_meta_schema(uri: &str) -> Option<(Self, &str)> {
        let path =
            uri.strip_prefix("http://").or(uri.strip_prefix("https://"))?.strip_prefix("json-schema.org/")?;
        let file = split_fragment(path).0;
        let draft = match file.split_once("meta/").map(|(folder, _)| folder).or(file.strip_suffix("schema"))?
        {
            "" | "draft-04/" => Self::V4,
            "draft-06/" => Self::V6,
            "draft-07/" => Self::V7,
            "draft/2019-09/" => Self::V2019,
            "draft/2020-12/" => Self::V2020,
            _ => return None,
        };
        Some((draft, path.trim_end_matches('#')))
    }

    pub fn id_keyword(self) -> &'static str {
        if self == Self::V4 { "id" } else { "$id" }
    }
}

/// The parts before and after `#`.
pub fn split_fragment(uri: &str) -> (&str, &str) {
    uri.split_once('#').unwrap_or((uri, ""))
}

/// The address that `relative` means in a document at `base`, which may be relative or empty itself.
pub fn resolve(base: &str, relative: &str) -> String {
    let [base_scheme, base_host, base_path] = parts(base.split_once('?').map_or(base, |(before, _)| before));
    let base_folder = match base_path.rfind('/') {
        Some(slash) => &base_path[..=slash],
        None if base_host.is_empty() => "",
        None => "/",
    };
    let [scheme, host, folder, path] = match parts(relative) {
        ["", "", path] if path.starts_with('/') => [base_scheme, base_host, "", path],
        ["", "", path] if path.starts_with('?') => [base_scheme, base_host, base_path, path],
        ["", "", path] => [base_scheme, base_host, base_folder, path],
        ["", host, path] => [base_scheme, host, "", path],
        [scheme, host, path] => [scheme, host, "", path],
    };
    [scheme, host, &without_dots(&[folder, path].concat())].concat()
}

/// The scheme with its colon, the host with its two slashes, and the rest.
fn parts(uri: &str) -> [&str; 3] {
    let colon = uri.find([':', '/', '?']).filter(|at| uri[*at..].starts_with(':'));
    let (scheme, rest) = uri.split_at(colon.map_or(0, |at| at + 1));
    let host_length = rest.strip_prefix("//").map_or(0, |host| 2 + host.find('/').unwrap_or(host.len()));
    [scheme, &rest[..host_length], &rest[host_length..]]
}

fn without_dots(path: &str) -> String {
    let mut segments = Vec::new();
    for segment in path.split('/') {
        match (segment, segments.as_slice()) {
            (".", _) | ("..", [""]) => {}
            ("..", [.., last]) if *last != ".." => segments.truncate(segments.len() - 1),
            _ => segments.push(segment),
        }
    }
    segments.join("/")
}

/// Replaces escapes such as `%20`. A `%` that begins no escape stays.
pub fn decode(fragment: &str) -> String {
    let mut pieces = fragment.split('%');
    let mut bytes = Vec::from(pieces.next().unwrap_or_default());
    for piece in pieces {
        let escaped = piece.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok());
        bytes.push(escaped.unwrap_or(b'%'));
        bytes.extend_from_slice(&piece.as_bytes()[if escaped.is_some() { 2 } else { 0 }..]);
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
