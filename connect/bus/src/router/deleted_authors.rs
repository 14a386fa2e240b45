//! Stores the deletion of an author in the rules and sources, so that a new user with the same name does not resume them.

use std::sync::Arc;

use connect_model::topics::Encoded;

use crate::error::Error;
use crate::model::Key;
use crate::rights::{Author, Rights};
use crate::store::{BusState, Store};

/// The records of the rules and sources with an author whose deletion is not stored yet.
pub(super) fn records(bus: &BusState, rights: &Rights) -> Vec<Encoded> {
    let is_new = |author: &Author| !author.is_deleted && rights.lacks(author);
    let mut records = Vec::new();
    for rule in bus.rules.values().filter(|rule| rule.entry.versions.iter().any(|it| is_new(&it.author))) {
        let mut entry = rule.entry.clone();
        entry.versions.iter_mut().for_each(|it| it.author.is_deleted |= rights.lacks(&it.author));
        records.push(Key::Rule(bus.name.clone(), rule.name.clone()).with(&entry));
    }
    for (name, source) in bus.sources.iter().filter(|(_, source)| is_new(&source.author)) {
        let mut entry = source.clone();
        entry.author.is_deleted = true;
        records.push(Key::Source(bus.name.clone(), name.clone()).with(&entry));
    }
    records
}

/// `rights` must be newer than `bus`, or they could lack a new author. After a failure, the next check of the rights retries.
pub(super) async fn store(store: &Store, bus: &Arc<BusState>, rights: &Rights) {
    let records = records(bus, rights);
    if records.is_empty() {
        return;
    }
    let stored = store
        .change(&|rules| match rules.bus(&bus.name) {
            Some(present) if Arc::ptr_eq(present, bus) => Ok(records.clone()),
            _ => Err(Error::Raced),
        })
        .await;
    if let Err(error) = stored {
        tracing::warn!(bus = bus.name, %error, "the deletion of an author is not stored yet");
    }
}
