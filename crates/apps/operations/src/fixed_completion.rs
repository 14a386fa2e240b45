//! Completions for a shell that need no cluster: keys, contexts, and fixed words.

use std::collections::BTreeSet;

use clap_complete::{ArgValueCandidates, CompletionCandidate};
use config::{KeyFamily, KnownKey};

use crate::contexts::Contexts;

/// The keys of one family; `suffix` is added to each, such as `=` before a value. A node takes Kafka's keys and Milena's own.
pub fn keys(family: KeyFamily, behind: &'static str) -> ArgValueCandidates {
    let is_meant = move |key: &KnownKey| {
        key.family == family || (family == KeyFamily::Broker && key.family == KeyFamily::Milena)
    };
    ArgValueCandidates::new(move || known_keys(is_meant, behind))
}

/// The keys of all families.
pub fn every_key() -> ArgValueCandidates {
    ArgValueCandidates::new(|| known_keys(|_| true, ""))
}

/// The contexts of the user.
pub fn contexts() -> ArgValueCandidates {
    ArgValueCandidates::new(|| {
        let known = Contexts::load().unwrap_or_default();
        known.contexts.into_keys().map(CompletionCandidate::new).collect()
    })
}

/// Fixed words; `suffix` is added to each, such as `=` before a value.
pub fn words(known: &'static [&'static str], behind: &'static str) -> ArgValueCandidates {
    ArgValueCandidates::new(move || followed(known.iter().copied(), behind))
}

/// Some names are keys of brokers and of topics.
pub(crate) fn known_keys(is_meant: impl Fn(&KnownKey) -> bool, behind: &str) -> Vec<CompletionCandidate> {
    let names: BTreeSet<&'static str> = KnownKey::all().filter(is_meant).map(|key| key.name()).collect();
    followed(names, behind)
}

fn followed(words: impl IntoIterator<Item = &'static str>, behind: &str) -> Vec<CompletionCandidate> {
    words.into_iter().map(|word| CompletionCandidate::new(format!("{word}{behind}"))).collect()
}
