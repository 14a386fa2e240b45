//! Which log an LSN points into. After a failover or a restore, the same LSNs stand for other changes.

use connect_model::Text;

use super::Lsn;

/// The log between two promotions.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Timeline {
    /// The system identifier, which a server shares with its standbys and its backups.
    pub(crate) system: Text,
    pub(crate) number: u32,
    /// Tells two promoted standbys apart, which can choose the same number. 0 if no earlier timeline is known.
    pub(crate) begin: Lsn,
}

/// The timelines of a server's log. The default has none.
#[derive(Default)]
pub(crate) struct History {
    /// The oldest comes first.
    timelines: Vec<Timeline>,
    /// The end of the log when the server was asked. Behind it, a standby can have changed its timeline.
    pub(crate) end: Lsn,
}

impl History {
    /// Each line of the server's `file` has an earlier timeline and its end, or is a comment.
    pub(crate) fn new(system: &str, present: u32, end: Lsn, file: &str) -> Self {
        let earlier = file.lines().filter_map(|line| {
            let mut words = line.split_whitespace();
            Some((words.next()?.parse().ok()?, words.next()?.parse().ok()?))
        });
        let timelines = earlier.chain([(present, end)]).scan(Lsn(0), |begin, (number, end)| {
            Some(Timeline { system: system.into(), number, begin: std::mem::replace(begin, end) })
        });
        Self { timelines: timelines.collect(), end }
    }

    /// The timeline of the log before `lsn`.
    pub(crate) fn at(&self, lsn: Lsn) -> Option<&Timeline> {
        self.timelines.iter().rfind(|timeline| timeline.begin < lsn)
    }

    /// Why this log is not that of `stored` up to `lsn`; `None` if it is.
    pub(crate) fn difference(&self, stored: &Timeline, lsn: Lsn) -> Option<String> {
        let own = self.at(lsn)?;
        if own.system != stored.system {
            return Some(format!(
                "the offset is from the system {}, but the server is {}",
                stored.system, own.system
            ));
        }
        let has_same_begin = own.begin == stored.begin || own.begin.min(stored.begin) == Lsn(0);
        (own.number != stored.number || !has_same_begin).then(|| {
            format!(
                "after a failover or a restore, the server lacks log that the connector has read: the offset {lsn} is in \
                 timeline {} (from {}), but the server has timeline {} (from {}) there",
                stored.number, stored.begin, own.number, own.begin
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_holds_only_where_two_servers_share_their_log() {
        let history = |system, present, file| History::new(system, present, Lsn(99), file);
        let first = history("7", 1, "");
        let second = history("7", 2, "1\t0/5\tno recovery target specified\n");
        let third = history("7", 4, "# restored\n1\t0/5\tx\n\n2\t0/8\tx\n");
        for (then, now, shared) in [
            (&first, &first, 20),
            (&first, &second, 5),
            (&second, &first, 5),
            (&first, &third, 5),
            (&second, &third, 8),
            (&second, &history("7", 2, "1\t0/3\tx"), 3),
            (&first, &history("8", 1, ""), 0),
        ] {
            let holds = |lsn: &i64| now.difference(then.at(Lsn(*lsn)).unwrap(), Lsn(*lsn)).is_none();
            assert_eq!(Vec::from_iter((1..=20).filter(holds)), Vec::from_iter(1..=shared));
        }
    }
}
