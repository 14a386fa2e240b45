//! The operations on archives. The topic of the bus has the events; an archive lengthens its retention, and selects from it for replays.

use std::collections::BTreeMap;

use bus::{Error, Outcome};
use serde_json::Value;

use crate::call::Call;
use crate::events::pattern;
use crate::failure::Answer;
use crate::json::{Json, object};
use crate::objects::{ARCHIVE, Objects};
use crate::shape::Shape::{Integer, Name};
use crate::shape::{ARN, DESCRIPTION, Member, PATTERN};

pub(crate) const DAY_MS: i64 = 86_400_000;
pub(crate) const NAME: Member = ("ArchiveName!", Name(48));
/// 0 is for ever.
const DAYS: Member = ("RetentionDays", Integer(0, i32::MAX as i64));
pub(crate) const CREATE: &[Member] =
    &[NAME, DESCRIPTION, DAYS, ("EventPattern", PATTERN), ("EventSourceArn!", ARN)];
pub(crate) const UPDATE: &[Member] = &[NAME, DESCRIPTION, DAYS, ("EventPattern", PATTERN)];

pub(crate) async fn create(call: &Call) -> Answer {
    let archives = Objects::read(call, ARCHIVE).await?;
    let days = call.input[DAYS.0].as_i64().or(Some(0));
    save(call, &archives, &archives.created().await?, days).await
}

pub(crate) async fn update(call: &Call) -> Answer {
    let archives = Objects::read(call, ARCHIVE).await?;
    save(call, &archives, &archives.updated()?, call.input[DAYS.0].as_i64()).await
}

pub(crate) async fn describe(call: &Call) -> Answer {
    let archives = Objects::read(call, ARCHIVE).await?;
    let archive = archives.named()?;
    let shown = listed(archive, &kept_days(call, archive).await)?;
    Ok(["ArchiveArn", "Description", "EventPattern"]
        .iter()
        .fold(shown, |all, it| all.with(it, archive.filled(it))))
}

pub(crate) async fn list(call: &Call) -> Answer {
    let (archives, mut kept, mut items) = (Objects::read(call, ARCHIVE).await?, BTreeMap::new(), Vec::new());
    for (name, archive) in Vec::from_iter(archives.visible()) {
        let bus = archive.text("EventSourceArn");
        if !kept.contains_key(bus) {
            kept.insert(bus, kept_days(call, archive).await);
        }
        items.push((name.clone(), listed(archive, &kept[bus])?));
    }
    call.page("Archives", items)
}

pub(crate) async fn delete(call: &Call) -> Answer {
    let archives = Objects::read(call, ARCHIVE).await?;
    archives.named()?;
    archives.store(None).await?;
    Ok(object())
}

/// `days` are those that this request asks for.
async fn save(call: &Call, archives: &Objects<'_>, archive: &Value, days: Option<i64>) -> Answer {
    archive.filled("EventPattern").map(pattern).transpose()?;
    if let Some(days) = days {
        let bus = call.resource("event-bus", archive.text("EventSourceArn"))?;
        match call.session.lengthen_retention(bus, if days == 0 { -1 } else { days * DAY_MS }).await {
            Err(Error::Forbidden(reason)) => {
                let help = kept_days(call, archive).await.map(|kept| {
                    format!("; the archive needs a longer retention.ms, unless its RetentionDays is from 1 to {kept}")
                });
                return Err(Error::Forbidden(reason + &help.unwrap_or_default()).into());
            }
            lengthened => lengthened?,
        }
    }
    let shown = listed(archive, &Ok(kept_days(call, archive).await?))?;
    archives.store(Some(archive)).await?;
    Ok(shown.only("State StateReason CreationTime").with("ArchiveArn", archive.text("ArchiveArn")))
}

/// The whole days for which the topic keeps each event, where 0 is for ever.
async fn kept_days(call: &Call, archive: &Value) -> Outcome<i64> {
    let bus = call.resource("event-bus", archive.text("EventSourceArn"))?;
    match call.session.retention_ms(bus).await? {
        Some(..0) => Ok(0),
        Some(ms @ DAY_MS..) => Ok((ms / DAY_MS).min(i32::MAX.into())),
        _ => Err(Error::Invalid(format!(
            "the topic {bus} is not known to keep events for a day: see its retention.ms, retention.bytes and cleanup.policy"
        ))),
    }
}

/// The retention of a topic can change at any time, so each answer compares with it.
fn listed(archive: &Value, kept_days: &Outcome<i64>) -> Outcome<Value> {
    let asked = archive[DAYS.0].as_i64().unwrap_or(0);
    let (days, reason) = match kept_days.clone() {
        Ok(kept) if kept == 0 || (1..=kept).contains(&asked) => (Some(asked), None),
        Ok(kept) => (
            Some(kept),
            Some(format!("the topic of the bus keeps {kept} days: raise its retention.ms for more")),
        ),
        Err(error @ Error::Unavailable(_)) => return Err(error),
        Err(error) => (None, Some(error.to_string())),
    };
    let shown = archive.only("ArchiveName EventSourceArn CreationTime").with(DAYS.0, days);
    Ok(shown.with("State", if days.is_some() { "ENABLED" } else { "DISABLED" }).with("StateReason", reason))
}
