//! Texts as Java reads them.

/// The parts that Java's `split` keeps.
pub fn without_empty_end(mut parts: Vec<&str>) -> Vec<&str> {
    if parts.len() > 1 {
        parts.truncate(parts.iter().rposition(|part| !part.is_empty()).map_or(0, |last| last + 1));
    }
    parts
}

/// Whether a property is switched on.
pub fn is_true(value: Option<&str>) -> bool {
    value.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}
