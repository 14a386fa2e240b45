//! The spellings of numbers and of names.

use crate::tree::{Form, Node};

pub(crate) fn names_float(text: &str) -> bool {
    matches!(text, "NaN" | "Infinity" | "-Infinity")
}

/// A number without the zeros at the end of its fraction.
pub(crate) fn shortest(digits: &str) -> &str {
    if digits.contains('.') { digits.trim_end_matches('0').trim_end_matches('.') } else { digits }
}

/// Whether a `Number` keeps all digits of a decimal.
pub(crate) fn fits_number(digits: &str) -> bool {
    digits.parse::<i64>().is_ok()
        || digits.parse::<u64>().is_ok()
        || digits.parse::<f64>().is_ok_and(|float| float.to_string() == shortest(digits))
}

/// The field in snake case for which Protobuf's JSON has this name, unless the name itself is a field.
pub(crate) fn field_of<'a>(name: &Node<'_>, fields: &[&'a str]) -> Option<Node<'a>> {
    let Form::Text(name) = &name.form else { return None };
    if fields.contains(&&**name) {
        return None;
    }
    let in_camel_case = |field: &'a str| {
        let letters = field.bytes().zip([0].into_iter().chain(field.bytes())).filter(|it| it.0 != b'_');
        letters.map(|(letter, before)| if before == b'_' { letter.to_ascii_uppercase() } else { letter })
    };
    fields.iter().find(|field| in_camel_case(field).eq(name.bytes())).map(|field| Node::text(*field))
}
