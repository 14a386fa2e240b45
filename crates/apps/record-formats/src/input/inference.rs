//! `milena produce --csv --infer-schema`: the schema of Avro that takes every row of a table, and changes no value.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use schemas::json::{Comments, Json};

use super::reading::{Chunk, Form};
use super::spelling::{Number, Spelling, field_names};
use super::typed_columns::{TypedColumns, boolean};
use crate::datetime::{self, CellTime, DateOrder};

/// A double keeps so many decimal digits.
const DOUBLE_DIGITS: usize = 15;
/// So many numbers of a column are compared with the later ones.
const FRACTIONS_MAX: usize = 1000;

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
    /// The length in which each number with a fraction was first written, by its bits.
    fractions: BTreeMap<u64, usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Boolean,
    /// Too long for a double.
    LargeLong,
    Long,
    Double,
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
        for (.., line) in chunk.records(form) {
            self.add_row(&String::from_utf8_lossy(line.value.as_deref().unwrap_or_default()));
        }
    }

    fn add_row(&mut self, row: &str) {
        let Ok(Json::Object(cells)) = Json::parse(row, Comments::Refused) else { return };
        self.rows += 1;
        for (at, (name, cell)) in cells.into_iter().enumerate() {
            let is_in_place = self.columns.get(at).is_some_and(|it| it.name == name);
            let known =
                if is_in_place { Some(at) } else { self.columns.iter().position(|it| it.name == name) };
            let at = known.unwrap_or_else(|| {
                self.columns.push(Column { name, mark: self.spelling.decimal_mark, ..Column::default() });
                self.columns.len() - 1
            });
            self.columns[at].add(cell.as_str().unwrap_or_default().trim(), &self.spelling);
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
                _ => plain.to_owned(),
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
        if cell.len() > 1 && boolean(cell).is_some() {
            return Ok(Kind::Boolean);
        }
        if spelling.decimal_mark.is_none() && cell.parse::<Ipv4Addr>().is_ok() {
            return Ok(Kind::Text);
        }
        let json = match Number::read(cell) {
            // A later cell may show the mark.
            Some(Number::Twofold(..)) if self.mark.is_none() => {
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
            Err(_) if self.is_kept_by_double(&json) => Kind::Double,
            Err(_) => Kind::Text,
        })
    }

    /// Whether a double gives the digits back, and differs from those of the other cells: `1.1` and `1.10` are versions.
    fn is_kept_by_double(&mut self, json: &str) -> bool {
        let number: f64 = json.parse().unwrap_or(f64::NAN);
        let mut is_distinct = true;
        if number.fract() != 0.0 && !json.contains(['e', 'E']) {
            let bits = number.to_bits();
            is_distinct = self.fractions.get(&bits).is_none_or(|length| *length == json.len());
            if self.fractions.len() < FRACTIONS_MAX {
                self.fractions.insert(bits, json.len());
            }
        }
        is_distinct && number.is_finite() && digits(json) == digits(&format!("{number:e}"))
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
            _ => Ok(kind),
        }
    }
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
    fn avro(self) -> &'static str {
        match self {
            Self::Boolean => r#""boolean""#,
            Self::Long | Self::LargeLong => r#""long""#,
            Self::Double => r#""double""#,
            Self::Date => r#"{"type": "int", "logicalType": "date"}"#,
            Self::LocalTime => r#"{"type": "long", "logicalType": "local-timestamp-micros"}"#,
            Self::Instant => r#"{"type": "long", "logicalType": "timestamp-micros"}"#,
            Self::Text => r#""string""#,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn schema(cells: &str) -> Result<String, String> {
        let mut inference = Inference::new(Spelling::default());
        cells.split(';').for_each(|cell| inference.add_row(&format!(r#"{{"a":"{cell}"}}"#)));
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
            ("0.30000000000000004;1.50", Kind::Double),
            ("0.30000000000000005", Kind::Text),
            ("1e-400", Kind::Text),
            ("1.1;1.9;1.10", Kind::Text),
            ("TRUE;false", Kind::Boolean),
            ("f;t", Kind::Text),
            ("21.11.2026;3.7.1961", Kind::Date),
            ("2026-11-21;2026-11-21 09:30", Kind::LocalTime),
            ("2026-11-21T09:30:00Z", Kind::Instant),
            ("01/02/2026;soon", Kind::Text),
            ("01/02/2026;13/04/2026", Kind::Date),
            ("192.168.100.200;10.100.100.100", Kind::Text),
            (";", Kind::Text),
        ] {
            assert!(schema(cells).is_ok_and(|it| it.contains(wanted.avro())), "{cells}");
        }
    }

    #[test]
    fn the_dates_of_one_column_do_not_decide_another() {
        let mut inference = Inference::new(Spelling::default());
        inference.add_row(r#"{"a":"13/04/2026","b":"01/02/2026"}"#);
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
