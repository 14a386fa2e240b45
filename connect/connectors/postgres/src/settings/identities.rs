//! The setting `replica.identity.autoset.values`.

use change_events::settings::{Patterns, entries};
use connect_model::settings::{FromSetting, Problems, Settings};

/// A replica identity.
pub(crate) enum Identity {
    /// `DEFAULT`, `FULL` or `NOTHING`.
    Word(&'static str),
    Index(String),
}

pub(super) fn read(settings: &Settings) -> Result<Vec<(Patterns, Identity)>, Problems> {
    const KEY: &str = "replica.identity.autoset.values";
    let rule = |entry: &str| {
        let (tables, identity) = entry.rsplit_once(':')?;
        let is_meant = |word: &&str| word.eq_ignore_ascii_case(identity.trim());
        let identity = match identity.trim().split_once(' ') {
            Some((word, index)) if word.eq_ignore_ascii_case("INDEX") => Identity::Index(index.trim().into()),
            _ => Identity::Word(["DEFAULT", "FULL", "NOTHING"].into_iter().find(is_meant)?),
        };
        Some((Patterns::from_setting(tables).ok()?, identity))
    };
    let rules: Option<_> = entries(settings.text(KEY).unwrap_or_default()).map(rule).collect();
    rules
        .ok_or_else(|| Problems::of(KEY, "must have entries PATTERN:DEFAULT, :FULL, :NOTHING or :INDEX name"))
}
