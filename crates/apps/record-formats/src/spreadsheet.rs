//! Keeps spreadsheets from running the text of a CSV cell as a formula, and from changing digits that are no amount.

use std::borrow::Cow;

/// The signs that begin a formula. Spreadsheets for East Asian languages also accept the full-width forms.
const FORMULA_SIGNS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// The significant digits that a spreadsheet keeps of a number.
const EXACT_DIGITS: usize = 15;

/// Returns the cell with an apostrophe in front if a spreadsheet would run or change the cell. Numbers such as `-5` stay as they are.
pub fn inert_bytes(cell: &[u8]) -> Cow<'_, [u8]> {
    let may_be_formula = cell.first().is_some_and(|first| !first.is_ascii_alphanumeric());
    match is_identifier(cell) || may_be_formula && is_formula(&String::from_utf8_lossy(cell)) {
        true => [b"'", cell].concat().into(),
        false => cell.into(),
    }
}

/// [`inert_bytes`] for a text.
pub fn inert(cell: &str) -> String {
    String::from_utf8_lossy(&inert_bytes(cell.as_bytes())).into_owned()
}

/// Whether the cell has digits that a spreadsheet would change by reading them as a number: a postal code loses its leading zero, a phone
/// number its plus sign, a long id its last digits, and a code such as `0E8` becomes a power of ten.
fn is_identifier(cell: &[u8]) -> bool {
    let is_digits = |digits: &[u8]| digits.iter().all(u8::is_ascii_digit);
    match cell.trim_ascii() {
        code @ [b'0'..=b'9', .., b'0'..=b'9'] if code.contains(&b'E') => {
            code.splitn(2, |byte| *byte == b'E').all(is_digits)
        }
        [b'0' | b'+', rest @ ..] => !rest.is_empty() && is_digits(rest),
        [b'-', digits @ ..] | digits => digits.len() > EXACT_DIGITS && is_digits(digits),
    }
}

fn is_formula(cell: &str) -> bool {
    // An import may drop spaces, control characters, a byte-order mark and invalid bytes before it looks at the first sign.
    let is_dropped =
        |sign: char| sign.is_whitespace() || sign.is_control() || matches!(sign, '\u{feff}' | '\u{fffd}');
    let visible = cell.trim_start_matches(is_dropped);
    // Rust also parses `-inf` and `+NaN`, which a spreadsheet takes for formulas.
    let is_number = || visible.parse().is_ok_and(f64::is_finite);
    cell.starts_with(['\t', '\r']) || visible.starts_with(FORMULA_SIGNS) && !is_number()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn postal_codes_phone_numbers_and_long_ids_stay_text() {
        for cell in
            ["06007", "+4915100006007", "4111111111111111", "-1234567890123456789", "0E8", "2310009E13"]
        {
            assert_eq!(inert(cell), format!("'{cell}"));
        }
        for cell in ["0", "0.5", "6007", "1700000000000", "0x7", "1.0E10", "1e21"] {
            assert_eq!(inert(cell), cell);
        }
    }

    #[test]
    fn formulas_become_text_and_numbers_stay_numbers() {
        let hidden = [" =1", "\n=1", "\0=1", "\u{feff}=1", "\tx", "＝1", "-inf", "+NaN"];
        for cell in ["=1+1", "@SUM(1,2)", "-2+3", "+1+1"].into_iter().chain(hidden) {
            assert_eq!(inert(cell), format!("'{cell}"));
        }
        for cell in ["", "-5", "+1.5e-3", "a=b", " a", "'=1", "[-1]"] {
            assert_eq!(inert(cell), cell);
        }
        assert_eq!(*inert_bytes(b"=\xff"), *b"'=\xff");
    }
}
