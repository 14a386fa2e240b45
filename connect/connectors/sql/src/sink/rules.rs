//! The settings of a sink, whatever its class.

use std::collections::BTreeMap;
use std::time::Duration;

use connect_model::Nulls;
use connect_model::settings::{Placeholder, Problems, Rounding, Settings};

use crate::url::{PASSWORD, URL, Url};

const KAFKA_COLUMNS: [&str; 3] = ["__connect_topic", "__connect_partition", "__connect_offset"];

pub(super) struct Rules {
    pub(super) url: Url,
    /// Envelopes are opened, and Debezium's logical types decide the types of new columns.
    pub(super) is_debezium: bool,
    pub(super) table_format: String,
    pub(super) tables_by_topic: BTreeMap<String, String>,
    pub(super) normalizes_names: bool,
    pub(super) keeps_case: bool,
    /// What a record with a value does.
    pub(super) verb: Verb,
    pub(super) key_mode: KeyMode,
    pub(super) key_fields: Vec<String>,
    /// Whether deletes are applied or skipped. `None` makes them bad records, here and for truncations.
    pub(super) deletes: Option<bool>,
    pub(super) truncates: Option<bool>,
    pub(super) creates_tables: bool,
    pub(super) adds_columns: bool,
    pub(super) nulls: Nulls,
    pub(super) offsets_table: Option<Vec<String>>,
    pub(super) batch_records: usize,
    pub(super) retry_delay_ms: Option<u64>,
    /// How long a record can wait for a foreign key.
    pub(super) patience: Duration,
    pub(super) rounding: Rounding,
    pub(super) placeholder: Placeholder,
    pub(super) included: Vec<String>,
    excluded: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Verb {
    Insert,
    Upsert,
    Update,
    /// Without a key, it removes all rows.
    Delete,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum KeyMode {
    None,
    Kafka,
    Key,
    Value,
    Headers,
}

impl Rules {
    pub(super) fn confluent(settings: &Settings) -> Result<Self, Problems> {
        Ok(Self {
            keeps_case: settings.text("quote.sql.identifiers") == Some("always"),
            nulls: settings.get("replace.null.with.default")?,
            ..Self::plain(settings)?
        })
    }

    pub(super) fn aiven(settings: &Settings) -> Result<Self, Problems> {
        const PAIRS: &str = "topics.to.tables.mapping";
        let pair = |pair: &String| {
            pair.split_once(':').map(|(topic, table)| (topic.trim().into(), table.trim().into()))
        };
        let pairs: Option<_> = settings.get::<Vec<String>>(PAIRS)?.iter().map(pair).collect();
        Ok(Self {
            tables_by_topic: pairs.ok_or_else(|| Problems::of(PAIRS, "must have pairs TOPIC:TABLE"))?,
            normalizes_names: settings.get("table.name.normalize")?,
            keeps_case: settings.get("sql.quote.identifiers")?,
            ..Self::plain(settings)?
        })
    }

    pub(super) fn debezium(settings: &Settings) -> Result<Self, Problems> {
        let given = |former, present| if settings.text(former).is_some() { former } else { present };
        let login = [("user", "connection.username"), ("password", PASSWORD.name)]
            .map(|(name, key)| (name.into(), settings.text(key).unwrap_or_default().into()));
        let zone = settings.get(given("database.time_zone", "use.time.zone"))?;
        let url = Url::parse(&settings.filled::<String>(URL.name)?, login.into(), zone)?;
        let format = given("table.name.format", "collection.name.format");
        let evolves = settings.text("schema.evolution") == Some("basic");
        Ok(Self {
            is_debezium: true,
            keeps_case: settings.get("quote.identifiers")?,
            truncates: settings.optional("truncate.enabled")?,
            creates_tables: evolves,
            adds_columns: evolves,
            included: settings.get("field.include.list")?,
            excluded: settings.get("field.exclude.list")?,
            retry_delay_ms: settings.optional("flush.retry.delay.ms")?,
            patience: patience(settings, "flush.max.retries", "flush.retry.delay.ms", 1000)?,
            ..Self::common(settings, url, [format, "primary.key.mode", "primary.key.fields"])?
        })
    }

    /// What Confluent and Aiven share.
    fn plain(settings: &Settings) -> Result<Self, Problems> {
        let common =
            Self::common(settings, Url::read(settings)?, ["table.name.format", "pk.mode", "pk.fields"])?;
        if common.deletes == Some(true) && common.key_mode == KeyMode::Value {
            return Err(Problems::of("delete.enabled", "needs pk.mode=record_key"));
        }
        Ok(Self {
            creates_tables: settings.get("auto.create")?,
            adds_columns: settings.get("auto.evolve")?,
            included: settings.get("fields.whitelist")?,
            retry_delay_ms: settings
                .optional::<u64>("retry.backoff.ms")?
                .max(settings.optional("connection.backoff.ms")?),
            patience: patience(settings, "max.retries", "retry.backoff.ms", 3000)?,
            ..common
        })
    }

    fn common(settings: &Settings, url: Url, [format, mode, fields]: [&str; 3]) -> Result<Self, Problems> {
        let verb = match settings.text("insert.mode") {
            Some("upsert") => Verb::Upsert,
            Some("update") => Verb::Update,
            _ => Verb::Insert,
        };
        let key_mode = match settings.text(mode) {
            Some("kafka") => KeyMode::Kafka,
            Some("record_key") => KeyMode::Key,
            Some("record_value") => KeyMode::Value,
            Some("record_header") => KeyMode::Headers,
            _ => KeyMode::None,
        };
        let (mut key_fields, deletes): (Vec<String>, Option<bool>) =
            (settings.get(fields)?, settings.optional("delete.enabled")?);
        match key_mode {
            KeyMode::None if verb != Verb::Insert => {
                return Err(Problems::of("insert.mode", format!("needs a key from {mode}")));
            }
            KeyMode::None | KeyMode::Kafka if deletes == Some(true) => {
                return Err(Problems::of("delete.enabled", format!("needs {mode}=record_key")));
            }
            KeyMode::None if !key_fields.is_empty() && key_fields != ["none"] => {
                return Err(Problems::of(fields, format!("needs {mode}; set that key, or remove this one")));
            }
            KeyMode::None => key_fields.clear(),
            KeyMode::Kafka if key_fields.is_empty() => key_fields = KAFKA_COLUMNS.map(String::from).into(),
            KeyMode::Kafka if key_fields.len() != 3 => {
                return Err(Problems::of(fields, "must name the columns for topic, partition and offset"));
            }
            _ => {}
        }
        let table_format: String = settings.filled(format)?;
        let is_known =
            |rest: &str| rest.starts_with("topic}") || rest.starts_with("source.") && rest.contains('}');
        if !table_format.split("${").skip(1).all(is_known) {
            return Err(Problems::of(format, "has an unknown placeholder"));
        }
        Ok(Self {
            url,
            is_debezium: false,
            table_format,
            tables_by_topic: BTreeMap::new(),
            normalizes_names: false,
            keeps_case: true,
            verb,
            key_mode,
            key_fields,
            deletes,
            truncates: None,
            creates_tables: false,
            adds_columns: false,
            nulls: Nulls::Keep,
            offsets_table: settings
                .optional::<String>("milena.offsets.table")?
                .map(|name| name.split('.').map(String::from).collect()),
            batch_records: settings.get::<usize>("batch.size")?.max(1),
            retry_delay_ms: None,
            patience: Duration::ZERO,
            rounding: settings.get(Rounding::KEY)?,
            placeholder: Placeholder::read(settings)?,
            included: Vec::new(),
            excluded: Vec::new(),
        })
    }

    /// The key of [`Self::table_format`], for messages.
    pub(super) fn table_format_key(&self) -> &'static str {
        if self.is_debezium { "collection.name.format" } else { "table.name.format" }
    }

    /// Whether the lists allow a field.
    pub(super) fn writes(&self, topic: &str, field: &str) -> bool {
        let names = |entry: &String| names(entry, topic, field);
        (self.included.is_empty() || self.included.iter().any(names)) && !self.excluded.iter().any(names)
    }
}

/// Whether an entry of a list of fields is `FIELD` or `TOPIC:FIELD`.
pub(super) fn names(entry: &str, topic: &str, field: &str) -> bool {
    entry == field || entry.split_once(':') == Some((topic, field))
}

fn patience(
    settings: &Settings,
    retries: &str,
    pause: &str,
    default_pause_ms: u64,
) -> Result<Duration, Problems> {
    Ok(Duration::from_millis(settings.optional(pause)?.unwrap_or(default_pause_ms))
        * settings.get::<u32>(retries)?)
}
