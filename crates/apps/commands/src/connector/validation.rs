//! Has a worker validate the settings of a connector.

use connection::secrets::{HIDDEN, has_placeholder};
use operations::caller::Caller;
use operations::workers::plugins::class_of;
use operations::workers::{Config, Worker, items, json_of, segment, text};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::words;
use web::client::Method;

/// The most errors of one validation that are reported.
const ERRORS_MAX: usize = 50;

/// Fails with all mistakes that the worker finds, and shows its remarks. The worker must be [`Worker::hiding`] these settings.
/// `stored` has the settings as this worker has shown them, whose hidden secrets it puts back itself.
pub(crate) async fn validate(
    worker: &Worker,
    config: &Config,
    stored: &Config,
    caller: &Caller<'_>,
) -> Result<(), Failure> {
    if let Some((key, _)) =
        config.iter().find(|(key, value)| has_placeholder(value) && stored.get(*key) != Some(value))
    {
        return Err(Failure::usage("connector", format!("{key}: write the secret in place of {HIDDEN}")));
    }
    let path = format!("/connector-plugins/{}/config/validate?remarks=true", segment(class_of(config)));
    let answer = worker.call(Method::PUT, &path, Some(json_of(config))).await?;
    let count = answer.get("error_count").and_then(Json::as_i64).ok_or_else(|| worker.unexpected())?;
    for remark in items(&answer, "remarks").iter().take(ERRORS_MAX) {
        let line = worker.secrets.in_line(&format!("{}: {}", text(remark, "key"), text(remark, "message")));
        if text(remark, "level") == "note" { caller.note(line) } else { caller.warn(line) }
    }
    let mut errors = Vec::new();
    for value in items(&answer, "configs").iter().filter_map(|it| it.get("value")) {
        for error in items(value, "errors").iter().filter_map(Json::as_str).take(ERRORS_MAX - errors.len()) {
            errors.push(format!("{}: {}", text(value, "name").escape_debug(), worker.secrets.in_line(error)));
        }
    }
    if count > errors.len() as i64 {
        errors.push(format!("the settings have {}", words::counted(count, "error")));
    }
    Failure::of_all(errors.iter().map(|error| Failure::usage("connector", error)))
}
