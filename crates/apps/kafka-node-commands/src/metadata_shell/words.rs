//! The words of a line at the prompt.

/// Spaces separate words, except within quotes and after a backslash. Quotes are dropped only if a word begins with them.
/// One that is not closed ends with the line.
pub(super) fn of_line(line: &str) -> Vec<String> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut signs = line.chars();
    while let Some(sign) = signs.next() {
        let kept = match (sign, quote) {
            ('\\', _) => signs.next(),
            (_, Some((open, kept))) if sign == open => {
                quote = None;
                kept
            }
            ('"' | '\'', None) => {
                let kept = word.as_ref().filter(|word| !word.is_empty()).map(|_| sign);
                quote = Some((sign, kept));
                kept
            }
            (_, None) if sign.is_whitespace() => {
                words.extend(word.take());
                continue;
            }
            _ => Some(sign),
        };
        word.get_or_insert_default().extend(kept);
    }
    words.extend(word);
    words
}

/// A negative number is no option.
pub(super) fn is_option(word: &str) -> bool {
    word.strip_prefix('-').is_some_and(|rest| !rest.bytes().all(|byte| byte.is_ascii_digit()))
}

#[test]
fn quotes_and_backslashes_keep_spaces() {
    assert_eq!(of_line(r#" cat "a b" 'c"' d\ e\\ "" "f"#), ["cat", "a b", "c\"", "d e\\", "", "f"]);
}
