//! Computes statistics of records in constant memory: sizes, null counts, and estimates of the distinct keys and values.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hasher};

use hdrhistogram::Histogram;
use record::RecordView;
use terminal::output::Value;

/// How many leading bits of a hash choose the HyperLogLog register. With 14 bits, the error of the estimate is about 0.8 %.
const BITS: u32 = 14;

/// The statistics of the records that were read so far.
#[derive(Default)]
pub struct Analysis {
    keys: Parts,
    values: Parts,
    /// The earliest and the latest timestamp.
    times: Option<(i64, i64)>,
    /// The record count and the bytes of keys and values, by partition.
    partitions: BTreeMap<i32, (i64, i64)>,
}

/// The statistics of all keys, or of all values.
struct Parts {
    nulls: i64,
    bytes: i64,
    largest: usize,
    sizes: Histogram<u64>,
    /// The registers of HyperLogLog (Flajolet and others, 2007), which estimates the number of distinct items. The first `BITS` bits of an
    /// item's hash choose a register, and the leading zeros of the remaining bits are counted. The register holds the highest count so far
    /// plus 1, or 0 if no hash has chosen the register yet.
    registers: Vec<u8>,
}

impl Analysis {
    /// Counts a record.
    pub fn add(&mut self, partition: i32, record: &RecordView<'_>) {
        let (records, bytes) = self.partitions.entry(partition).or_default();
        *records += 1;
        *bytes += self.keys.add(record.key) + self.values.add(record.value);
        let time = record.timestamp;
        if time >= 0 {
            self.times =
                Some(self.times.map_or((time, time), |(first, last)| (first.min(time), last.max(time))));
        }
    }

    /// The number of records.
    pub fn records(&self) -> i64 {
        self.partitions.values().map(|(records, _)| records).sum()
    }

    /// The bytes of all keys and values.
    pub fn bytes(&self) -> i64 {
        self.keys.bytes + self.values.bytes
    }

    /// An object with the counts, and with the earliest and the latest timestamp.
    pub fn totals(&self) -> Value {
        Value::object([
            ("records", self.records().into()),
            ("bytes", Value::bytes(self.bytes())),
            ("first_ms", self.times.map(|(first, _)| Value::time_ms(first)).into()),
            ("last_ms", self.times.map(|(_, last)| Value::time_ms(last)).into()),
        ])
    }

    /// An object with the statistics of the keys, and one for the values.
    pub fn parts(&self) -> [Value; 2] {
        [self.keys.item("keys"), self.values.item("values")]
    }

    /// An object with the counts of each partition.
    pub fn partitions(&self) -> Vec<Value> {
        let item = |(partition, (records, bytes)): (&i32, &(i64, i64))| {
            let fields = [
                ("partition", (*partition).into()),
                ("records", (*records).into()),
                ("bytes", Value::bytes(*bytes)),
            ];
            Value::object(fields)
        };
        self.partitions.iter().map(item).collect()
    }
}

impl Default for Parts {
    fn default() -> Self {
        let sizes = Histogram::new_with_max(1 << 31, 2).expect("two digits are possible");
        Self { nulls: 0, bytes: 0, largest: 0, sizes, registers: vec![0; 1 << BITS] }
    }
}

impl Parts {
    /// Counts a key or value, and returns its length.
    fn add(&mut self, bytes: Option<&[u8]>) -> i64 {
        let Some(bytes) = bytes else {
            self.nulls += 1;
            return 0;
        };
        self.sizes.saturating_record(bytes.len() as u64);
        self.largest = self.largest.max(bytes.len());
        let mut hasher = DefaultHasher::new();
        hasher.write(bytes);
        let hash = hasher.finish();
        let register = &mut self.registers[(hash >> (64 - BITS)) as usize];
        *register = (*register).max((hash << BITS).leading_zeros() as u8 + 1);
        self.bytes += bytes.len() as i64;
        bytes.len() as i64
    }

    fn distinct(&self) -> i64 {
        let all = self.registers.len() as f64;
        let sum: f64 = self.registers.iter().map(|run| 0.5_f64.powi(i32::from(*run))).sum();
        let estimate = 0.7213 * all * all / sum;
        let unused = self.registers.iter().filter(|run| **run == 0).count() as f64;
        // If there are few distinct items, the number of unused registers gives a better estimate.
        let estimate =
            if estimate <= 2.5 * all && unused > 0.0 { all * (all / unused).ln() } else { estimate };
        (estimate.round() as i64).min(self.sizes.len() as i64)
    }

    fn item(&self, name: &str) -> Value {
        let size = |bytes: u64| {
            (!self.sizes.is_empty()).then(|| Value::bytes(bytes.min(self.largest as u64))).into()
        };
        Value::object([
            ("name", name.into()),
            ("nulls", self.nulls.into()),
            ("distinct", self.distinct().into()),
            ("bytes", Value::bytes(self.bytes)),
            ("smallest", size(self.sizes.min())),
            ("median", size(self.sizes.value_at_quantile(0.5))),
            ("p99", size(self.sizes.value_at_quantile(0.99))),
            ("largest", size(u64::MAX)),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinct_keys_are_estimated_within_three_percent() {
        for distinct in [0, 7, 1000, 200_000_i64] {
            let mut keys = Parts::default();
            for key in (0..distinct).chain(0..distinct) {
                keys.add(Some(&key.to_be_bytes()));
            }
            assert!(
                (keys.distinct() - distinct).abs() * 100 <= distinct * 3,
                "{} for {distinct}",
                keys.distinct()
            );
        }
    }
}
