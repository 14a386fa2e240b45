//! What MQTT allows as a topic and as a filter (sections 1.5.3 and 4.7). A server answers a mistake by closing the connection.

/// Whether a packet can have this string.
pub(crate) fn is_string(text: &str) -> bool {
    let is_noncharacter = |code: u32| (0xFDD0..=0xFDEF).contains(&code) || code & 0xFFFE == 0xFFFE;
    (1..=65_535).contains(&text.len())
        && !text.contains(|letter: char| letter.is_control() || is_noncharacter(letter.into()))
}

pub(crate) fn is_topic(text: &str) -> bool {
    is_string(text) && !text.contains(['+', '#'])
}

pub(crate) fn is_filter(text: &str) -> bool {
    let is_level = |(from_end, level): (usize, &str)| {
        matches!((from_end, level), (_, "+") | (0, "#")) || !level.contains(['+', '#'])
    };
    is_string(text) && text.rsplit('/').enumerate().all(is_level)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_is_a_whole_level_of_a_filter() {
        for (texts, expected) in [
            (&["a", "/", "é//b c"][..], (true, true)),
            (&["#", "+/a/#", "$share/group/+"], (false, true)),
            (&["", "a+", "a#", "#/a", "a\0", "\u{FFFF}", &"a".repeat(65_536)], (false, false)),
        ] {
            texts
                .iter()
                .for_each(|text| assert_eq!((is_topic(text), is_filter(text)), expected, "{text:.20}"));
        }
    }
}
