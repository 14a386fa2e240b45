//! The routes for the levels of the log.

use config::LogLevel;
use connect_model::topics::ConfigRecord;
use serde_json::{Value, json};

use super::call::{Answer, Call, no_content, ok};
use crate::error::Error;
use crate::loggers::level_named;

const LOGGERS_MAX: usize = 1000;

pub(super) async fn list(call: &Call) -> Answer {
    ok(Value::from_iter(call.levels.all().into_iter().map(|(name, level)| (name, entry(level)))))
}

pub(super) async fn describe(call: &Call) -> Answer {
    ok(entry(
        call.levels
            .all()
            .remove(call.name())
            .ok_or_else(|| Error::not_found(format!("Logger {}", call.name())))?,
    ))
}

pub(super) async fn set(call: &Call) -> Answer {
    let (body, known) = (call.json()?, call.levels.all());
    let name = body["level"]
        .as_str()
        .ok_or_else(|| Error::invalid(r#"expected a body such as {"level":"DEBUG"}"#))?;
    let level = level_named(name).ok_or_else(|| Error::not_found(format!("Level {name:.50}")))?;
    if call.name().len() > 255 || known.len() >= LOGGERS_MAX && !known.contains_key(call.name()) {
        return Err(Error::invalid(format!(
            "a worker has at most {LOGGERS_MAX} loggers, with names of 255 bytes"
        )));
    }
    if !call.query.text("scope").eq_ignore_ascii_case("cluster") {
        return ok(call.levels.set(call.name(), level));
    }
    let record = ConfigRecord::LoggerLevel { logger: call.name().into(), level: level.name().into() };
    call.worker.configs.change(|_| Ok::<_, Error>(vec![record.clone()])).await?;
    no_content()
}

fn entry((level, changed_ms): (LogLevel, Option<i64>)) -> Value {
    json!({ "level": level.name(), "last_modified": changed_ms })
}
