//! Numbers, times and names as spreadsheets save them. What can be read in two ways is refused, with the option that decides.

use schemas::avro::TimeType;

use crate::datetime::{self, CellTime, DateOrder};

/// What the user has said about a table.
#[derive(Clone, Debug, Default)]
pub struct Spelling {
    /// `.` or `,`; `None`: each column shows it by its cells.
    pub decimal_mark: Option<char>,
    /// `None`: a date such as `01/02/2000` is refused.
    pub date_order: Option<DateOrder>,
    /// Such as `+01:00`; `None`: a time without a zone is no instant.
    pub utc_offset: Option<String>,
}

const MARK_OPTION: &str = "add --decimal-mark comma or --decimal-mark point";

/// What a cell says as a number.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Number {
    /// As in JSON, and the decimal mark that the cell proves.
    Certain(String, Option<char>),
    /// `1,234` or `1.234`: its only mark, and the number if that is the decimal mark, and if it separates thousands.
    Twofold(char, String, String),
}

impl Number {
    /// `None` if the cell is no number. Leading zeros are those of a code, and would be lost.
    pub(super) fn read(cell: &str) -> Option<Self> {
        if is_plain_fraction(cell, None) {
            return Some(Self::Certain(cell.to_owned(), Some('.')));
        }
        let cell = cell.trim().replace('\u{2212}', "-");
        let (mantissa, exponent) = cell.split_at(cell.find(['e', 'E']).unwrap_or(cell.len()));
        let (sign, digits) = mantissa.strip_prefix('-').map_or(("", mantissa), |digits| ("-", digits));
        if !exponent.is_empty() && exponent[1..].parse::<i16>().is_err() {
            return None;
        }
        let with = |mark| {
            let (whole, fraction) =
                digits.split_once(mark).map_or((digits, None), |(whole, it)| (whole, Some(it)));
            let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
            let groups = Vec::from_iter(whole.split(['.', ',', '\'', '’', ' ', '\u{a0}', '\u{202f}']));
            let is_grouped =
                groups.len() == 1 || groups[0].len() <= 3 && groups[1..].iter().all(|group| group.len() == 3);
            let is_number = groups.iter().copied().chain(fraction).all(is_digits)
                && (whole == "0" || !whole.starts_with('0'));
            let fraction = fraction.map(|it| format!(".{it}")).unwrap_or_default();
            (is_number && is_grouped).then(|| format!("{sign}{}{fraction}{exponent}", groups.concat()))
        };
        Some(match (with('.'), with(',')) {
            (Some(point), Some(comma)) if point == comma => Self::Certain(point, None),
            (Some(point), Some(comma)) if digits.contains('.') => Self::Twofold('.', point, comma),
            (Some(point), Some(comma)) => Self::Twofold(',', comma, point),
            (Some(point), None) => Self::Certain(point, Some('.')),
            (None, comma) => Self::Certain(comma?, Some(',')),
        })
    }

    /// The JSON of the number. `mark` is that of its column, and is set by the first cell that shows it.
    ///
    /// # Errors
    /// If the cell has another mark than its column, or nothing says what its comma means.
    pub(super) fn json(self, cell: &str, mark: &mut Option<char>) -> Result<String, String> {
        match (self, *mark) {
            (Self::Certain(_, Some(own)), Some(known)) if own != known => Err(format!(
                "{cell:?} does not have the decimal mark {known:?} of its column: correct it, or {MARK_OPTION}"
            )),
            (Self::Certain(json, own), known) => {
                *mark = known.or(own);
                Ok(json)
            }
            (Self::Twofold(',', ..), None) => Err(format!(
                "the comma in {cell:?} may be a decimal mark, or separate thousands: {MARK_OPTION}"
            )),
            // As in JSON.
            (Self::Twofold(own, decimal, grouped), known) => {
                Ok(if *mark.insert(known.unwrap_or(own)) == own { decimal } else { grouped })
            }
        }
    }
}

/// Whether the cell is a number with a decimal point, as JSON spells it. Three digits after the point could also be thousands, unless
/// the number starts with 0 or the column's `mark` is known.
#[inline]
pub(super) fn is_plain_fraction(cell: &str, mark: Option<char>) -> bool {
    let digits = cell.strip_prefix('-').unwrap_or(cell).as_bytes();
    let (whole, rest) = digits.split_at(digits.iter().take_while(|byte| byte.is_ascii_digit()).count());
    let [b'.', fraction @ ..] = rest else { return false };
    matches!(whole, [b'0'] | [b'1'..=b'9', ..])
        && !fraction.is_empty()
        && fraction.iter().all(u8::is_ascii_digit)
        && mark.map_or(fraction.len() != 3 || whole == b"0", |mark| mark == '.')
}

/// The number, if the cell is exactly its usual text.
#[inline]
pub(super) fn plain_integer(cell: &str) -> Option<i64> {
    matches!(cell.as_bytes(), [b'0'] | [b'1'..=b'9', ..] | [b'-', b'1'..=b'9', ..])
        .then(|| cell.parse().ok())?
}

/// As spreadsheets and PostgreSQL write them.
pub(super) fn boolean(text: &str) -> Option<bool> {
    match text {
        "true" | "TRUE" | "True" | "t" => Some(true),
        "false" | "FALSE" | "False" | "f" => Some(false),
        _ => None,
    }
}

