//! The header `Link` (RFC 8288).

use web::client::header::{HeaderMap, LINK};

/// The target of the link to the next page.
pub(super) fn next(headers: &HeaderMap) -> Option<&str> {
    let lines = headers.get_all(LINK).iter().filter_map(|line| line.to_str().ok());
    let mut links = lines.flat_map(|line| line.split('<')).filter_map(|link| link.split_once('>'));
    links.find(|(_, parameters)| parameters.split([';', ',']).any(is_next)).map(|(target, _)| target)
}

fn is_next(parameter: &str) -> bool {
    parameter.split_once('=').is_some_and(|(name, kinds)| {
        name.trim().eq_ignore_ascii_case("rel")
            && kinds.split([' ', '"']).any(|kind| kind.eq_ignore_ascii_case("next"))
    })
}
