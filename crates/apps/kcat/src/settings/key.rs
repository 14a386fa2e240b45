//! The settings of librdkafka 2.0.2, in `keys.tsv`, and the values that each takes.

use record_formats::kcat::c_text::{BY_PREFIX, leading_number};

/// A row of the table.
#[derive(Clone, Copy)]
pub(super) struct Key {
    pub(super) name: &'static str,
    /// Its other name, or empty.
    pub(super) alias: &'static str,
    /// `global`, `topic` or `both`. The last two may have `topic.` before their names.
    pub(super) scope: &'static str,
    /// `text`, `boolean`, `integer`, `float`, or `one` or `some` of the words in `range`.
    kind: &'static str,
    pub(super) range: &'static str,
    pub(super) default: &'static str,
    /// `served`: this crate reads it. `passed`: the client gets it by this name, which `commands` may translate.
    /// `no effect`: it tunes what only librdkafka has. `refused`: only its default works. Otherwise its name in the client.
    pub(super) support: &'static str,
}

impl Key {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        include_str!("keys.tsv").lines().map(|line| {
            let mut cells = line.split('\t');
            let [name, alias, scope, kind, range, default, support] =
                std::array::from_fn(|_| cells.next().unwrap_or_default());
            Self { name, alias, scope, kind, range, default, support }
        })
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::all().find(|key| key.name == name || (key.alias == name && !name.is_empty()))
    }

    /// The value in its usual spelling, or librdkafka's objection to it.
    pub(super) fn checked(&self, value: &str) -> Result<String, String> {
        let (name, value) = (self.name, value.trim_ascii_start());
        let invalid = format!("Invalid value for configuration property \"{name}\"");
        let word = |typed: &str| {
            let known = self.range.split(',').find(|word| word.eq_ignore_ascii_case(typed));
            known.ok_or_else(|| format!("Invalid value \"{typed}\" for configuration property \"{name}\""))
        };
        let empty = |subject| Err(format!("{subject} property \"{name}\" cannot be set to empty value"));
        match (self.kind, value.to_ascii_lowercase().as_str()) {
            ("boolean", "") => empty("Bool configuration"),
            ("integer", "") => empty("Integer configuration"),
            ("float", "") => empty("Float configuration"),
            ("one" | "some", "") => empty("Configuration"),
            ("boolean", "true" | "t" | "1") => Ok("true".to_owned()),
            ("boolean", "false" | "f" | "0") => Ok("false".to_owned()),
            ("boolean", _) => Err(format!("Expected bool value for \"{name}\": true or false")),
            ("integer", "all") if self.alias == "acks" => Ok("-1".to_owned()),
            ("integer", _) => self.within(leading_number(value.as_bytes(), BY_PREFIX).ok_or(invalid)?.0),
            // The client counts whole milliseconds.
            ("float", _) => self.within(
                leading_number(value.replacen('.', "0.", usize::from(value.starts_with('.'))).as_bytes(), 10)
                    .ok_or(invalid)?
                    .0,
            ),
            ("one", _) => word(value).map(str::to_owned),
            ("some", _) => {
                let words = value.split(',').map(str::trim).filter(|typed| !typed.is_empty()).map(word);
                Ok(words.collect::<Result<Vec<_>, _>>()?.join(","))
            }
            _ if self.range.is_empty() || self.range.split(',').any(|word| word == value) => {
                Ok(value.to_owned())
            }
            _ => Err(format!("{invalid}: {value}")),
        }
    }

    fn within(&self, number: i64) -> Result<String, String> {
        let (name, range) = (self.name, self.range);
        let bounds =
            range.split_once("..").and_then(|(least, most)| Some(least.parse().ok()?..=most.parse().ok()?));
        match bounds.is_some_and(|bounds| bounds.contains(&number)) {
            true => Ok(number.to_string()),
            false => Err(format!(
                "Configuration property \"{name}\" value {number} is outside allowed range {range}\n"
            )),
        }
    }
}

#[test]
fn every_default_is_a_value_of_its_key() {
    for key in Key::all().filter(|key| !key.default.is_empty()) {
        assert_eq!(key.checked(key.default).as_deref(), Ok(key.default), "{}", key.name);
    }
}
