//! Options of one letter, by the rules of GNU's `getopt`: they may be bundled, a value may be attached, and operands may
//! stand between them.

/// A part of the command line.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Item<'a> {
    /// A letter, and its value; empty if it takes none.
    Option(u8, &'a [u8]),
    /// A letter that takes a value, at the end.
    WithoutValue(u8),
    /// A word such as `--help`.
    Long(&'a [u8]),
    Operand(&'a [u8]),
}

/// The parts of a command line, in their order. `with_values` are the letters that take a value.
pub(crate) fn items<'a>(words: &'a [Vec<u8>], with_values: &[u8]) -> Vec<Item<'a>> {
    let (mut items, mut words) = (Vec::new(), words.iter().map(Vec::as_slice));
    while let Some(word) = words.next() {
        let mut letters: &[u8] = &[];
        match word {
            b"--" => items.extend(words.by_ref().map(Item::Operand)),
            [b'-', b'-', ..] => items.push(Item::Long(word)),
            [b'-', _, ..] => letters = &word[1..],
            _ => items.push(Item::Operand(word)),
        }
        while let [letter, rest @ ..] = letters {
            if with_values.contains(letter) {
                let value = if rest.is_empty() { words.next() } else { Some(rest) };
                items.push(value.map_or(Item::WithoutValue(*letter), |value| Item::Option(*letter, value)));
                break;
            }
            items.push(Item::Option(*letter, &[]));
            letters = rest;
        }
    }
    items
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(line: &str, expected: &[Item<'_>]) {
        let words: Vec<Vec<u8>> = line.split(' ').map(Vec::from).collect();
        assert_eq!(items(&words, b"to"), expected);
    }

    #[test]
    fn letters_are_bundled_up_to_the_first_with_a_value() {
        check(
            "-eqtq -o -1",
            &[
                Item::Option(b'e', b""),
                Item::Option(b'q', b""),
                Item::Option(b't', b"q"),
                Item::Option(b'o', b"-1"),
            ],
        );
        check("--help -t", &[Item::Long(b"--help"), Item::WithoutValue(b't')]);
    }

    #[test]
    fn operands_stand_anywhere_and_follow_two_dashes() {
        check(
            "a -e - -- -q",
            &[Item::Operand(b"a"), Item::Option(b'e', b""), Item::Operand(b"-"), Item::Operand(b"-q")],
        );
    }
}
