//! The settings of a source, whatever its class.

use std::time::Duration;

use connect_model::java::Pattern;
use connect_model::settings::{FromSetting, Problems, Settings};

use super::values::{Numerics, Stamps};
use crate::dialect::{Dialect, read_paths};
use crate::times::Zone;
use crate::url::Url;

pub(super) struct Rules {
    pub(super) url: Url,
    pub(super) topic_prefix: String,
    pub(super) query: Option<String>,
    pub(super) query_suffix: String,
    pub(super) table_types: Vec<String>,
    pub(super) catalogs: Option<String>,
    pub(super) schemas: Option<String>,
    pub(super) included: Tables,
    pub(super) excluded: Tables,
    /// The incrementing column, if the mode has one.
    pub(super) counter: Option<Columns>,
    /// The columns with timestamps, if the mode has them.
    pub(super) clock: Option<Columns>,
    pub(super) keeps_case: bool,
    pub(super) forbids_null: bool,
    pub(super) checks_continuity: bool,
    pub(super) late_commit_time: Duration,
    pub(super) initial_count: Option<i64>,
    /// -1 is the present.
    pub(super) initial_time_ms: Option<i64>,
    pub(super) delay_ms: i64,
    pub(super) numerics: Numerics,
    pub(super) stamps: Stamps,
    /// Whether the schema of a decimal tells its precision.
    pub(super) tells_precision: bool,
    pub(super) batch_rows: usize,
    pub(super) poll_interval: Duration,
    pub(super) plan_interval: Duration,
    pub(super) retry_delay: Option<Duration>,
}

pub(super) struct Tables {
    pub(super) paths: Vec<Vec<String>>,
    pub(super) patterns: Vec<Pattern>,
}

pub(super) struct Columns {
    names: Vec<String>,
    exceptions: Vec<Exception>,
}

/// The columns of the tables that match.
struct Exception(Pattern, Vec<String>);

impl Rules {
    pub(super) fn confluent(settings: &Settings) -> Result<Self, Problems> {
        let mut rules = Self {
            query_suffix: settings.get("query.suffix")?,
            keeps_case: settings.text("quote.sql.identifiers") == Some("always"),
            initial_time_ms: settings.optional("timestamp.initial")?,
            tells_precision: true,
            ..Self::common(settings)?
        };
        rules.included.patterns = settings.get("table.include.list")?;
        rules.excluded.patterns = settings.get("table.exclude.list")?;
        for (columns, key) in [
            (&mut rules.counter, "incrementing.column.mapping"),
            (&mut rules.clock, "timestamp.columns.mapping"),
        ] {
            if let Some(columns) = columns {
                columns.exceptions = settings.get(key)?;
            }
        }
        rules.checked()
    }

    pub(super) fn aiven(settings: &Settings) -> Result<Self, Problems> {
        let rules = Self {
            keeps_case: settings.get("sql.quote.identifiers")?,
            initial_count: settings.optional("incrementing.initial")?,
            initial_time_ms: settings.optional("timestamp.initial.ms")?,
            ..Self::common(settings)?
        };
        rules.checked()
    }

