//! Kafka's logger names for this program's log (KIP-412).
//!
//! A logger controls the modules of this program that log the same things as Kafka's classes with that name. As in Kafka, a
//! logger inherits its level from the next shorter name, and finally from `root`. A level that the start set for a module
//! (`info,net=debug`) applies until its logger is set.

use std::collections::BTreeMap;
use std::fmt;

use config::{LogLevel, Loggers, ROOT_LOGGER};
use types::Mutex;

/// Each logger, and the modules that it controls. Loggers without modules exist only to be inherited from.
const LOGGERS: LoggerTable = &[
    ("kafka", &[]),
    ("kafka.coordinator.group", &["broker::coordinators"]),
    ("kafka.log", &["broker::log_maintenance", "broker::log_sync_driver", "storage::log_dirs"]),
    ("kafka.network", &["net"]),
    ("kafka.raft", &["quorum"]),
    (
        "kafka.server",
        &[
            "audit_trail",
            "backup_service",
            "broker",
            "cloud_storage",
            "handlers",
            "links",
            "web",
            "web_api",
            "node",
            "command_line",
            "commands",
            "connection",
            "kafka_commands",
            "kafka_node_commands",
            "kcat",
            "operations",
            "record_formats",
            "terminal",
            "web_console",
            "gateway",
            "registry_client",
            "registry_service",
        ],
    ),
    ("kafka.server.metadata", &["broker::metadata_applier"]),
    ("org.apache.kafka", &[]),
    ("org.apache.kafka.clients", &["milena_client"]),
    ("org.apache.kafka.common.security.kerberos", &["kerberos_login"]),
    ("org.apache.kafka.common.security.oauthbearer", &["oauth"]),
    ("org.apache.kafka.controller", &["controller", "controller_node"]),
    ("org.apache.kafka.coordinator.common", &["coordinator"]),
    ("org.apache.kafka.coordinator.group", &["group_coordinator"]),
    ("org.apache.kafka.image", &["metadata"]),
    ("org.apache.kafka.raft", &["raft"]),
    ("org.apache.kafka.server.purgatory", &["purgatory", "broker::purgatory"]),
    ("org.apache.kafka.snapshot", &["quorum::snapshot_taker"]),
    ("org.apache.kafka.storage", &["storage", "replication", "record"]),
    (
        "org.apache.kafka.storage.internals.log.LogCleaner",
        &["broker::log_cleaner", "storage::cleaner", "storage::log_dirs::cleaning"],
    ),
];

/// Names of loggers, each with the modules that it controls.
pub type LoggerTable = &'static [(&'static str, &'static [&'static str])];

/// Replaces the filter of the log by a new one, in the notation of `RUST_LOG`.
pub type Refilter = Box<dyn Fn(&str) + Send + Sync>;

/// The levels of the program's log.
pub struct LogFilter {
    /// The filter of the start.
    start: String,
    refilter: Refilter,
    loggers: LoggerTable,
    /// The loggers whose level was set since then.
    own: Mutex<BTreeMap<String, LogLevel>>,
}

impl LogFilter {
    /// Creates the levels of a log with the filter `start`, which `refilter` replaces.
    pub fn new(start: String, refilter: Refilter) -> Self {
        Self { start, refilter, loggers: LOGGERS, own: Mutex::default() }
    }

    /// Replaces the loggers of a node with those of another program.
    pub fn with_loggers(self, loggers: LoggerTable) -> Self {
        Self { loggers, ..self }
    }

    /// The effective level of a logger: its own level, or that of the next shorter name with one; otherwise the start's level for
    /// its first module; otherwise that of `root`.
    fn effective(&self, own: &BTreeMap<String, LogLevel>, name: &str) -> LogLevel {
        let above = std::iter::successors(Some(name), |name| Some(name.rsplit_once('.')?.0));
        let inherited = above.filter(|name| *name != ROOT_LOGGER).find_map(|name| own.get(name).copied());
        let at_start = || {
            let (_, parts) = self.loggers.iter().find(|(logger, _)| *logger == name)?;
            parts.first().and_then(|part| level_at_start(&self.start, Some(part)))
        };
        inherited
            .or_else(at_start)
            .or_else(|| own.get(ROOT_LOGGER).copied())
            .or_else(|| level_at_start(&self.start, None))
            .unwrap_or(LogLevel::Error)
    }

    /// The filter of the start, overridden by the levels of the loggers.
    fn filter(&self, own: &BTreeMap<String, LogLevel>) -> String {
        let root = self.effective(own, ROOT_LOGGER);
        let mut filter = format!("{},{}", self.start, directive(root));
        for (name, parts) in self.loggers {
            let level = directive(self.effective(own, name));
            parts.iter().for_each(|part| filter.push_str(&format!(",{part}={level}")));
        }
        filter
    }
}

