//! The settings of librdkafka 2.0.2, which `keys.tsv` lists.

/// A row of the table.
#[derive(Clone, Copy, Debug)]
pub struct Key {
    /// The name in librdkafka.
    pub name: &'static str,
    /// Another name in librdkafka, or empty.
    pub alias: &'static str,
    /// `global`, `topic` or `both`. Keys with the last two scopes may have `topic.` before their names.
    pub scope: &'static str,
    /// `text`, `boolean`, `integer`, `float`, or `one` or `some` of the words in `range`.
    pub kind: &'static str,
    /// `LEAST..MOST` of a number, or the allowed words with commas between them.
    pub range: &'static str,
    /// The default of librdkafka.
    pub default: &'static str,
    /// What kcat does with the key. `served`: kcat reads the value. `passed`: kcat passes the key to [`super::renamed`].
    /// `no effect`: the key tunes what only librdkafka has. `refused`: only the default works. Any other text is the name by
    /// which kcat passes the key.
    pub support: &'static str,
    /// The name that [`super::renamed`] gives the key, for every command.
    pub(super) kafka_name: Option<&'static str>,
}

impl Key {
    /// All keys, in the order of the table.
    pub fn all() -> impl Iterator<Item = Self> {
        include_str!("keys.tsv").lines().map(|line| {
            let mut cells = line.split('\t');
            let [name, alias, scope, kind, range, default, support] =
                std::array::from_fn(|_| cells.next().unwrap_or_default());
            Self { name, alias, scope, kind, range, default, support, kafka_name: cells.next() }
        })
    }

    /// The key with this name or alias.
    pub fn named(name: &str) -> Option<Self> {
        Self::all().find(|key| key.name == name || (key.alias == name && !name.is_empty()))
    }
}