    fn common(settings: &Settings) -> Result<Self, Problems> {
        let tables = |key| -> Result<_, Problems> {
            let paths = settings.optional::<String>(key)?.map(|list| read_paths(&list));
            Ok(Tables { paths: paths.unwrap_or_default(), patterns: Vec::new() })
        };
        let columns = |mode: &str| -> Result<_, Problems> {
            let columns =
                Columns { names: settings.get(&format!("{mode}.column.name"))?, exceptions: Vec::new() };
            Ok(settings.get::<String>("mode")?.contains(mode).then_some(columns))
        };
        let former_numerics =
            if settings.get("numeric.precision.mapping")? { Numerics::Integers } else { Numerics::Exact };
        Ok(Self {
            url: Url::read(settings)?,
            topic_prefix: settings.get("topic.prefix")?,
            query: settings.optional::<String>("query")?.map(|query| query.trim_end_matches(';').into()),
            query_suffix: String::new(),
            table_types: settings.filled("table.types")?,
            catalogs: settings.optional("catalog.pattern")?,
            schemas: settings.optional("schema.pattern")?,
            included: tables("table.whitelist")?,
            excluded: tables("table.blacklist")?,
            counter: columns("incrementing")?,
            clock: columns("timestamp")?,
            keeps_case: true,
            forbids_null: settings.get("validate.non.null")?,
            checks_continuity: settings.get::<bool>("milena.check.continuity")?
                && settings.text("mode") != Some("bulk"),
            late_commit_time: Duration::from_millis(settings.get("milena.late.commit.ms")?),
            initial_count: None,
            initial_time_ms: None,
            delay_ms: settings.get("timestamp.delay.interval.ms")?,
            numerics: settings.optional("numeric.mapping")?.unwrap_or(former_numerics),
            stamps: settings.optional("timestamp.granularity")?.unwrap_or(Stamps::Exact),
            tells_precision: false,
            batch_rows: settings.get("batch.max.rows")?,
            poll_interval: Duration::from_millis(settings.get("poll.interval.ms")?),
            plan_interval: Duration::from_millis(settings.get("table.poll.interval.ms")?),
            retry_delay: settings.optional("connection.backoff.ms")?.map(Duration::from_millis),
        })
    }

    fn checked(self) -> Result<Self, Problems> {
        let (has_query, mut problems) = (self.query.is_some(), Problems::default());
        let lacks = |columns: &Option<Columns>| {
            columns.as_ref().is_some_and(|it| it.names.is_empty() && it.exceptions.is_empty())
        };
        if has_query && !(self.included.is_empty() && self.excluded.is_empty()) {
            problems.add("query", "cannot be combined with lists of tables");
        }
        if has_query && self.topic_prefix.is_empty() {
            problems.add("topic.prefix", "needs a value with a query");
        }
        if has_query && lacks(&self.counter) {
            problems.add("incrementing.column.name", "needs a value with a query");
        }
        if lacks(&self.clock) {
            problems.add("timestamp.column.name", "needs a value in this mode");
        }
        if self.clock.is_some()
            && self.counter.is_none()
            && !self.checks_continuity
            && !self.query_suffix.is_empty()
        {
            problems.add(
                "query.suffix",
                "needs milena.check.continuity, because a limit would lose rows with equal timestamps",
            );
        }
        if self.url.dialect == Dialect::Sqlite && self.url.zone != Zone::UTC {
            problems.add("db.timezone", "must be UTC in a source for SQLite");
        }
        problems.or(self)
    }

    /// Whether a pattern matches the path of a table. The database of PostgreSQL may precede it.
    pub(super) fn matches(&self, pattern: &Pattern, table: &[String]) -> bool {
        let name = table.join(".");
        let long = (self.url.dialect == Dialect::Postgres).then(|| format!("{}.{name}", self.url.database));
        long.iter().chain([&name]).any(|name| pattern.matches(name) == Ok(true))
    }
}

impl Tables {
    pub(super) fn is_empty(&self) -> bool {
        self.paths.is_empty() && self.patterns.is_empty()
    }
}

impl Columns {
    pub(super) fn of(&self, table: &[String], rules: &Rules) -> &[String] {
        self.exceptions.iter().find(|it| rules.matches(&it.0, table)).map_or(&self.names, |it| &it.1)
    }
}

impl FromSetting for Exception {
    fn from_setting(text: &str) -> Result<Self, String> {
        let (pattern, names) =
            text.rsplit_once(':').ok_or("must have pairs of a regular expression and columns")?;
        let names = names.trim_matches(['[', ']', ' ']).split('|').map(|name| name.trim().into());
        Ok(Self(Pattern::from_setting(pattern.trim())?, names.collect()))
    }
}