impl Loggers for LogFilter {
    fn levels(&self) -> BTreeMap<String, LogLevel> {
        let own = self.own.lock();
        let names = self.loggers.iter().map(|(name, _)| *name).chain([ROOT_LOGGER]);
        names.map(|name| (name.to_owned(), self.effective(&own, name))).collect()
    }

    fn set(&self, changes: &[(String, Option<LogLevel>)]) {
        let mut own = self.own.lock();
        for (name, level) in changes {
            match level {
                Some(level) => own.insert(name.clone(), *level),
                None => own.remove(name),
            };
        }
        (self.refilter)(&self.filter(&own));
    }
}

impl fmt::Debug for LogFilter {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("LogFilter").field("start", &self.start).finish_non_exhaustive()
    }
}

/// The level of a module in a filter, or the default level; the last directive for a name applies.
fn level_at_start(filter: &str, part: Option<&str>) -> Option<LogLevel> {
    let directives = filter.split(',').map(str::trim).rev();
    directives.into_iter().find_map(|one| match (one.split_once('='), part) {
        (Some((name, level)), Some(part)) if name.trim() == part => level_of(level),
        (None, None) => level_of(one),
        _ => None,
    })
}

/// The filter without spaces between its directives, and with the client's crate name in place of `client`.
pub fn normalized(filter: &str) -> String {
    let directives = filter.split(',').map(str::trim).map(|directive| {
        let name = directive.split(['=', ':', '[']).next();
        if name == Some("client") { format!("milena_{directive}") } else { directive.to_owned() }
    });
    directives.collect::<Vec<_>>().join(",")
}

/// The first word of a filter that is neither a level nor a module. `EnvFilter` would treat it as the name of a module, so a
/// mistyped level would disable the whole log.
pub fn unknown_word(filter: &str) -> Option<&str> {
    let is_part = |word: &str| {
        let mut parts = LOGGERS.iter().flat_map(|(_, parts)| *parts);
        parts.any(|part| {
            word.strip_prefix(*part).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
        })
    };
    let mut words =
        filter.split(',').map(str::trim).filter(|one| !one.is_empty() && !one.contains(['=', '[']));
    words.find(|word| level_of(word).is_none() && !is_part(word))
}

fn level_of(text: &str) -> Option<LogLevel> {
    match text.trim().to_ascii_lowercase().as_str() {
        "trace" | "5" => Some(LogLevel::Trace),
        "debug" | "4" => Some(LogLevel::Debug),
        "info" | "3" => Some(LogLevel::Info),
        "warn" | "2" => Some(LogLevel::Warn),
        "error" | "1" => Some(LogLevel::Error),
        "off" | "0" => Some(LogLevel::Off),
        _ => None,
    }
}

const fn directive(level: LogLevel) -> &'static str {
    match level {
        LogLevel::Trace => "trace",
        LogLevel::Debug => "debug",
        LogLevel::Info => "info",
        LogLevel::Warn => "warn",
        LogLevel::Error | LogLevel::Fatal => "error",
        LogLevel::Off => "off",
    }
}

#[cfg(test)]
mod tests {
    use std::fs::DirEntry;
    use std::path::{Path, PathBuf};
    use std::sync::Arc;

    use tracing_subscriber::EnvFilter;

    use super::*;

    fn log(start: &str) -> (LogFilter, Arc<Mutex<String>>) {
        let seen = Arc::new(Mutex::new(String::new()));
        let last = seen.clone();
        let refilter = move |filter: &str| filter.clone_into(&mut last.lock());
        (LogFilter::new(start.to_owned(), Box::new(refilter)), seen)
    }

    fn set(log: &LogFilter, name: &str, level: Option<LogLevel>) {
        log.set(&[(name.to_owned(), level)]);
    }

    #[test]
    fn names_inherit_along_their_dots() {
        let (log, _) = log("info");
        assert!(log.levels().values().all(|level| *level == LogLevel::Info));
        set(&log, "kafka", Some(LogLevel::Debug));
        set(&log, "kafka.server", Some(LogLevel::Warn));
        let level = |name: &str| log.levels()[name];
        assert_eq!(level("kafka.network"), LogLevel::Debug);
        assert_eq!(level("kafka.server.metadata"), LogLevel::Warn);
        assert_eq!(level("org.apache.kafka.raft"), LogLevel::Info);
        set(&log, "kafka.server", None);
        assert_eq!(log.levels()["kafka.server.metadata"], LogLevel::Debug);
        set(&log, "root", Some(LogLevel::Error));
        assert_eq!(log.levels()["org.apache.kafka.raft"], LogLevel::Error);
        assert_eq!(log.levels()["kafka.network"], LogLevel::Debug);
    }

