//! The limits that a team can have.

/// One limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Limit {
    /// The maximum number of partitions of all its topics.
    Partitions,
    /// The maximum bytes of all its topics, local and remote, before replication.
    Storage,
    /// The minimum replication factor of each topic.
    Replication,
    /// The maximum `retention.ms` of each topic that is not only compacted.
    Retention,
    /// The maximum bytes that it writes per second, on all brokers together.
    Write,
    /// The maximum bytes that it reads per second, on all brokers together.
    Read,
}

/// The limits in effect for a team, defaults included.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Limits([Option<i64>; Limit::ALL.len()]);

const BYTES: [(&str, i64); 9] = [
    ("TiB", 1 << 40),
    ("TB", 1_000_000_000_000),
    ("GiB", 1 << 30),
    ("GB", 1_000_000_000),
    ("MiB", 1 << 20),
    ("MB", 1_000_000),
    ("KiB", 1 << 10),
    ("kB", 1_000),
    ("B", 1),
];
const TIMES: [(&str, i64); 5] = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

impl Limit {
    /// All of them.
    pub const ALL: [Self; 6] =
        [Self::Partitions, Self::Storage, Self::Replication, Self::Retention, Self::Write, Self::Read];
    /// The rates, in their order in reports and leases.
    pub const RATES: [Self; 2] = [Self::Write, Self::Read];
    /// The value with which a team has no such limit, whatever the default is.
    pub const UNLIMITED: i64 = -1;
    /// The largest value. Sums of a few values cannot overflow.
    pub const MAX: i64 = 1 << 60;

    /// Whether the value `new` allows less than `old`. `None` is no limit.
    pub fn is_stricter(self, new: Option<i64>, old: Option<i64>) -> bool {
        new.is_some_and(|new| {
            old.is_none_or(|old| if self == Self::Replication { new > old } else { new < old })
        })
    }

    /// Its name in the metadata log, in commands and in messages.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Partitions => "partitions",
            Self::Storage => "storage",
            Self::Replication => "min-replication",
            Self::Retention => "max-retention",
            Self::Write => "write",
            Self::Read => "read",
        }
    }

    /// The smallest value.
    pub const fn min(self) -> i64 {
        match self {
            Self::Partitions | Self::Storage => 0,
            Self::Replication | Self::Retention => 1,
            Self::Write | Self::Read => 1_000,
        }
    }

    /// The exact value as a user would type it, such as `500GiB`, `20MB/s` or `30d`.
    pub fn words(self, value: i64) -> String {
        let in_unit = |units: &[(&str, i64)]| {
            let exact = units.iter().find(|(_, size)| value >= *size && value % size == 0);
            exact.map_or_else(|| value.to_string(), |(unit, size)| format!("{}{unit}", value / size))
        };
        match self {
            _ if value == Self::UNLIMITED => "unlimited".to_owned(),
            Self::Partitions | Self::Replication => value.to_string(),
            Self::Storage => in_unit(&BYTES),
            Self::Retention => in_unit(&TIMES),
            Self::Write | Self::Read => format!("{}/s", in_unit(&BYTES)),
        }
    }
}

impl Limits {
    /// The limits with these values.
    pub fn of(value: impl Fn(Limit) -> Option<i64>) -> Self {
        Self(Limit::ALL.map(value))
    }

    /// `None` if there is no such limit.
    pub const fn get(&self, limit: Limit) -> Option<i64> {
        self.0[limit as usize]
    }

    /// The storage, write and read limits, which brokers enforce, with [`Limit::UNLIMITED`] for a missing one.
    pub fn of_brokers(&self) -> [i64; 3] {
        [Limit::Storage, Limit::Write, Limit::Read].map(|limit| self.get(limit).unwrap_or(Limit::UNLIMITED))
    }

    /// Whether brokers have anything to enforce.
    pub fn concern_brokers(&self) -> bool {
        self.of_brokers() != [Limit::UNLIMITED; 3]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_shown_exactly_in_its_largest_unit() {
        assert_eq!(Limit::Storage.words(500 << 30), "500GiB");
        assert_eq!(Limit::Storage.words(1_500_000), "1500kB");
        assert_eq!(Limit::Storage.words(0), "0");
        assert_eq!(Limit::Write.words(20_000_000), "20MB/s");
        assert_eq!(Limit::Retention.words(36 * 3_600_000), "36h");
        assert_eq!(Limit::Partitions.words(Limit::UNLIMITED), "unlimited");
    }
}
