//! Dedupe by a unique id, as an option of every sink.

pub(crate) mod entries;
mod filter;
pub(crate) mod ledger;
mod rule;
mod runs;
#[cfg(test)]
mod simulation;
mod store;

use std::time::Duration;

use connect_model::settings::{Key, Plugin, Problems, Settings, names_class};
use connector::Wrap;
use connector::clients::check_tls_keys;
use io::Entropy;

use crate::id::{Ids, Source, scope};
use crate::server::Url;
use crate::sink::classes::CLASSES;
use filter::Filter;
use ledger::Ledger;

const REDIS: &str = "dedupe.redis.";
const URL: &str = "dedupe.redis.url";

/// The keys `dedupe.*` of all sinks.
pub static DEDUPE: Plugin<Option<Wrap>> = Plugin {
    class: "Dedupe",
    summary: "An option of all sinks: a record is skipped if another record of its topic with the same id is delivered.",
    keys: &[
        Key::string(
            "dedupe.id",
            "`key`, `header:NAME`, or `field:PATH` with dots. A sink for Redis also takes `offset`.",
        ),
        Key::long("dedupe.ttl", "How many seconds an id is remembered.")
            .default("86400")
            .range(1, 315_360_000),
        Key::int(
            "dedupe.lease.ms",
            "How long a copy waits for a record whose task commits nothing. The copy is then delivered.",
        )
        .default("30000")
        .range(1000, 3_600_000),
        Key::string(
            URL,
            "The server for the ids, such as `redis://USER:PASSWORD@HOST:6379/0`; `rediss://` for TLS.",
        ),
        Key::string(
            "dedupe.redis.ssl.",
            "Kafka's settings `ssl.*`. Without a trust store, the authorities of the machine count.",
        ),
    ],
    create,
};

fn create(settings: &Settings) -> Result<Option<Wrap>, Problems> {
    let (class, of_redis) = (settings.get::<String>("connector.class")?, settings.family(REDIS));
    let without_server = |reason| match of_redis.iter().find(|(_, value)| !value.is_empty()) {
        Some((key, _)) => Err(Problems::of(key, reason).prefixed(REDIS)),
        None => Ok(None),
    };
    let Some(ids) = Ids::read(settings)? else { return without_server("needs dedupe.id") };
    if CLASSES.iter().any(|own| names_class(&class, own.plugin.class)) {
        return without_server("must be left out: a sink for Redis keeps the ids in its target");
    }
    if ids.source == Source::Offset {
        return Err(Problems::of("dedupe.id", "only a sink for Redis takes offset"));
    }
    check_tls_keys(&settings.family(""), REDIS)?;
    let server = settings.filled::<Url>(URL)?.secured(&of_redis, URL)?;
    let lease = Duration::from_millis(settings.get("dedupe.lease.ms")?);
    let entropy = Entropy::from_system().map_err(|error| Problems::of("dedupe.id", error))?;
    Ok(Some(Box::new(move |task, inner| {
        let ledger = Ledger::new(server.clone(), &scope(task), lease, ids.lifetime);
        Box::new(Filter::new(
            inner,
            ledger,
            ids.clone().of_task(task),
            Entropy::from_seed(entropy.next_u64()),
        ))
    })))
}
