//! The settings that give rules for single tables and columns.

use connect_model::settings::{Config, FromSetting, Problems, Settings};

use super::filter::{Patterns, entries};

const MASK_CHARS_MAX: usize = 10_000;

/// A change of the values of a column.
#[derive(Clone, Copy)]
pub(crate) enum Edit {
    /// Replaces a string with so many asterisks.
    Mask(usize),
    /// Keeps so many units of UTF-16, or bytes.
    Truncate(usize),
}

/// A replica identity.
pub(crate) enum Identity {
    /// `DEFAULT`, `FULL` or `NOTHING`.
    Word(&'static str),
    Index(String),
}

/// Masks come first, so that no other rule shows a masked column.
pub(super) fn edits(settings: &Settings) -> Result<Vec<(Patterns, Edit)>, Problems> {
    let mut rules = Vec::new();
    for (prefix, max, edit) in [
        ("column.mask.with.", MASK_CHARS_MAX, Edit::Mask as fn(usize) -> Edit),
        ("column.truncate.to.", i32::MAX as usize, Edit::Truncate),
    ] {
        for rest in settings.family(prefix).keys() {
            let key = format!("{prefix}{rest}");
            let count = rest
                .strip_suffix(".chars")
                .and_then(|count| count.parse().ok())
                .filter(|count| *count <= max);
            let count = count
                .ok_or_else(|| Problems::of(&key, format!("must end with N.chars, with N up to {max}")))?;
            rules.push((settings.get(&key)?, edit(count)));
        }
    }
    Ok(rules)
}

/// Patterns of `schema.table.column`, in the order of the key's fields.
pub(super) fn key_columns(settings: &Settings) -> Result<Patterns, Problems> {
    const KEY: &str = "message.key.columns";
    let mut patterns = Vec::new();
    for entry in settings.text(KEY).unwrap_or_default().split_terminator(';') {
        let (table, columns) =
            entry.split_once(':').ok_or_else(|| Problems::of(KEY, "must have entries TABLE:COLUMNS"))?;
        patterns.extend(entries(columns).map(|column| format!(r"(?:{})\.(?:{column})", table.trim())));
    }
    Patterns::from_setting(&patterns.join(",")).map_err(|reason| Problems::of(KEY, reason))
}

pub(super) fn identities(settings: &Settings) -> Result<Vec<(Patterns, Identity)>, Problems> {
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

/// The queries of the snapshot, by `schema.table`.
pub(super) fn queries(settings: &Settings) -> Result<Config, Problems> {
    const KEY: &str = "snapshot.select.statement.overrides";
    let (tables, prefix) = (settings.get::<Vec<String>>(KEY)?, format!("{KEY}."));
    if let Some(table) = settings.family(&prefix).keys().find(|table| !tables.contains(table)) {
        return Err(Problems::of(table, format!("has no effect, because its table is not in {KEY}"))
            .prefixed(&prefix));
    }
    tables
        .iter()
        .map(|table| Ok((table.replace('"', ""), settings.filled(&format!("{prefix}{table}"))?)))
        .collect()
}
