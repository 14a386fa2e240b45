//! Keeps spreadsheets from running the text of a CSV cell as a formula.

use std::borrow::Cow;

/// The signs that begin a formula. Spreadsheets for East Asian languages also accept the full-width forms.
const FORMULA_SIGNS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// Returns the cell with an apostrophe in front if a spreadsheet would run the cell. Numbers such as `-5` stay as they are.
pub fn inert_bytes(cell: &[u8]) -> Cow<'_, [u8]> {
    if is_formula(&String::from_utf8_lossy(cell)) { [b"'", cell].concat().into() } else { cell.into() }
}

/// [`inert_bytes`] for a text.
pub fn inert(cell: &str) -> String {
    String::from_utf8_lossy(&inert_bytes(cell.as_bytes())).into_owned()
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
