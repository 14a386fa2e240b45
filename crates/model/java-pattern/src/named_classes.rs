//! Classes with names, such as `\w` and `\p{Alnum}`. Each translation is valid both inside and outside of brackets.

use crate::reader::Flags;

/// A class without members.
pub(crate) const NOTHING: &str = r"[^\s\S]";

/// POSIX's classes, with their members under `(?U)` or after `Is`. Otherwise they contain only ASCII.
const POSIX: [(&str, &str); 13] = [
    ("Alnum", r"\p{Alphabetic}\d"),
    ("Alpha", r"\p{Alphabetic}"),
    ("Blank", r"\p{Zs}\t"),
    ("Cntrl", r"\p{Cc}"),
    ("Digit", r"\d"),
    ("Graph", r"[^\p{Z}\p{Cc}\p{Cn}]"),
    ("Lower", r"\p{Lowercase}"),
    ("Print", r"[^\p{Zl}\p{Zp}\p{Cc}\p{Cn}]"),
    ("Punct", r"\p{P}"),
    ("Space", r"\s"),
    ("Upper", r"\p{Uppercase}"),
    ("Word", r"\w"),
    ("XDigit", r"\p{Hex_Digit}\d"),
];

/// The class that a backslash and `letter` name, if any.
pub(crate) fn predefined(letter: char, flags: Flags) -> Option<String> {
    let members = match letter.to_ascii_lowercase() {
        'd' | 's' | 'w' if flags.unicode_character_class => return Some(format!(r"\{letter}")),
        'd' => "[:digit:]",
        's' => "[:space:]",
        'w' => "[:word:]",
        'h' => r"\t\p{Zs}\x{180E}",
        'v' => r"\n-\r\u0085\u2028\u2029",
        _ => return None,
    };
    Some(bracketed(letter, members))
}

/// The class `\p{name}` or `\P{name}`; `letter` says which. The engine refuses names that nobody knows.
pub(crate) fn property(letter: char, name: &str, flags: Flags) -> String {
    let is_unicode = flags.unicode_character_class || name.starts_with("Is");
    let name = match name.strip_prefix("Is").unwrap_or(name) {
        "Lower" | "Upper" if flags.case_insensitive && !is_unicode => "Alpha",
        "Ll" | "Lt" | "Lu" if flags.case_insensitive => "LC",
        "Lower" | "Lowercase" | "javaLowerCase" | "Upper" | "Uppercase" | "javaUpperCase" | "Titlecase"
        | "javaTitleCase"
            if flags.case_insensitive =>
        {
            "Cased"
        }
        "Hex_Digit" | "HexDigit" if is_unicode => "XDigit",
        "all" => "Any",
        "Titlecase" | "javaTitleCase" => "Lt",
        "javaAlphabetic" => "Alphabetic",
        "javaDefined" => "Assigned",
        "javaDigit" => "Nd",
        "javaIdeographic" => "Ideographic",
        "javaISOControl" => "Cc",
        "javaLetter" => "L",
        "javaLowerCase" => "Lowercase",
        "javaMirrored" => "Bidi_Mirrored",
        "javaSpaceChar" => "Z",
        "javaUpperCase" => "Uppercase",
        other => other,
    };
    let members = match (name, POSIX.iter().find(|(known, _)| *known == name)) {
        (_, Some((_, members))) if is_unicode || name == "Word" => *members,
        (_, Some(_)) => &format!("[:{}:]", name.to_ascii_lowercase()),
        ("Cs", _) => NOTHING,
        ("L1", _) => r"\x00-ÿ",
        ("LD" | "javaLetterOrDigit", _) => r"\p{L}\d",
        ("javaWhitespace", _) => r"\s\x1C-\x1F&&[^\u0085\u00A0\u2007\u202F]",
        _ => &format!(r"\p{{{name}}}"),
    };
    bracketed(letter, members)
}

/// A capital `letter` means the complement.
fn bracketed(letter: char, members: &str) -> String {
    format!("[{}{members}]", if letter.is_ascii_uppercase() { "^" } else { "" })
}
