//! The settings for large values that an update has not changed: the placeholder, and Debezium's `ReselectColumnsPostProcessor`.

use change_events::settings::{Filter, Patterns};
use change_events::values::of_hex;
use connect_model::settings::{FromSetting, Problems, Settings};

pub(super) const PROCESSORS: &str = "post.processors";
const PLACEHOLDER: &str = "unavailable.value.placeholder";
const CLASS: &str = "io.debezium.processors.reselect.ReselectColumnsPostProcessor";

/// `None` unless a setting accepts records that lack a value.
pub(super) fn placeholder(settings: &Settings) -> Result<Option<Vec<u8>>, Problems> {
    let is_implied =
        !settings.get::<Vec<String>>(PROCESSORS)?.is_empty() || settings.get("milena.unavailable.as.null")?;
    let bytes = |text: &str| {
        text.strip_prefix("hex:")
            .map_or(Some(text.into()), of_hex)
            .ok_or_else(|| Problems::of(PLACEHOLDER, "needs pairs of hexadecimal digits after hex:"))
    };
    settings.text(PLACEHOLDER).or(is_implied.then_some("__debezium_unavailable_value")).map(bytes).transpose()
}

/// The columns as `schema.table:column`; `None` if nothing is selected again.
pub(super) fn read(settings: &Settings) -> Result<Option<Filter>, Problems> {
    let alias = match &settings.get::<Vec<String>>(PROCESSORS)?[..] {
        [] => return Ok(settings.text(PLACEHOLDER).is_none().then(Filter::default)),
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
