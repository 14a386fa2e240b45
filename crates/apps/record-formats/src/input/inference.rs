//! `milena produce --csv --infer-schema`: the schema of Avro that takes every row of a table, and changes no value.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use schemas::json::Json;
use types::rfc3339;

use super::reading::{Chunk, Form};
use super::spelling::{Number, Spelling, boolean, field_names, is_plain_fraction, plain_integer};
use super::typed_columns::TypedColumns;
use crate::datetime::{self, CellTime, DateOrder};

/// A double keeps so many decimal digits.
const DOUBLE_DIGITS: usize = 15;
/// The most digits of a decimal on each side of its point. Together they fit the precision 38, which lakes and databases support.
const DECIMAL_DIGITS: usize = 19;

/// What the rows so far say about the columns.
#[derive(Debug)]
pub struct Inference {
    spelling: Spelling,
    columns: Vec<Column>,
    rows: u64,
}

#[derive(Debug, Default)]
struct Column {
    name: String,
    /// `None` while all cells are empty.
    kind: Option<Kind>,
    filled: u64,
    mark: Option<char>,
    /// The first cell that is a whole number only if its mark separates thousands.
    twofold: Option<String>,
    /// Why the column cannot be read, unless it turns out to be text.
    doubt: Option<String>,
    /// Why a date such as `01/02/2000` cannot be read, unless the other dates show the order.
    date_doubt: Option<String>,
    /// The orders that its dates have shown.
    date_orders: Vec<DateOrder>,
    /// How its fractions are written, each with the decimal mark without which the cell is a whole number.
    fractions: BTreeSet<(Option<char>, Fraction)>,
}

/// How the digits after the decimal mark are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Fraction {
    /// Their number; `None` if a decimal cannot show the cell as it is.
    scale: Option<usize>,
    /// Whether they end with a zero that a double would drop.
    is_padded: bool,
}

