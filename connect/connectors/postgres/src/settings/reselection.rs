//! Which of the large values that an update has not changed are selected again, also by Debezium's `ReselectColumnsPostProcessor`.

use change_events::settings::{Filter, Patterns};
use connect_model::settings::{FromSetting, Placeholder, Problems, Settings};
use connector::Fault;

use crate::relation::TableName;

pub(super) const PROCESSORS: &str = "post.processors";
const CLASS: &str = "io.debezium.processors.reselect.ReselectColumnsPostProcessor";

/// The remedy that selects [`Reselection::Current`].
pub(crate) const AS_IN_DEBEZIUM: &str = "set post.processors=again and \
    post.processors.again.type=io.debezium.processors.reselect.ReselectColumnsPostProcessor";

/// Which values are selected from the table. The others become the placeholder.
pub(crate) enum Reselection {
    Never,
    /// All that no later change has replaced.
    Checked,
    /// As in Debezium, the current values of these columns, which are `schema.table:column`.
    Current(Filter),
}

impl Reselection {
    pub(crate) fn includes(&self, table: &TableName, column: &str) -> Result<bool, Fault> {
        match self {
            Self::Never => Ok(false),
            Self::Checked => Ok(true),
            Self::Current(filter) => filter.allows(&format!("{table}:{column}")),
        }
    }
}

pub(super) fn read(settings: &Settings) -> Result<Reselection, Problems> {
    let alias = match &settings.get::<Vec<String>>(PROCESSORS)?[..] {
        [] if settings.text(Placeholder::KEY).is_some() => return Ok(Reselection::Never),
        [] => return Ok(Reselection::Checked),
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
    Ok(if is_wanted { Reselection::Current(filter) } else { Reselection::Never })
}
