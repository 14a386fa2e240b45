//! The names that a transform should hide, and that no record has had yet. Without a schema, only a first match tells an optional field
//! from a typing error, so no record passes before it. The worker stores the matches of a connector, so that they outlast its tasks.

use super::Side;
use super::hidden::Name;
use crate::error::{Outcome, fail};
use crate::settings::{Problems, Settings};
use crate::{Data, Record, Text, Value};

pub(super) struct Unmatched {
    side: Side,
    /// The setting with the names.
    key: &'static str,
    /// Each with its id, which is `ALIAS.NAME`.
    names: Vec<(Text, Name)>,
}

impl Unmatched {
    /// `None` for a transform that hides nothing.
    pub(super) fn of(alias: &str, class: &str, settings: &Settings) -> Result<Option<Self>, Problems> {
        let is_filled = |key| settings.text(key).is_some_and(|list| !list.trim().is_empty());
        let Some((name, side)) = class.rsplit('.').next().and_then(|name| name.split_once('$')) else {
            return Ok(None);
        };
        let key = match name {
            "MaskField" => "fields",
            "ReplaceField" if is_filled("exclude") || is_filled("include") => "exclude",
            _ => return Ok(None),
        };
        let names = Name::all(settings, key)?.into_iter();
        Ok(Some(Self {
            side: if side == "Key" { Side::Key } else { Side::Value },
            key,
            names: names.map(|name| (Text::from_iter([alias, ".", name.text.as_str()]), name)).collect(),
        }))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.names.is_empty()
    }

    pub(super) fn remove(&mut self, has_matched: &dyn Fn(&str) -> bool) {
        self.names.retain(|(id, _)| !has_matched(id));
    }

    /// Moves the ids of the names that a record without a schema has into `matches`. Fails if it lacks one.
    pub(super) fn check(&mut self, record: &mut Record, matches: &mut Vec<Text>) -> Outcome<()> {
        let Data { schema: None, value: Value::Map(map) } = &*self.side.of(record) else { return Ok(()) };
        let found = self.names.extract_if(.., |(_, name)| name.paths_in(map).next().is_some());
        matches.extend(found.map(|(id, _)| id));
        self.names.first().map_or(Ok(()), |(_, name)| {
            fail(format!(
                "no record has had the field {} yet, which the setting {} should hide",
                name.text, self.key
            ))
        })
    }
}