impl Fraction {
    fn of(json: &str) -> Self {
        let (whole, digits) = json.split_once('.').unwrap_or((json, ""));
        let is_plain = !json.bytes().any(|byte| matches!(byte, b'e' | b'E'));
        let fits = is_plain && !digits.is_empty() && whole.len().max(digits.len()) <= DECIMAL_DIGITS;
        Self {
            scale: fits.then_some(digits.len()),
            is_padded: is_plain && digits.len() > 1 && digits.ends_with('0'),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Boolean,
    /// Too long for a double.
    LargeLong,
    Long,
    Double,
    /// With this scale.
    Decimal(usize),
    Date,
    LocalTime,
    Instant,
    Text,
}

impl Inference {
    /// No rows yet.
    pub fn new(spelling: Spelling) -> Self {
        Self { spelling, columns: Vec::new(), rows: 0 }
    }

    /// Looks at further rows.
    pub fn add(&mut self, chunk: &Chunk, form: &Form) {
        let Some(table) = &chunk.table else { return };
        let mut cells = Vec::new();
        for row in 0..chunk.count(form) as usize {
            table.copy_row(row, &mut cells);
            self.add_row(&cells);
        }
    }

    fn add_row(&mut self, cells: &[(&str, &str)]) {
        self.rows += 1;
        for (at, (name, cell)) in cells.iter().copied().enumerate() {
            let is_in_place = self.columns.get(at).is_some_and(|it| it.name == name);
            let known =
                if is_in_place { Some(at) } else { self.columns.iter().position(|it| it.name == name) };
            let at = known.unwrap_or_else(|| {
                self.columns.push(Column {
                    name: name.to_owned(),
                    mark: self.spelling.decimal_mark,
                    ..Column::default()
                });
                self.columns.len() - 1
            });
            self.columns[at].add(cell, &self.spelling);
        }
    }

    /// The schema of a record with a name like `title`, with one field on each line; and the reader of the rows.
    ///
    /// # Errors
    /// If there is no row, or a column can be read in two ways.
    pub fn finish(mut self, title: &str) -> Result<(String, TypedColumns), String> {
        if self.rows == 0 {
            return Err("the table has no rows, so there is no schema".to_owned());
        }
        let orders = Vec::from_iter(self.columns.iter().flat_map(|it| it.date_orders.iter().copied()));
        if self.spelling.date_order.is_none()
            && !orders.is_empty()
            && orders.iter().all(|it| *it == orders[0])
        {
            self.spelling.date_order = Some(orders[0]);
            // Columns of one table can come from different programs.
            for column in self.columns.iter_mut().filter(|column| !column.date_orders.is_empty()) {
                column.date_doubt = None;
            }
        }
        let names = field_names(&Vec::from_iter(self.columns.iter().map(|it| &*it.name)));
        let mut fields = Vec::new();
        for (column, name) in self.columns.iter().zip(names) {
            let kind = column.kind().map_err(|doubt| format!("the column {}: {doubt}", column.name))?;
            let (plain, is_optional) = (kind.avro(), kind != Kind::Text && column.filled < self.rows);
            let rest = match kind {
                _ if is_optional => format!(r#"["null", {plain}], "default": null"#),
                // A column without a name is left out of the rows in which it is empty.
                Kind::Text if column.filled < self.rows => format!(r#"{plain}, "default": """#),
                _ => plain,
            };
            let doc = if name == column.name {
                String::new()
            } else {
                format!(r#", "doc": {}"#, Json::from(&*column.name))
            };
            fields.push(format!(r#"  {{"name": "{name}", "type": {rest}{doc}}}"#));
        }
        let name = field_names(&[title]).concat();
        let schema = format!(
            "{{\"type\": \"record\", \"name\": \"{name}_row\", \"fields\": [\n{}\n]}}",
            fields.join(",\n")
        );
        let marks = self.columns.into_iter().map(|it| (it.name, it.mark));
        Ok((schema, TypedColumns::new(self.spelling).with_marks(marks)))
    }
}

impl Column {
    fn add(&mut self, cell: &str, spelling: &Spelling) {
        let is_trimmed = matches!(cell.as_bytes(), [b'!'..=b'~'] | [b'!'..=b'~', .., b'!'..=b'~']);
        let cell = if is_trimmed { cell } else { cell.trim() };
        if cell.is_empty() {
            return;
        }
        self.filled += 1;
        if self.kind == Some(Kind::Text) {
            return;
        }
        let own = self.kind_of(cell, spelling).unwrap_or_else(|(kind, doubt)| {
            if kind == Kind::Double { &mut self.doubt } else { &mut self.date_doubt }.get_or_insert(doubt);
            kind
        });
        if matches!(own, Kind::Date | Kind::LocalTime | Kind::Instant) {
            self.date_orders.extend(order_of(cell).filter(|order| !self.date_orders.contains(order)));
        }
        let known = self.kind.unwrap_or(own);
        self.kind = Some(match (known.min(own), known.max(own)) {
            (Kind::LargeLong, Kind::Long) => Kind::LargeLong,
            (Kind::Long, wider @ Kind::Double) | (Kind::Date, wider @ Kind::LocalTime) => wider,
            _ if known == own => own,
            _ => Kind::Text,
        });
    }

    fn kind_of(&mut self, cell: &str, spelling: &Spelling) -> Result<Kind, (Kind, String)> {
        if let Some(kind) = evident_kind(cell) {
            return Ok(kind);
        }
        if cell.len() <= DOUBLE_DIGITS && is_plain_fraction(cell, self.mark) {
            self.mark = Some('.');
            self.fractions.insert((None, Fraction::of(cell)));
            return Ok(Kind::Double);
        }
        if cell.len() > 1 && boolean(cell).is_some() {
            return Ok(Kind::Boolean);
        }
        if spelling.decimal_mark.is_none() && cell.parse::<Ipv4Addr>().is_ok() {
            return Ok(Kind::Text);
        }
        let json = match Number::read(cell) {
            // A later cell may show the mark.
            Some(Number::Twofold(mark, decimal, _)) if self.mark.is_none() => {
                self.fractions.insert((Some(mark), Fraction::of(&decimal)));
                self.twofold.get_or_insert_with(|| cell.to_owned());
                return Ok(Kind::Double);
            }
            Some(number) => number.json(cell, &mut self.mark).map_err(|doubt| (Kind::Double, doubt))?,
            None => return self.time_of(cell, spelling),
        };
        Ok(match json.parse::<i64>() {
            Ok(_) if json.len() > DOUBLE_DIGITS => Kind::LargeLong,
            Ok(_) => Kind::Long,
            // `12E3` may be a code.
            Err(_) if !json.contains('.') && !json.contains(['+', '-']) => Kind::Text,
            Err(_) if is_kept_by_double(&json) => {
                self.fractions.insert((None, Fraction::of(&json)));
                Kind::Double
            }
            Err(_) => Kind::Text,
        })
    }

    /// Trailing zeros need a decimal, which prints all cells with one scale: `10.50` and `3.25` are money, `1.10` and `1.2` may be versions.
    fn kind_of_fractions(&self) -> Kind {
        let fractions = self.fractions.iter().filter(|(mark, _)| mark.is_none() || *mark == self.mark);
        match fractions.clone().find(|(_, it)| it.is_padded) {
            None => Kind::Double,
            Some((_, Fraction { scale, .. })) => scale
                .filter(|_| fractions.clone().all(|(_, it)| it.scale == *scale))
                .map_or(Kind::Text, Kind::Decimal),
        }
    }

    fn time_of(&self, cell: &str, spelling: &Spelling) -> Result<Kind, (Kind, String)> {
        let kind = if cell.contains(':') { Kind::LocalTime } else { Kind::Date };
        Ok(match datetime::read_cell(cell, spelling.date_order).map_err(|doubt| (kind, doubt))? {
            // Microseconds are the finest unit.
            Some(CellTime { clock: Some(clock), .. }) if clock.trim_end_matches('0').len() > 15 => Kind::Text,
            Some(CellTime { clock: Some(_), zone, .. })
                if zone.is_some() || spelling.utc_offset.is_some() =>
            {
                Kind::Instant
            }
            Some(_) => kind,
            None => Kind::Text,
        })
    }

    fn kind(&self) -> Result<Kind, String> {
        let kind = self.kind.unwrap_or(Kind::Text);
        match (
            self.doubt.as_ref().or(self.date_doubt.as_ref()),
            self.twofold.as_ref().filter(|_| self.mark.is_none()),
        ) {
            _ if kind == Kind::Text => Ok(kind),
            (Some(doubt), _) => Err(doubt.clone()),
            (_, Some(cell)) => Err(format!(
                "the mark in {cell:?} may be a decimal mark, or separate thousands: add --decimal-mark comma or --decimal-mark point"
            )),
            _ if kind == Kind::Double => Ok(self.kind_of_fractions()),
            _ => Ok(kind),
        }
    }
}

/// The kind of a cell that is spelled as programs write it. Most cells are, and the rules for all others are slow.
fn evident_kind(cell: &str) -> Option<Kind> {
    if plain_integer(cell).is_some() {
        return (cell.len() <= DOUBLE_DIGITS).then_some(Kind::Long);
    }
    if cell.starts_with('0') {
        return None;
    }
    match cell.strip_suffix('Z') {
        Some(_) => rfc3339::strict_instant(cell)
            .filter(|it| it.is_exact && it.nanos % 1000 == 0)
            .map(|_| Kind::Instant),
        None => rfc3339::days(cell).map(|_| Kind::Date),
    }
}

/// Whether a double gives the significant digits back.
fn is_kept_by_double(json: &str) -> bool {
    if json.len() <= DOUBLE_DIGITS && !json.contains(['e', 'E']) {
        return true;
    }
    let number: f64 = json.parse().unwrap_or(f64::NAN);
    number.is_finite() && digits(json) == digits(&format!("{number:e}"))
}

/// The significant digits of a number.
fn digits(number: &str) -> String {
    number.split(['e', 'E']).next().unwrap_or_default().trim_matches(['-', '0', '.']).replace('.', "")
}

/// The order that a date such as `13/04/2026` shows.
fn order_of(cell: &str) -> Option<DateOrder> {
    let mut numbers = cell.split(['/', '-']).map(|part| part.parse::<u8>().ok());
    match (numbers.next()??, numbers.next()??) {
        (13.., ..=12) => Some(DateOrder::DayFirst),
        (..=12, 13..) => Some(DateOrder::MonthFirst),
        _ => None,
    }
}

impl Kind {
    fn avro(self) -> String {
        let name = match self {
            Self::Decimal(scale) => {
                let precision = 2 * DECIMAL_DIGITS;
                return format!(
                    r#"{{"type": "bytes", "logicalType": "decimal", "precision": {precision}, "scale": {scale}}}"#
                );
            }
            Self::Boolean => r#""boolean""#,
            Self::Long | Self::LargeLong => r#""long""#,
            Self::Double => r#""double""#,
            Self::Date => r#"{"type": "int", "logicalType": "date"}"#,
            Self::LocalTime => r#"{"type": "long", "logicalType": "local-timestamp-micros"}"#,
            Self::Instant => r#"{"type": "long", "logicalType": "timestamp-micros"}"#,
            Self::Text => r#""string""#,
        };
        name.to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn schema(cells: &str) -> Result<String, String> {
        let mut inference = Inference::new(Spelling::default());
        cells.split(';').for_each(|cell| inference.add_row(&[("a", cell)]));
        inference.finish("t").map(|(schema, _)| schema)
    }

    #[test]
    fn a_column_gets_the_narrowest_type_that_changes_no_value() {
        for (cells, wanted) in [
            ("1;;-20", Kind::Long),
            ("1;2,5;1.234", Kind::Double),
            ("1.234;2,5", Kind::Double),
            ("8001;01067", Kind::Text),
            ("12E3;14E5", Kind::Text),
            ("9007199254740993;1", Kind::LargeLong),
            ("9007199254740993;1.5", Kind::Text),
            ("12345678901234567890123", Kind::Text),
            ("0.30000000000000004;1.5;2.0", Kind::Double),
            ("10.50;;3.25;7", Kind::Decimal(2)),
            ("1.230;12,50", Kind::Decimal(2)),
            ("1,230;0,125", Kind::Decimal(3)),
            ("1,230;12,5", Kind::Text),
            ("1.50;1.5e-3", Kind::Text),
            ("1.10;1.2", Kind::Text),
            ("0.30000000000000005", Kind::Text),
            ("1e-400", Kind::Text),
            ("1.1;1.9;1.10", Kind::Text),
            ("TRUE;false", Kind::Boolean),
            ("f;t", Kind::Text),
            ("21.11.2026;3.7.1961", Kind::Date),
            ("2026-11-21;2026-11-21 09:30", Kind::LocalTime),
            ("2026-11-21T09:30:00Z", Kind::Instant),
            ("2026-11-21T09:30:00.0000001Z", Kind::Text),
            ("0999-11-21", Kind::Text),
            ("01/02/2026;soon", Kind::Text),
            ("01/02/2026;13/04/2026", Kind::Date),
            ("192.168.100.200;10.100.100.100", Kind::Text),
            (";", Kind::Text),
        ] {
            assert!(schema(cells).is_ok_and(|it| it.contains(&wanted.avro())), "{cells}");
        }
        assert!(schema("7610;").is_ok_and(|it| it.contains(r#"["null", "long"], "default": null"#)));
    }

    #[test]
    fn the_dates_of_one_column_do_not_decide_another() {
        let mut inference = Inference::new(Spelling::default());
        inference.add_row(&[("a", "13/04/2026"), ("b", "01/02/2026")]);
        assert!(inference.finish("t").is_err_and(|doubt| doubt.starts_with("the column b")));
    }

    #[test]
    fn what_can_be_read_in_two_ways_is_refused_with_its_option() {
        for (cells, option) in [
            ("1,234;7", "--decimal-mark"),
            ("1,5;2.5", "--decimal-mark"),
            ("03/02/2026;01/02/2026", "--date-order"),
            ("13/02/2026;02/13/2026;01/02/2026", "--date-order"),
        ] {
            assert!(schema(cells).is_err_and(|doubt| doubt.contains(option)), "{cells}");
        }
    }
}
