//! Options and their values, as they were written.

use std::slice;

/// One option, such as `(rules).string.min_len = 1`.
#[derive(Clone, Debug)]
pub(super) struct Setting {
    /// The first part of the name. The name of an extension has its parentheses.
    pub name: String,
    /// The other parts.
    pub path: Vec<String>,
    pub value: Value,
}

impl Setting {
    pub fn new(name: &str, value: Value) -> Self {
        Self { name: name.to_owned(), path: Vec::new(), value }
    }

    /// The value of the first part of the name: `a.b = 1` means `a = { b: 1 }`.
    pub fn whole_value(&self) -> Value {
        let key =
            |part: &String| extension_name(part).map_or_else(|| part.clone(), |name| format!("[{name}]"));
        self.path.iter().rfold(self.value.clone(), |inner, part| Value::Message(vec![(key(part), inner)]))
    }
}

/// A value in Protobuf's text format.
#[derive(Clone, Debug)]
pub(super) enum Value {
    /// A number or a name, with its sign.
    Word(String),
    /// A string without escapes, which need not be UTF-8.
    Text(Vec<u8>),
    /// No item is a list.
    List(Vec<Self>),
    /// The name of an extension has its brackets.
    Message(Vec<(String, Self)>),
}

impl Value {
    /// The items of a list, or else the value alone.
    pub fn items(&self) -> &[Self] {
        if let Self::List(items) = self { items } else { slice::from_ref(self) }
    }

    /// The members of a message; none for another value.
    pub fn into_members(self) -> Vec<(String, Self)> {
        if let Self::Message(members) = self { members } else { Vec::new() }
    }

    pub fn into_items(self) -> Vec<Self> {
        if let Self::List(items) = self { items } else { vec![self] }
    }
}

pub(super) fn setting<'a>(options: &'a [Setting], name: &str) -> Option<&'a Value> {
    options.iter().rfind(|option| option.name == name).map(|option| &option.value)
}

pub(super) fn flag(options: &[Setting], name: &str) -> Option<bool> {
    if let Value::Word(word) = setting(options, name)? { word.parse().ok() } else { None }
}

/// The name between parentheses or brackets.
pub(super) fn extension_name(name: &str) -> Option<&str> {
    name.strip_prefix(['(', '['])?.strip_suffix([')', ']'])
}

/// Reads a decimal, hexadecimal or octal integer.
pub(super) fn integer(word: &str) -> Option<i128> {
    let (sign, digits) = word.strip_prefix('-').map_or((1, word), |digits| (-1, digits));
    let (radix, digits) = match digits.as_bytes() {
        [b'0', b'x' | b'X', ..] => (16, &digits[2..]),
        [b'0', ..] => (8, digits),
        _ => (10, digits),
    };
    Some(sign * i128::from(u64::from_str_radix(digits, radix).ok()?))
}

/// A hexadecimal or octal integer in decimal digits, and any other word as it is.
pub(super) fn decimal(word: &str) -> String {
    // The sign of zero counts in a float.
    integer(word).filter(|_| word != "-0").map_or_else(|| word.to_owned(), |number| number.to_string())
}
