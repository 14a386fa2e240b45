//! Suggestions for misspelled names.

/// The candidate that is most similar to `name`; `None` if more than a third differs.
///
/// A long `name` is only compared with candidates of about the same length.
pub fn nearest<'a>(name: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let is_of_like_length =
        |candidate: &&str| candidate.len().abs_diff(name.len()) * 3 <= candidate.len().min(name.len());
    candidates
        .into_iter()
        .filter(is_of_like_length)
        .map(|candidate| (strsim::osa_distance(name, candidate), candidate))
        .min_by_key(|(distance, _)| *distance)
        .filter(|(distance, candidate)| *distance * 3 <= candidate.len().min(name.len()))
        .map(|(_, candidate)| candidate)
}

/// The end of a sentence about an unknown name.
pub fn or_nearest(nearest: Option<&str>) -> String {
    nearest.map_or_else(String::new, |nearest| format!("; did you mean {nearest}?"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slip_is_found_and_another_name_is_not() {
        let groups = ["payments", "readers"];
        assert_eq!(nearest("paymnets", groups), Some("payments"));
        assert_eq!(nearest("reader", groups), Some("readers"));
        assert_eq!(nearest("console-consumer-1", groups), None);
        assert_eq!(nearest("payments", []), None);
        assert_eq!(nearest("lcoal", ["local"]), Some("local"), "two letters in the wrong order are one slip");
        assert_eq!(nearest("laocl", ["local"]), None);
    }
}
