//! Warns before a shorter period deletes the history in the backup.

use client::admin::{Admin, ConfigChange, ConfigOperation};
use config::NodeKey;
use terminal::output::words;

use crate::caller::Caller;

const PERIOD: &str = "milena.backup.retention.ms";

/// `changes` are those of a broker, or of all brokers. Returns whether it has warned.
#[io::boxed]
pub(super) async fn warn(admin: &Admin, caller: &Caller<'_>, changes: &[ConfigChange]) -> bool {
    let value = changes.iter().find(|it| it.name == PERIOD).and_then(|it| match &it.operation {
        ConfigOperation::Set(value) => Some(value.as_str()),
        _ => NodeKey::find(PERIOD)?.default,
    });
    let Some(after_ms) = value.and_then(|it| it.trim().parse::<i64>().ok()).filter(|ms| *ms >= 0) else {
        return false;
    };
    let status = admin.backup_status().await.unwrap_or_default();
    if let Some(before_ms) =
        status.retention_ms.filter(|ms| *ms > after_ms && status.catalog_age_ms.is_some())
    {
        caller.warn(format!(
            "the backup will reach back {} instead of {}: topics and records that were deleted before that leave it permanently",
            words::duration_ms(after_ms),
            words::duration_ms(before_ms)
        ));
        return true;
    }
    false
}
