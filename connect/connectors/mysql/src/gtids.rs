//! Global transaction ids. They name the same transactions on all servers of a topology, so they outlast a failover.
//!
//! In MariaDB, only the numbers of one server always rise. After a write at a replica, the next number from its primary can be lower.

use std::collections::BTreeMap;
use std::fmt;

use mysql_common::packets::{GnoInterval, Sid, Tag};
use mysql_common::uuid::Uuid;

/// The id of one transaction.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Gtid {
    /// The UUID of a server, perhaps with `:tag`; and a number.
    MySql(String, u64),
    /// The domain, the server and the number.
    MariaDb(u32, u32, u64),
}

/// The transactions up to some place.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Gtids {
    /// Sorted ranges that do not touch each other, with their last numbers.
    ranges: BTreeMap<String, Vec<(u64, u64)>>,
    /// The last server and number of each domain.
    domains: BTreeMap<u32, (u32, u64)>,
    /// By domain and server, the highest number, as in `gtid_binlog_state`.
    state: BTreeMap<(u32, u32), u64>,
}

impl Gtids {
    /// Reads `UUID:1-5:7,…` or `0-1-5,…`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut all = Self::default();
        for entry in text.split(',').map(str::trim).filter(|entry| !entry.is_empty()) {
            let Some((uuid, parts)) = entry.split_once(':') else {
                let [domain, server, number] = Vec::from_iter(entry.split('-')).try_into().ok()?;
                all.add(&Gtid::MariaDb(domain.parse().ok()?, server.parse().ok()?, number.parse().ok()?));
                continue;
            };
            let uuid = Uuid::parse_str(uuid).ok()?;
            let mut source = uuid.to_string();
            for part in parts.split(':') {
                if part.starts_with(|first: char| first.is_ascii_digit()) {
                    let (first, last) = part.split_once('-').unwrap_or((part, part));
                    let range = (first.parse().ok()?, last.parse().ok()?);
                    (1 <= range.0 && range.0 <= range.1 && range.1 < 1 << 63)
                        .then(|| all.add_range(&source, range))?;
                } else {
                    source = format!("{uuid}:{}", Tag::new(part).ok()?);
                }
            }
        }
        Some(all)
    }

    pub(crate) fn add(&mut self, gtid: &Gtid) {
        match gtid {
            Gtid::MySql(source, number) => self.add_range(source, (*number, *number)),
            Gtid::MariaDb(domain, server, number) => {
                self.domains.insert(*domain, (*server, *number));
                self.raise((*domain, *server), *number);
            }
        }
    }

    /// Notes that MariaDB's transactions in `earlier` precede this place.
    pub(crate) fn learn(&mut self, earlier: &Self) {
        earlier.state.iter().for_each(|(source, number)| self.raise(*source, *number));
    }

    /// As [`Self::learn`] if nothing tells the order: a lower number counts as an earlier one.
    pub(crate) fn learn_lower(&mut self, other: &Self) {
        for ((domain, server), number) in &other.state {
            if self.domains.get(domain).is_some_and(|(_, last)| number <= last) {
                self.raise((*domain, *server), *number);
            }
        }
    }

    fn raise(&mut self, source: (u32, u32), number: u64) {
        let highest = self.state.entry(source).or_default();
        *highest = number.max(*highest);
    }

    /// Whether this state belongs to the place `last`, and not to one that a person has replaced.
    pub(crate) fn is_state_of(&self, last: &Self) -> bool {
        last.state.iter().all(|(source, number)| self.state.get(source) == Some(number))
    }

    /// The highest GTID of each server in MariaDB, in the form that [`Self::parse`] reads.
    pub(crate) fn state(&self) -> Option<String> {
        let gtids = self.state.iter().map(|((domain, server), number)| format!("{domain}-{server}-{number}"));
        Some(Vec::from_iter(gtids).join(",")).filter(|text| !text.is_empty())
    }

    fn add_range(&mut self, source: &str, (first, last): (u64, u64)) {
        let Some(ranges) = self.ranges.get_mut(source) else {
            return drop(self.ranges.insert(source.into(), vec![(first, last)]));
        };
        ranges.insert(ranges.partition_point(|range| range.0 < first), (first, last));
        ranges.dedup_by(|later, earlier| {
            let touches = later.0 <= earlier.1.saturating_add(1);
            earlier.1 = if touches { earlier.1.max(later.1) } else { earlier.1 };
            touches
        });
    }

    pub(crate) fn contains(&self, other: &Self) -> bool {
        let has_range = |source: &String, (first, last): &(u64, u64)| {
            self.ranges
                .get(source)
                .is_some_and(|own| own.iter().any(|range| range.0 <= *first && *last <= range.1))
        };
        other.ranges.iter().all(|(source, ranges)| ranges.iter().all(|range| has_range(source, range)))
            && other
                .domains
                .iter()
                .all(|(domain, (server, number))| self.state.get(&(*domain, *server)) >= Some(number))
    }

    /// MySQL's part, for the request of a stream.
    pub(crate) fn sids(&self) -> Vec<Sid<'static>> {
        let sid = |(source, ranges): (&String, &Vec<(u64, u64)>)| {
            let (uuid, tag) = source
                .split_once(':')
                .map_or((source.as_str(), None), |(uuid, tag)| (uuid, Tag::new(tag.to_owned()).ok()));
            let sid = Sid::new(Uuid::parse_str(uuid).unwrap_or_default().into_bytes());
            let sid = sid.with_intervals(
                ranges.iter().map(|(first, last)| GnoInterval::new(*first, last + 1)).collect(),
            );
            tag.into_iter().fold(sid, Sid::with_tag)
        };
        self.ranges.iter().map(sid).collect()
    }
}

