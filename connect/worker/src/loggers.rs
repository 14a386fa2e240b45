//! The levels of the log, by the names of Java's loggers (KIP-495, KIP-976).

use std::collections::BTreeMap;

use client::Clock;
use config::{LogLevel, Loggers, ROOT_LOGGER};
use terminal::loggers::{LogFilter, LoggerTable};
use tokio::sync::watch;
use types::Mutex;

use crate::topics::Configs;

/// Connectors follow `root`.
const LOGGERS: LoggerTable =
    &[("org.apache.kafka.clients", &["milena_client"]), ("org.apache.kafka.connect", &["connect_worker"])];

pub(crate) struct Levels {
    filter: LogFilter,
    /// Each logger with its level, and the time of its last change in milliseconds. Operators set loggers of Java's libraries, and
    /// expect to find them here.
    known: Mutex<BTreeMap<String, (LogLevel, Option<i64>)>>,
}

pub(crate) fn level_named(name: &str) -> Option<LogLevel> {
    LogLevel::settable(&name.to_ascii_uppercase())
        .or(name.eq_ignore_ascii_case("off").then_some(LogLevel::Off))
}

impl Levels {
    pub(crate) fn new(filter: LogFilter) -> Self {
        let filter = filter.with_loggers(LOGGERS);
        Self {
            known: Mutex::new(
                filter.levels().into_iter().map(|(name, level)| (name, (level, None))).collect(),
            ),
            filter,
        }
    }

    pub(crate) fn all(&self) -> BTreeMap<String, (LogLevel, Option<i64>)> {
        self.known.lock().clone()
    }

    /// Sets a logger and those below it, and returns their names.
    pub(crate) fn set(&self, logger: &str, level: LogLevel) -> Vec<String> {
        let (mut known, changed) = (self.known.lock(), (level, Some(Clock::System.now_ms())));
        known.insert(logger.to_owned(), changed);
        let is_below = |name: &&String| {
            name.strip_prefix(logger).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        let names =
            Vec::from_iter(known.keys().filter(|name| logger == ROOT_LOGGER || is_below(name)).cloned());
        known.extend(names.iter().map(|name| (name.clone(), changed)));
        self.filter.set(&Vec::from_iter(names.iter().map(|name| (name.clone(), Some(level)))));
        names
    }

    /// Applies the levels that are set for the whole group from now on.
    pub(crate) async fn follow(&self, mut configs: watch::Receiver<Configs>) {
        let mut applied = configs.borrow().levels.values().map(|(offset, _)| *offset).max();
        while configs.changed().await.is_ok() {
            let levels = configs.borrow().levels.clone();
            let new = levels.iter().filter(|(_, (offset, _))| Some(*offset) > applied);
            let in_order = BTreeMap::from_iter(
                new.filter_map(|(logger, (offset, level))| Some((*offset, (logger, level_named(level)?)))),
            );
            for (offset, (logger, level)) in in_order {
                self.set(logger, level);
                applied = Some(offset);
            }
        }
    }
}
