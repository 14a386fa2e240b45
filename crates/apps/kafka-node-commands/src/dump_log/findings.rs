//! What is wrong with the files. It is printed on standard error after the last one, and the command ends with 0.

use std::collections::BTreeMap;

use kafka_commands::complain;

use super::named_file::NamedFile;

/// Two numbers that do not agree; the kinds are in the order of the report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Finding {
    /// The offset in the index, and the last one of the batch that it points to.
    IndexedOffset,
    /// The time in the index, and the largest one of the batch.
    IndexedTime,
    /// The time in the index, and that of the entry before.
    TimeOrder,
    /// The offset in the time index, and the next one at which a batch ends.
    NoSuchBatch,
    /// The offsets of two records in a row.
    Gap,
}

/// By kind and file.
#[derive(Default)]
pub(super) struct Findings(BTreeMap<(Finding, String), Vec<[i64; 2]>>);

impl Findings {
    pub(super) fn add(&mut self, finding: Finding, file: &NamedFile, numbers: [i64; 2]) {
        self.0.entry((finding, file.absolute().to_string())).or_default().push(numbers);
    }

    pub(super) fn print(self) {
        for ((finding, file), mut pairs) in self.0 {
            let [title, before, between] = match finding {
                Finding::IndexedOffset => ["Mismatches in :", "  Index offset: ", ", log offset: "],
                Finding::IndexedTime => {
                    ["Found timestamp mismatch in :", "  Index timestamp: ", ", log timestamp: "]
                }
                Finding::TimeOrder => [
                    "Found out of order timestamp in :",
                    "  Index timestamp: ",
                    ", Previously indexed timestamp: ",
                ],
                Finding::NoSuchBatch => [
                    "The following indexed offsets are not found in :",
                    "Indexed offset: ",
                    ", found log offset: ",
                ],
                Finding::Gap => ["Non-consecutive offsets in ", "  ", " is followed by "],
            };
            if matches!(finding, Finding::IndexedOffset | Finding::Gap) {
                // Sorted by the first number; of several with the same one, the last counts.
                pairs.reverse();
                pairs.sort_by_key(|[first, _]| *first);
                pairs.dedup_by_key(|[first, _]| *first);
            }
            if finding == Finding::IndexedOffset {
                pairs.reverse();
            }
            complain!("{title}{file}");
            pairs.iter().for_each(|[first, second]| complain!("{before}{first}{between}{second}"));
        }
    }
}