impl fmt::Display for Gtid {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MySql(source, number) => write!(out, "{source}:{number}"),
            Self::MariaDb(domain, server, number) => write!(out, "{domain}-{server}-{number}"),
        }
    }
}

impl fmt::Display for Gtids {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let range = |(first, last): &(u64, u64)| format!(":{first}-{last}");
        let of_mysql = self
            .ranges
            .iter()
            .map(|(source, ranges)| source.clone() + &String::from_iter(ranges.iter().map(range)));
        let of_mariadb =
            self.domains.iter().map(|(domain, (server, number))| format!("{domain}-{server}-{number}"));
        out.write_str(&Vec::from_iter(of_mysql.chain(of_mariadb)).join(","))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

    fn read(text: &str) -> Option<Gtids> {
        Gtids::parse(&text.replace('$', ID))
    }

    #[test]
    fn ranges_merge_and_tags_count_apart() {
        let mut gtids = read("$:1-3:5:nightly:1-2,\n$:9").unwrap();
        gtids.add(&Gtid::MySql(ID.into(), 4));
        assert_eq!(gtids.to_string().replace(ID, "$"), "$:1-5:9-9,$:nightly:1-2");
        assert_eq!(
            ["$:2-5", "$:5-6", "$:nightly:3", ""].map(|it| gtids.contains(&read(it).unwrap())),
            [true, false, false, true]
        );
    }

    #[test]
    fn a_lower_number_of_another_server_can_come_later() {
        let before = read("1-2-7,0-2-24").unwrap();
        let mut after = before.clone();
        after.add(&Gtid::MariaDb(0, 1, 5));
        assert_eq!(after.to_string(), "0-1-5,1-2-7");
        assert!(after.contains(&before) && !before.contains(&after));
        assert_eq!(
            ["0-1-4", "0-1-6", "2-1-1"].map(|it| after.contains(&read(it).unwrap())),
            [true, false, false]
        );
    }

    #[test]
    fn other_texts_are_refused() {
        assert!(
            ["x", "0-1", "$:0", "$:5-4", "$:a'b:1", "0-1-5'; DROP"].iter().all(|text| read(text).is_none())
        );
    }
}
