//! The checked settings of a connector.

mod identities;
mod keys;
mod reselection;

use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use change_events::choices;
pub(crate) use change_events::settings::{Edit, Pace, first_match};
use change_events::settings::{EventOptions, Filter, Patterns, address, duration};
use connect_model::settings::{Placeholder, Problems, Settings};
use connector::{Fault, Notices};
pub(crate) use identities::Identity;
pub(crate) use keys::KEYS;
use postgres_connection::{Login, TlsOptions};
pub(crate) use reselection::{AS_IN_DEBEZIUM, Reselection};

use crate::relation::TableName;
use crate::values::Modes;

choices! { SnapshotMode {
    Initial = "initial", WhenNeeded = "when_needed", Always = "always", InitialOnly = "initial_only", NoData = "no_data" | "never"
} }
choices! { Autocreate { AllTables = "all_tables", Filtered = "filtered", NoTables = "no_tables", Disabled = "disabled" } }

/// [`Options::read`] shows the key of each field.
pub(crate) struct Options {
    pub(crate) login: Login,
    pub(crate) tls: TlsOptions,

    /// Only lower-case letters, digits and `_`.
    pub(crate) slot: String,
    pub(crate) slot_fails_over: bool,
    pub(crate) accepts_gap: bool,
    pub(crate) status_interval: Duration,
    pub(crate) publication: String,
    pub(crate) autocreate: Autocreate,
    pub(crate) publishes_roots: bool,
    pub(crate) may_block_tables: bool,
    pub(crate) identities: Vec<(Patterns, Identity)>,

    pub(crate) schemas: Filter,
    pub(crate) messages: Filter,
    pub(crate) snapshot_mode: SnapshotMode,
    pub(crate) modes: Modes,
    /// Replaces an unchanged value that the stream lacks.
    pub(crate) placeholder: Placeholder,
    pub(crate) nulls_unavailable: bool,
    pub(crate) reselection: Reselection,
    accepts_doubtful_keys: bool,
    pub(crate) events: Arc<EventOptions>,
}

impl Deref for Options {
    type Target = EventOptions;

    fn deref(&self) -> &EventOptions {
        &self.events
    }
}

impl Options {
    pub(crate) fn read(settings: &Settings) -> Result<Self, Problems> {
        Ok(Self {
            login: login(settings)?,
            tls: TlsOptions(settings.family("database.")),
            slot: slot(settings)?,
            slot_fails_over: settings.get("slot.failover")?,
            accepts_gap: settings.text("offset.mismatch.strategy") == Some("trust_greater_lsn"),
            status_interval: duration(settings, "status.update.interval.ms")?,
            publication: settings.filled("publication.name")?,
            autocreate: settings.get("publication.autocreate.mode")?,
            publishes_roots: settings.get("publish.via.partition.root")?,
            may_block_tables: settings.get("milena.allow.blocked.tables")?,
            identities: identities::read(settings)?,
            schemas: Filter::read(settings, "schema")?,
            messages: Filter::read(settings, "message.prefix")?,
            snapshot_mode: settings.get("snapshot.mode")?,
            modes: Modes::read(settings)?,
            placeholder: Placeholder::read(settings)?,
            nulls_unavailable: settings.get("milena.unavailable.as.null")?,
            reselection: reselection::read(settings)?,
            accepts_doubtful_keys: settings.text("event.processing.failure.handling.mode") != Some("fail"),
            events: Arc::new(EventOptions::read(settings)?),
        })
    }

    /// Fails at a change of `table` after which consumers can have the wrong keys, or warns if the user accepts that.
    #[cold]
    pub(crate) fn doubtful_key(
        &self,
        table: &TableName,
        cause: &'static str,
        remedy: &str,
        notices: &Notices,
    ) -> Result<(), Fault> {
        if !self.accepts_doubtful_keys {
            let remedy = format!("{remedy}; event.processing.failure.handling.mode=warn accepts the risk");
            return Err(Fault::lasting(cause, remedy).about(table));
        }
        notices.warn(&format!("the key of {table}"), cause);
        Ok(())
    }

    /// Debezium never reports the table of reference systems that PostGIS installs.
    pub(crate) fn captures(&self, name: &TableName) -> Result<bool, Fault> {
        Ok(name.table != "spatial_ref_sys" && self.lists(name, &self.schemas)?)
    }
}

fn slot(settings: &Settings) -> Result<String, Problems> {
    Some(settings.filled::<String>("slot.name")?)
        .filter(|name| {
            name.len() < 64 && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'))
        })
        .ok_or_else(|| {
            Problems::of("slot.name", "must be up to 63 lower-case letters, digits and underscores")
        })
}

fn login(settings: &Settings) -> Result<Login, Problems> {
    Ok(Login {
        address: address(settings)?,
        database: settings.filled("database.dbname")?,
        user: settings.filled("database.user")?,
        password: settings.get("database.password")?,
        query_time: duration(settings, "database.query.timeout.ms")?,
    })
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn options(more: &[(&str, &str)]) -> Result<Options, Problems> {
        let required = KEYS.iter().filter(|key| key.is_required).map(|key| (key.name, "shop"));
        let config = required.chain(more.iter().copied()).map(|(key, value)| (key.into(), value.into()));
        Options::read(&Settings::read(KEYS, &config.collect())?)
    }

    #[test]
    fn what_is_not_served_is_refused_by_name() {
        for (key, value) in [
            ("slot.name", "a\" LOGICAL other"),
            ("topic.prefix", "../a"),
            ("database.hostname", "one:5432,two"),
            ("plugin.name", "wal2json"),
            ("snapshot.max.threads", "4"),
            ("include.schema.changes", "true"),
            ("database.server.name", "other"),
            ("schema.history.internal.kafka.topic", "a"),
            ("table.whitelist", "a"),
            ("table.include.list", "("),
            ("signal.enabled.channels", "file"),
            ("column.mask.with.99999999.chars", "a"),
            ("column.mask.hash.MD2.with.salt.x", "a"),
            ("message.key.columns", "a"),
            ("replica.identity.autoset.values", "a:FULL; drop table a"),
            ("snapshot.select.statement.overrides.a", "select"),
            ("unavailable.value.placeholder", "hex:x"),
        ] {
            assert_eq!(options(&[(key, value)]).err().expect(key).0[0].key, key);
        }
    }
}
