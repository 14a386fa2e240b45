//! The choice of a media type by the header `Accept` (RFC 9110, section 12.5.1).

/// The offer with the highest weight in these values of the header. Among equal ones, an offer that is named wins over one that only
/// matches a wildcard, and then the first offer wins.
pub(crate) fn choose<'a>(headers: &[&str], offers: &[&'a str]) -> Option<&'a str> {
    let ranges =
        || headers.iter().flat_map(|header| header.split(',')).filter(|range| !range.trim().is_empty());
    if ranges().next().is_none() {
        return offers.first().copied();
    }
    let ranked = offers.iter().rev().filter_map(|offer| {
        let (precision, weight) = ranges().filter_map(|range| matched(range, offer)).max()?;
        (weight > 0).then_some(((weight, precision), *offer))
    });
    ranked.max_by_key(|(rank, _)| *rank).map(|(_, offer)| offer)
}

/// How precisely a range names the offer, and the range's weight in thousandths; `None` if the range does not match.
fn matched(range: &str, offer: &str) -> Option<(u8, u16)> {
    let mut parts = range.split(';').map(str::trim);
    let precision = match parts.next()? {
        // Java's HttpURLConnection sends the short form.
        "*/*" | "*" => 0,
        name if name.eq_ignore_ascii_case(offer) => 2,
        name if name.strip_suffix("/*")?.eq_ignore_ascii_case(offer.split('/').next()?) => 1,
        _ => return None,
    };
    let weight = parts.find_map(|part| part.strip_prefix(['q', 'Q'])?.strip_prefix('=')?.parse::<f32>().ok());
    Some((precision, (weight.unwrap_or(1.0).clamp(0.0, 1.0) * 1000.0).round() as u16))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_most_precise_range_gives_an_offer_its_weight() {
        let (json, events) = ("application/json", "text/event-stream");
        for (header, expected) in [
            ("", Some(json)),
            ("*/*", Some(json)),
            ("text/html, *; q=.2", Some(json)),
            ("text/event-stream, application/json", Some(json)),
            ("TEXT/*", Some(events)),
            ("text/event-stream, */*", Some(events)),
            ("application/json; charset=utf-8; q=0.5, text/*;q=0.6", Some(events)),
            ("*/*, application/json;q=0", Some(events)),
            ("image/png, ;, */*;q=0", None),
        ] {
            assert_eq!(choose(&[header], &[json, events]), expected, "{header}");
        }
    }
}
