//! Requests that wait, and the causes that `milena why` and `milena doctor` name.

use std::collections::BTreeMap;

use ::metrics::Page;
use ::metrics::items::purgatories;
use waits::{Explanation, QueueWait};

use crate::Broker;
use crate::coordinators::groups::KnownGroups;

pub(super) fn write(broker: &Broker, known: &KnownGroups, held_back: &[QueueWait], page: &mut Page) {
    let (produces, fetches) = (broker.produce().delayed(), broker.fetch().delayed());
    for (operation, watches, waits) in
        [("Produce", produces.watches(), produces.len()), ("Fetch", fetches.watches(), fetches.len())]
    {
        page.add(&purgatories::SIZE, &[operation], watches);
        page.add(&purgatories::OPERATIONS, &[operation], waits);
    }
    let mut by_code: BTreeMap<String, u64> = BTreeMap::new();
    let mut count =
        |explanation: Explanation| *by_code.entry(explanation.code.into_owned()).or_default() += 1;
    for (_, defect) in &broker.partitions().why_node().defects {
        count(Explanation::from(defect));
    }
    for group in &known.groups {
        // A group that was deleted meanwhile waits for nothing.
        for wait in broker.groups().why(&group.group_id).map(|why| why.waits).unwrap_or_default() {
            count(Explanation::from(&wait));
        }
    }
    held_back.iter().map(Explanation::from).for_each(count);
    for (code, count) in by_code {
        page.add(&purgatories::WAITS, &[&code], count);
    }
}