impl Spelling {
    /// The text of a cell as a field of this type takes it; `None` if it is no such time.
    ///
    /// # Errors
    /// If the order of day and month, or the zone, is not known.
    pub(super) fn time(&self, cell: &str, time: TimeType) -> Result<Option<String>, String> {
        if let TimeType::OfDay(_) = time {
            return Ok(datetime::read_clock(cell));
        }
        let Some(CellTime { date, clock, zone }) = datetime::read_cell(cell, self.date_order)? else {
            return Ok(None);
        };
        let clock = clock.as_deref().unwrap_or("00:00:00");
        Ok(match (time, zone) {
            // Spreadsheets add midnight to a date.
            (TimeType::Date, None) => clock.bytes().all(|byte| b"0:.".contains(&byte)).then_some(date),
            (TimeType::Local(_), None) => Some(format!("{date}T{clock}")),
            (TimeType::Utc(_), zone) => {
                let missing = || {
                    format!("{cell:?} has no time zone: add --utc-offset +00:00, or the offset of its place")
                };
                Some(format!(
                    "{date}T{clock}{}",
                    zone.as_ref().or(self.utc_offset.as_ref()).ok_or_else(missing)?
                ))
            }
            _ => None,
        })
    }
}

/// The names of Avro's fields for these columns. A valid name stays; `Unit price (€)` becomes `Unit_price`.
pub(super) fn field_names(columns: &[&str]) -> Vec<String> {
    let is_letter = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    let mut names: Vec<String> = Vec::new();
    for (column, number) in columns.iter().zip(1..) {
        let plain = String::from_iter(column.chars().map(without_accent));
        let mut name =
            Vec::from_iter(plain.split(|it| !is_letter(it)).filter(|word| !word.is_empty())).join("_");
        if name.is_empty() {
            name = format!("column_{number}");
        } else if name.starts_with(|first: char| first.is_ascii_digit()) {
            name.insert(0, '_');
        }
        while name != *column && (columns.contains(&&*name) || names.contains(&name)) {
            name = format!("{name}_{number}");
        }
        names.push(name);
    }
    names
}

fn without_accent(letter: char) -> String {
    const ACCENTED: &str = "àáâãäåçèéêëìíîïñòóôõöøùúûüýÀÁÂÃÄÅÇÈÉÊËÌÍÎÏÑÒÓÔÕÖØÙÚÛÜÝ";
    const PLAIN: &str = "aaaaaaceeeeiiiinoooooouuuuyAAAAAACEEEEIIIINOOOOOOUUUUY";
    let plain = ACCENTED.chars().zip(PLAIN.chars()).find(|(accented, _)| *accented == letter);
    if letter == 'ß' { "ss".to_owned() } else { plain.map_or(letter, |(_, plain)| plain).to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The numbers of a column; `?` for a refusal and `-` for a text.
    fn column(cells: &str, mut mark: Option<char>) -> String {
        let read = |cell| {
            Number::read(cell).map_or("-".to_owned(), |it| it.json(cell, &mut mark).unwrap_or("?".to_owned()))
        };
        Vec::from_iter(cells.split(';').map(read)).join(" ")
    }

    #[test]
    fn a_number_is_read_with_the_mark_of_its_column_or_refused() {
        assert_eq!(
            column("12,5;1.234;1,234;-1.234,50;1 234,5;0,125;1,5E+03", None),
            "12.5 1234 1.234 -1234.50 1234.5 0.125 1.5E+03"
        );
        assert_eq!(column("1,234;1,234.5;1,234;1'234.5;1,234,567", None), "? 1234.5 1234 1234.5 1234567");
        assert_eq!(column("1.234;12,5", None), "1.234 ?");
        assert_eq!(column("1.234;12.5", Some(',')), "1234 ?");
        assert_eq!(column("007;1.2.3;12,;,5;1e;21.11.2026;12 34;", None), "- - - - - - - -");
    }

    #[test]
    fn a_time_gets_the_form_of_its_field() {
        let spelling = Spelling { utc_offset: Some("+01:00".into()), ..Spelling::default() };
        for (cell, time, text) in [
            ("3.7.1961", TimeType::Date, Some("1961-07-03")),
            ("11/21/2026 0:00", TimeType::Date, Some("2026-11-21")),
            ("11/21/2026 9:30", TimeType::Date, None),
            ("31.02.2026", TimeType::Date, None),
            ("21.11.2026 9:30", TimeType::Local(3), Some("2026-11-21T09:30:00")),
            ("Nov 21 2026 3:04 PM", TimeType::Utc(3), Some("2026-11-21T15:04:00+01:00")),
            ("2026-11-21 15:04:05.5 UTC", TimeType::Utc(3), Some("2026-11-21T15:04:05.5+00:00")),
            ("3:04 PM", TimeType::OfDay(3), Some("15:04:00")),
        ] {
            assert_eq!(spelling.time(cell, time).unwrap().as_deref(), text, "{cell}");
        }
        let refusal = |cell, time| Spelling::default().time(cell, time).unwrap_err();
        assert!(refusal("01/02/2026", TimeType::Date).contains("--date-order"));
        assert!(refusal("21.11.2026 9:30", TimeType::Utc(3)).contains("--utc-offset"));
    }

    #[test]
    fn every_column_gets_a_name_of_its_own() {
        let names = field_names(&["Unit price (€)", "Unit_price", "Größe", "2026", "名前", "_id"]);
        assert_eq!(names, ["Unit_price_1", "Unit_price", "Grosse", "_2026", "column_5", "_id"]);
    }
}
