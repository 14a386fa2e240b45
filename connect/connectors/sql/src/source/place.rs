//! Where a feed is, and its offset. The members of Java's connectors hold the position; they ignore the others.

use std::fmt;

use connect_model::{Map, Value};
use connector::Fault;

use crate::database::{Row, Shape};
use crate::times::{Micros, SECOND, moment_text};

const NUMBERS: [&str; 5] = ["incrementing", "timestamp", "timestamp_nanos", "milena_rows", "milena_table"];
const WITNESS: &str = "milena_last_row";
pub(super) const TRAIL: &str = "milena_trail";
const WITNESS_COLUMNS_MAX: usize = 32;

/// The values of a row in the columns of a cursor. The time is an instant in an offset, and otherwise that of the column.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Position {
    pub(super) time: Option<Micros>,
    pub(super) count: Option<i64>,
}

/// A position, and what it points into. An offset of a user or of Java has only the position.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Place {
    pub(super) position: Position,
    /// How many of the sent rows are [ties](Position::ties_with) of the position.
    pub(super) ties: Option<i64>,
    /// A checksum that changes when the table is created again, but also at harmless events.
    pub(super) table: Option<i64>,
    /// The last row up to the position, which tells these cases apart.
    pub(super) witness: Option<Witness>,
}

/// For each column, four digits of a checksum of its name, and four of one of its value.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Witness(String);

impl Position {
    /// The same time with a higher count, if there is a count.
    pub(super) fn plus(self, steps: i64) -> Self {
        Self { count: self.count.map(|count| count.saturating_add(steps)), ..self }
    }

    /// Whether both have the same time or, in a mode without times, the same count.
    pub(super) fn ties_with(self, other: Self) -> bool {
        self.time == other.time && (self.time.is_some() || self.count == other.count)
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.time.map(moment_text), self.count) {
            (Some(time), Some(count)) => write!(f, "{time} with the number {count}"),
            (Some(time), None) => f.write_str(&time),
            (None, Some(count)) => write!(f, "the number {count}"),
            (None, None) => f.write_str("its start"),
        }
    }
}

impl Place {
    pub(super) fn read(offset: &Map) -> Result<Self, Fault> {
        let numbers @ [count, ms, nanos, ties, table] = NUMBERS.map(|name| offset.get(name)?.as_i64());
        let witness = offset.get(WITNESS).and_then(Value::as_str).map(|text| Witness(text.into()));
        let trail = offset.get(TRAIL).and_then(Value::as_str);
        if numbers.iter().flatten().count() + witness.iter().len() + trail.iter().len() < offset.len()
            || nanos.is_some_and(|it| !(0..1_000_000_000).contains(&it))
        {
            let cause = format!(
                "an offset can have only the integers {}, and the texts {WITNESS} and {TRAIL}",
                NUMBERS.join(", ")
            );
            return Err(Fault::lasting(cause, "stop the connector, and set valid offsets"));
        }
        // The nanoseconds are those of the whole second.
        let time = ms
            .map(Micros::from)
            .map(|ms| nanos.map_or(ms * 1000, |it| ms.div_euclid(1000) * SECOND + Micros::from(it / 1000)));
        Ok(Self { position: Position { time, count }, ties, table, witness })
    }

    pub(super) fn offset(&self, trail: Option<String>) -> Map {
        let Position { time, count } = self.position;
        let ms = time.map(|time| time.div_euclid(1000) as i64);
        let nanos = time.map(|time| time.rem_euclid(SECOND) as i64 * 1000);
        let numbers = NUMBERS.into_iter().zip([count, ms, nanos, self.ties, self.table]);
        let numbers = numbers.filter_map(|(name, number)| Some((name, Value::from(number?))));
        let texts = [(WITNESS, self.witness.clone().map(|witness| witness.0)), (TRAIL, trail)];
        numbers.chain(texts.into_iter().filter_map(|(name, text)| Some((name, text?.into())))).collect()
    }
}

impl Witness {
    pub(super) fn of(row: &Row, shape: &Shape) -> Self {
        let sum = |bytes: &[u8]| crc_fast::crc32_iscsi(bytes) & 0xffff;
        let cells = shape.iter().zip(row).take(WITNESS_COLUMNS_MAX);
        let sums = cells.map(|((name, _), cell)| sum(name.as_bytes()) << 16 | cell.as_deref().map_or(0, sum));
        Self(hex::encode(Vec::from_iter(sums.flat_map(u32::to_be_bytes))))
    }

    /// Whether the rows agree in the columns that both have.
    pub(super) fn matches(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|witness| witness.0.as_bytes().as_chunks::<8>().0);
        own.iter().all(|cell| others.contains(cell) || others.iter().all(|other| other[..4] != cell[..4]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_has_the_fraction_of_a_second_twice_as_in_java() {
        let place = Place { position: Position { time: Some(-1), count: Some(7) }, ..Place::default() };
        let offset =
            Map::from_iter([("incrementing", 7_i64), ("timestamp", -1), ("timestamp_nanos", 999_999_000)]);
        assert_eq!((Place::read(&offset), place.offset(None)), (Ok(place), offset));
        assert!(Place::read(&Map::from_iter([("incrementing", "7")])).is_err());
    }
}
