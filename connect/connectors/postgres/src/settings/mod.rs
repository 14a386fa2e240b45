//! The checked settings of a connector.

mod filter;
mod keys;
mod pace;
mod rules;

use std::time::Duration;

use connect_model::Text;
use connect_model::settings::{Config, Problems, Settings};
use connect_model::transforms::NameAdjustment;
use connector::Fault;
pub(crate) use filter::first_match;
use filter::{Filter, Patterns};
pub(crate) use keys::KEYS;
pub(crate) use pace::Pace;
use postgres_connection::{Login, TlsOptions};
pub(crate) use rules::{Edit, Identity};

use crate::relation::TableName;
use crate::values::Modes;

/// Defines an enum for the choices of a key.
macro_rules! choices {
    ($name:ident { $($variant:ident = $word:pat),+ }) => {
        #[derive(Clone, Copy, Debug, PartialEq)]
        pub(crate) enum $name { $($variant),+ }

        impl connect_model::settings::FromSetting for $name {
            fn from_setting(text: &str) -> Result<Self, String> {
                match text {
                    $($word => Ok(Self::$variant),)+
                    _ => Err("is not supported".into()),
                }
            }
        }
    };
}
pub(crate) use choices;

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
    pub(crate) follows_publication: bool,
    pub(crate) identities: Vec<(Patterns, Identity)>,

    schemas: Filter,
    pub(crate) tables: Filter,
    pub(crate) columns: Filter,
    pub(crate) messages: Filter,
    pub(crate) edits: Vec<(Patterns, Edit)>,
    pub(crate) key_columns: Patterns,
    skipped: Vec<Text>,
    pub(crate) skips_unchanged: bool,

    pub(crate) snapshot_mode: SnapshotMode,
    pub(crate) snapshot_tables: Filter,
    pub(crate) snapshot_queries: Config,

    pub(crate) modes: Modes,
    pub(crate) refuses_bad_values: bool,
    pub(crate) nulls_unavailable: bool,
    pub(crate) adapts_to_nulls: bool,
    pub(crate) schema_names: NameAdjustment,
    pub(crate) field_names: NameAdjustment,
    pub(crate) has_tombstones: bool,
    pub(crate) has_headers: bool,
    pub(crate) pace: Pace,

    pub(crate) prefix: Text,
    pub(crate) delimiter: String,
    /// `None` without `provide.transaction.metadata`.
    pub(crate) transaction_topic: Option<Text>,
    pub(crate) heartbeat_topic: Text,
    /// `Duration::MAX` without heartbeats.
    pub(crate) heartbeat_interval: Duration,
    pub(crate) heartbeat_query: Option<String>,
}

