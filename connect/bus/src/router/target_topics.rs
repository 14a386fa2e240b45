//! Asks about the topics of results before a transaction writes to them, because one that takes no records would hold up all.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::Clock;
use client::admin::Admin;
use client::admin::acls::AclOperation;
use connector::Fault;
use tokio::time::Instant;

use super::held::Review;
use super::ledger::Ledger;
use crate::reader::scan;
use crate::store::BusState;
use crate::{names, topics};

const WRITABLE_TIME: Duration = Duration::from_secs(2);
const AVAILABLE_TIME: Duration = Duration::from_millis(200);

/// Until when each topic is trusted. Bad news is not kept: a missing topic may just be new.
#[derive(Default)]
pub(super) struct TargetTopics {
    writable: BTreeMap<String, Instant>,
    available: BTreeMap<String, Instant>,
}

impl TargetTopics {
    /// Leaves in the ledger only results that their topics should take. The others are held, or become dead letters.
    pub async fn sift(&mut self, admin: &Admin, ledger: &mut Ledger) -> Result<(), Fault> {
        loop {
            ledger.results.append(&mut ledger.copies);
            self.give_up_unwritable(admin, ledger).await?;
            self.hold_unavailable(admin, ledger).await?;
            if ledger.copies.is_empty() {
                return Ok(());
            }
        }
    }

    async fn give_up_unwritable(&mut self, admin: &Admin, ledger: &mut Ledger) -> Result<(), Fault> {
        let unknown = untrusted(&mut self.writable, ledger);
        if unknown.is_empty() {
            return Ok(());
        }
        for (topic, bits) in admin.authorized_topic_operations(&unknown).await? {
            if AclOperation::Write.is_in(bits) {
                self.writable.insert(topic, Instant::now() + WRITABLE_TIME);
            }
        }
        ledger.divert(&mut |_, topic| {
            let reason = || format!("the topic {topic} does not exist, or the worker may not write to it");
            (!self.writable.contains_key(topic)).then(reason)
        });
        Ok(())
    }

    async fn hold_unavailable(&mut self, admin: &Admin, ledger: &mut Ledger) -> Result<(), Fault> {
        let unknown = untrusted(&mut self.available, ledger);
        let outages = topics::outages(admin, &unknown).await?;
        let until = Instant::now() + AVAILABLE_TIME;
        self.available
            .extend(unknown.into_iter().filter(|it| !outages.contains_key(it)).map(|it| (it, until)));
        if ledger.results.iter().any(|(result, _)| ledger.must_hold(&outages, result)) {
            let extent = topics::extent(admin, &names::held(&ledger.bus)).await?;
            ledger.hold(&outages, &extent.end);
        }
        Ok(())
    }
}

/// Takes out the held results whose wait is over. All that are held must be committed.
pub(super) async fn release(admin: &Admin, bus: &BusState, ledger: &mut Ledger) -> Result<(), Fault> {
    if ledger.held_topics.is_empty() {
        return Ok(());
    }
    let outages = topics::outages(admin, &Vec::from_iter(ledger.held_topics.iter().cloned())).await?;
    let Some(mut review) = Review::new(ledger, bus, &outages, Clock::System.now_ms()) else { return Ok(()) };
    let extent = topics::extent(admin, &names::held(&bus.name)).await?;
    let start = [review.start(&extent.end).max(extent.start.offsets[0])];
    let mut wants_more = true;
    let mut visit = |record| {
        wants_more = review.visit(record);
        wants_more
    };
    let is_in_time = scan(admin.client(), &extent, &start, &mut visit).await?;
    review.finish(is_in_time && wants_more);
    Ok(())
}

fn untrusted(trusted: &mut BTreeMap<String, Instant>, ledger: &Ledger) -> Vec<String> {
    let now = Instant::now();
    trusted.retain(|_, until| *until > now);
    let topics = ledger.results.iter().map(|(result, _)| &result.topic);
    BTreeSet::from_iter(topics.filter(|topic| !trusted.contains_key(*topic))).into_iter().cloned().collect()
}
