//! The settings of Debezium's `ReselectColumnsPostProcessor`.

use change_events::settings::{Filter, Patterns};
use connect_model::settings::{FromSetting, Problems, Settings};

pub(super) const PROCESSORS: &str = "post.processors";
const CLASS: &str = "io.debezium.processors.reselect.ReselectColumnsPostProcessor";

/// The columns as `schema.table:column`; `None` if nothing is selected again.
pub(super) fn read(settings: &Settings) -> Result<Option<Filter>, Problems> {
    let alias = match &settings.get::<Vec<String>>(PROCESSORS)?[..] {
        [] => return Ok(None),
        [alias] => alias.clone(),
        _ => return Err(Problems::of(PROCESSORS, format!("can have one alias, for {CLASS}"))),
    };
    let prefix = format!("{PROCESSORS}.{alias}.");
    let mut own = settings.family(&prefix);
    if own.remove("type").as_deref() != Some(CLASS) {
        return Err(Problems::of("type", format!("must be {CLASS}")).prefixed(&prefix));
    }
    let (mut filter, mut is_wanted) = (Filter::default(), true);
    for (key, value) in own {
        let invalid = |reason| Problems::of(&key, reason).prefixed(&prefix);
        match key.as_str() {
            "reselect.columns.include.list" => {
                filter.included = Patterns::from_setting(&value).map_err(invalid)?
            }
            "reselect.columns.exclude.list" => {
                filter.excluded = Patterns::from_setting(&value).map_err(invalid)?
            }
            "reselect.unavailable.values" => is_wanted = bool::from_setting(&value).map_err(invalid)?,
            "reselect.null.values" | "reselect.use.event.key" | "reselect.error.handling.mode" => {
                let reason = "Null in the stream is a true null, and a row is found by its primary key.";
                return Err(Problems::idle(&key, reason).prefixed(&prefix));
            }
            _ => return Err(invalid("this key is not supported".into())),
        }
    }
    Ok(is_wanted.then_some(filter))
}