impl Options {
    pub(crate) fn read(settings: &Settings) -> Result<Self, Problems> {
        let part = |key| topic_part(settings, key);
        let (prefix, delimiter) = (part("topic.prefix")?, part("topic.delimiter")?);
        if settings.text("database.server.name").is_some_and(|name| name != prefix) {
            return Err(Problems::of(
                "database.server.name",
                "differs from topic.prefix, which has replaced it; remove the key",
            ));
        }
        let transaction_topic = format!("{prefix}{delimiter}{}", part("topic.transaction")?).into();
        let heartbeat_topic = match settings.optional::<String>("topic.heartbeat.name")? {
            Some(_) => part("topic.heartbeat.name")?,
            None => format!("{}{delimiter}{prefix}", part("topic.heartbeat.prefix")?),
        };
        let included = settings.optional("snapshot.include.collection.list")?.unwrap_or_default();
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
            follows_publication: settings.get("milena.follow.publication")?,
            identities: rules::identities(settings)?,
            schemas: Filter::read(settings, "schema")?,
            tables: Filter::read(settings, "table")?,
            columns: Filter::read(settings, "column")?,
            messages: Filter::read(settings, "message.prefix")?,
            edits: rules::edits(settings)?,
            key_columns: rules::key_columns(settings)?,
            skipped: settings.get("skipped.operations")?,
            skips_unchanged: settings.get("skip.messages.without.change")?,
            snapshot_mode: settings.get("snapshot.mode")?,
            snapshot_tables: Filter { included, ..Filter::default() },
            snapshot_queries: rules::queries(settings)?,
            modes: Modes::read(settings)?,
            refuses_bad_values: settings.text("event.converting.failure.handling.mode") == Some("fail"),
            nulls_unavailable: settings.get("milena.unavailable.as.null")?,
            adapts_to_nulls: settings.get("milena.null.changes.schema")?,
            schema_names: settings.get("schema.name.adjustment.mode")?,
            field_names: settings.get("field.name.adjustment.mode")?,
            has_tombstones: settings.get("tombstones.on.delete")?,
            has_headers: settings.get("extended.headers.enabled")?,
            pace: Pace::read(settings)?,
            prefix: prefix.into(),
            delimiter,
            transaction_topic: settings
                .get::<bool>("provide.transaction.metadata")?
                .then_some(transaction_topic),
            heartbeat_topic: heartbeat_topic.into(),
            heartbeat_interval: duration(settings, "heartbeat.interval.ms")?,
            heartbeat_query: settings.optional("heartbeat.action.query")?,
        })
    }

    /// Debezium never reports the table of reference systems that PostGIS installs.
    pub(crate) fn captures(&self, name: &TableName) -> Result<bool, Fault> {
        Ok(name.table != "spatial_ref_sys"
            && self.schemas.allows(&name.schema)?
            && self.tables.allows(&name.to_string())?)
    }

    /// The lists that name columns, without the empty ones.
    pub(crate) fn column_lists(&self) -> Vec<&Patterns> {
        let lists = [&self.columns.included, &self.columns.excluded, &self.key_columns].into_iter();
        lists.chain(self.edits.iter().map(|(list, _)| list)).filter(|list| !list.is_empty()).collect()
    }

    pub(crate) fn skips(&self, operation: &str) -> bool {
        self.skipped.iter().any(|skipped| skipped == operation)
    }
}

pub(crate) fn is_topic_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "._-".contains(letter)
}

fn topic_part(settings: &Settings, key: &str) -> Result<String, Problems> {
    Some(settings.filled::<String>(key)?)
        .filter(|part| part.chars().all(is_topic_letter))
        .ok_or_else(|| Problems::of(key, "may contain only letters, digits, dots, hyphens and underscores"))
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
    let (host, port): (String, u16) = (settings.filled("database.hostname")?, settings.get("database.port")?);
    let address = match host.trim_matches(['[', ']']).parse::<std::net::Ipv6Addr>() {
        Ok(host) => format!("[{host}]:{port}"),
        Err(_) if host.chars().all(is_topic_letter) => format!("{host}:{port}"),
        Err(_) => {
            return Err(Problems::of("database.hostname", "must be one name or address, without a port"));
        }
    };
    Ok(Login {
        address,
        database: settings.filled("database.dbname")?,
        user: settings.filled("database.user")?,
        password: settings.get("database.password")?,
        query_time: duration(settings, "database.query.timeout.ms")?,
    })
}

/// 0 stands for a time that never passes.
fn duration(settings: &Settings, key: &str) -> Result<Duration, Problems> {
    settings.get(key).map(|ms| if ms == 0 { Duration::MAX } else { Duration::from_millis(ms) })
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
            ("signal.data.collection", "a"),
            ("column.mask.with.99999999.chars", "a"),
            ("column.mask.hash.SHA-256.with.salt.x", "a"),
            ("message.key.columns", "a"),
            ("replica.identity.autoset.values", "a:FULL; drop table a"),
            ("snapshot.select.statement.overrides.a", "select"),
            ("unavailable.value.placeholder", "hex:x"),
        ] {
            assert_eq!(options(&[(key, value)]).err().expect(key).0[0].key, key);
        }
    }
}