    #[test]
    fn the_level_of_the_start_applies_until_the_logger_is_set() {
        let (log, _) = log("warn,net=debug");
        set(&log, "root", Some(LogLevel::Info));
        assert_eq!(log.levels()["kafka.network"], LogLevel::Debug);
        set(&log, "kafka.network", Some(LogLevel::Error));
        assert_eq!(log.levels()["kafka.network"], LogLevel::Error);
    }

    #[test]
    fn a_single_word_is_a_level_or_a_module() {
        for filter in ["", "info", "WARN,net=debug", "off,net", "3,broker::log_cleaner", "tokio=info,[start]"]
        {
            assert_eq!(unknown_word(filter), None, "{filter}");
        }
        assert_eq!(unknown_word("inof"), Some("inof"));
        assert_eq!(unknown_word("net=debug, wran"), Some("wran"));
        assert_eq!(unknown_word("network"), Some("network"), "its name only begins like that of a part");
    }

    #[test]
    fn the_client_has_a_short_name_in_filters() {
        let filter =
            normalized("info, client=debug,client,client::producer=warn,net::client=off,clients=off");
        assert_eq!(
            filter,
            "info,milena_client=debug,milena_client,milena_client::producer=warn,net::client=off,clients=off"
        );
        assert_eq!(unknown_word(&filter), None);
        let (log, _) = log(&filter);
        assert_eq!(log.levels()["org.apache.kafka.clients"], LogLevel::Debug);
    }

    /// Checks that the filter is valid, and that each module has the level of its logger, not that of a module with the same
    /// prefix.
    #[test]
    fn the_filter_gives_each_module_its_level() {
        let (log, seen) = log("info");
        set(&log, "kafka.server", Some(LogLevel::Trace));
        set(&log, "kafka.log", Some(LogLevel::Fatal));
        let filter = seen.lock().clone();
        EnvFilter::try_new(&filter).expect("the filter is one");
        for part in ["broker=trace", "handlers=trace", "broker::log_maintenance=error", "net=info"] {
            assert!(filter.split(',').any(|directive| directive == part), "{part} in {filter}");
        }
    }

    /// The source files of each crate, by its name in the log.
    fn sources() -> BTreeMap<String, PathBuf> {
        let entries = |directory: PathBuf| std::fs::read_dir(directory).into_iter().flatten().flatten();
        let folders = entries(Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."));
        let crates = folders.flat_map(|folder| entries(folder.path()));
        let name = |room: &DirEntry| room.file_name().to_string_lossy().replace('-', "_");
        crates.map(|room| (name(&room), room.path().join("src"))).collect()
    }

    /// The modules that write to the log, by their names in the log.
    fn parts_that_log(directory: &Path, module: &str, found: &mut Vec<String>) {
        for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
            let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
            if path.is_dir() {
                parts_that_log(&path, &format!("{module}::{name}"), found);
            } else if let Some(stem) = name.strip_suffix(".rs")
                && std::fs::read_to_string(&path).is_ok_and(|source| source.contains("tracing::"))
            {
                let is_parent = matches!(stem, "mod" | "lib" | "main");
                found.push(if is_parent { module.to_owned() } else { format!("{module}::{stem}") });
            }
        }
    }

    #[test]
    fn every_module_that_logs_has_a_logger() {
        let mut saying = Vec::new();
        let outside_of_nodes = ["sim", "state_store", "streams", "streams_registry"];
        for (name, source) in sources().iter().filter(|(name, _)| !outside_of_nodes.contains(&name.as_str()))
        {
            parts_that_log(source, name, &mut saying);
        }
        assert!(saying.len() > 20, "{saying:?}");
        let parts = || LOGGERS.iter().flat_map(|(_, parts)| *parts);
        let is_of = |saying: &str, part: &str| saying == part || saying.starts_with(&format!("{part}::"));
        for said in &saying {
            assert!(parts().any(|part| is_of(said, part)), "{said} has no logger");
        }
    }

    #[test]
    fn every_part_is_there() {
        let sources = sources();
        for part in LOGGERS.iter().flat_map(|(_, parts)| *parts) {
            let (room, module) = part.split_once("::").unwrap_or((part, ""));
            let source = sources[room].join(module.replace("::", "/"));
            assert!(source.is_dir() || source.with_extension("rs").is_file(), "{part}");
        }
    }

    #[test]
    fn every_module_belongs_to_one_logger() {
        let mut parts: Vec<_> = LOGGERS.iter().flat_map(|(_, parts)| *parts).collect();
        let count = parts.len();
        parts.sort_unstable();
        parts.dedup();
        assert_eq!(parts.len(), count);
        assert!(LOGGERS.is_sorted_by_key(|(name, _)| *name));
    }
}
