//! The settings of producers and consumers. A key can have no prefix, `client.`, or that of its kind; the last of these wins.

use client::settings::{ClientKind, ConfigKey};

use super::own_key;

/// The parsers of the client's settings insist on this key. Nothing connects to its value: every client belongs to a login.
pub(crate) const UNUSED_SERVERS: (&str, &str) = ("bootstrap.servers", "unused.invalid:9092");

/// A request waits for its records, so they linger only briefly. Large batches keep streams cheap.
pub(super) const PRODUCER_DEFAULTS: &[(&str, &str)] = &[("linger.ms", "1"), ("batch.size", "262144")];

/// A server has hundreds of consumers, and each holds two responses of each broker.
pub(super) const CONSUMER_DEFAULTS: &[(&str, &str)] = &[("fetch.max.bytes", "4194304")];

/// Keys that would give all users one identity.
const IDENTITIES: [&str; 3] = ["transactional.id", "group.id", "group.instance.id"];

/// The rank and the name of a setting that only producers or only consumers have. The others belong to the connections of a login.
pub(super) fn client_key(key: &str, kind: ClientKind) -> Option<(usize, &str)> {
    let own_prefix = if kind == ClientKind::Producer { "producer." } else { "consumer." };
    let has = |kind, name| ConfigKey::by_name(kind, name).is_some();
    let names = ["", "client.", own_prefix].map(|prefix| key.strip_prefix(prefix).unwrap_or_default());
    let is_own = |name| has(kind, name) && (name == "retries" || !has(ClientKind::Admin, name));
    names.into_iter().enumerate().find(|(_, name)| is_own(name) && own_key(key).is_none())
}

pub(super) fn of_client<'a>(
    file: &[(&'a str, &'a str)],
    kind: ClientKind,
    defaults: &[(&'a str, &'a str)],
) -> Result<Vec<(&'a str, &'a str)>, String> {
    let mut by_rank = [[defaults, &[UNUSED_SERVERS]].concat(), Vec::new(), Vec::new()];
    if kind == ClientKind::Consumer {
        // Without a group, the parser would turn automatic commits off.
        by_rank[0].push(("group.id", "unused"));
    }
    for (key, value) in file {
        match client_key(key, kind) {
            Some((_, name)) if IDENTITIES.contains(&name) => {
                return Err(format!("{key} cannot be shared by all requests"));
            }
            Some((rank, name)) => by_rank[rank].push((name, value)),
            None => {}
        }
    }
    Ok(by_rank.concat())
}
