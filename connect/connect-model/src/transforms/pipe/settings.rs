//! The keys of a pipe's steps.

use cel_filter::{Formula, Root};

use super::assignments::Assignments;
use super::chained::Chained;
use super::formats::Formats;
use super::hiding::{Action, Hiding, Keys, Rule};
use super::plain::Wanted;
use super::{Pipe, is_within};
use crate::Text;
use crate::settings::{Config, Key, Placeholder, Problems, Settings};
use crate::transforms::{Chain, Mask, SaltedHash};

/// Each costs time for each record.
const PATHS_MAX: usize = 256;
const PATH_STEPS_MAX: usize = 32;
const SECRET_BYTES_MIN: usize = 8;

impl Pipe {
    /// The keys of a pipe, besides those of sinks and of [`Chain`].
    pub const KEYS: &[Key] = &[
        Key::string("to", "The output topic. If it is missing, it is created like the input.").required(),
        Key::string("where", "A CEL expression that selects the records to copy, such as `value.total > 100`."),
        Key::boolean(
            "where.tombstones",
            "Whether a record that `where` rejects becomes a tombstone. Without a value, it does if the input topic is compacted. Change events have [their own rules](pipes.md#change-events).",
        ),
        Key::string("set.", "`PATH`: a CEL expression for the new value of that field."),
        Key::list("mask", "Paths of fields whose values are replaced. A path that ends with `?` need not match.")
            .default(""),
        Key::string("mask.replacement", "What masked strings become. Other types become zero or empty.")
            .default("****"),
        Key::list("hash", "Paths of fields that are replaced with the SHA-256 of `hash.secret` and their value.")
            .default(""),
        Key::password("hash.secret", "At least 8 bytes. Pipes with the same secret give a value the same hash."),
        Key::list("truncate", "Entries `PATH:N`: strings and bytes to cut to that length.").default(""),
        Key::list("drop", "Paths of fields to remove.").default(""),
        Key::string(
            "key",
            "With `check`, the pipe fails if keys or headers show a hidden field. `keep` copies them anyway, and `hash` replaces each key with its hash.",
        )
        .one_of(&["check", "keep", "hash"])
        .default("check"),
        Placeholder::READER_KEY,
        Key::boolean(
            "ignore.unknown.fields",
            "Whether a record may have members that its JSON Schema does not declare. Steps do not see them, and they are dropped from a value that changes. Otherwise the record is bad.",
        )
        .default("false"),
        Key::long("commit.interval.ms", "The shortest time between two transactions of a task that keeps up.")
            .default("100")
            .range(0, 30_000),
        Key::string(
            "schema.registry.",
            "`url` and `ssl.*` of the schema registry. Without them, that of the worker's `value.converter`, or else of the cluster.",
        ),
        Key::string("basic.auth.", "Credentials for that registry, as for converters."),
        Key::string("bearer.auth.", "A token for that registry, as for converters."),
    ];

    /// The steps in the settings of a connector that reads `topic`.
    ///
    /// # Errors
    /// Invalid expressions, paths or transforms, and a path with two steps.
    pub fn new(topic: &str, settings: &Settings, config: &Config) -> Result<Self, Problems> {
        let parse = |key: &str, text: &str| Formula::parse(text).map_err(|error| Problems::of(key, error));
        let filter = settings.text("where").map(|text| parse("where", text)).transpose()?;
        let (rules, mut assigned) = (rules(settings)?, Vec::new());
        for (path, text) in settings.family("set.") {
            let key = format!("set.{path}");
            check_path(&key, &path)?;
            let overlaps = |other: &str| is_within(&path, other) || is_within(other, &path);
            let others = assigned.iter().map(|(other, _): &(String, _)| other.as_str());
            if assigned.len() == PATHS_MAX {
                return Err(Problems::of(&key, format!("a pipe sets {PATHS_MAX} fields at most")));
            } else if others.chain(rules.iter().map(Rule::column)).any(overlaps) {
                return Err(Problems::of(&key, "another step of the pipe changes this field, too"));
            }
            assigned.push((path, parse(&key, &text)?));
        }
        let formulas = filter.iter().chain(assigned.iter().map(|(_, formula)| formula));
        let read = Vec::from_iter(formulas.flat_map(|formula| formula.paths(Root::Value)));
        let chain = Chain::new(config)?;
        let changed = assigned.iter().map(|(path, _)| path.as_str());
        let changed = changed.chain(rules.iter().flat_map(|rule| [rule.path(), rule.column()]));
        let wanted = chain.is_empty().then(|| Wanted::new(&read, changed));
        let keys = match settings.text("key") {
            Some("keep") => Keys::Keep,
            Some("hash") => Keys::Hash(hash(settings)?),
            _ => Keys::Check,
        };
        let hidden = assigned.iter().map(|(_, formula)| hidden_in(formula, &rules)).collect();
        Ok(Self {
            unread: read.iter().filter(|path| !path.is_empty()).map(|path| path.join(".")).collect(),
            filter,
            deletes_rejected: settings.optional("where.tombstones")?.unwrap_or(false),
            hiding: Hiding::new(
                topic,
                rules,
                keys,
                Placeholder::read(settings)?,
                &Vec::from_iter(assigned.iter().map(|it| it.0.as_str())),
            ),
            assignments: Assignments::new(assigned, hidden),
            chained: Chained::new(topic, chain)?,
            formats: Formats::new(wanted)?,
        })
    }
}

/// The names of the hidden fields in the objects that a formula reads.
fn hidden_in(formula: &Formula, rules: &[Rule]) -> Vec<String> {
    let read = [Root::Key, Root::Value].map(|root| formula.paths(root)).concat();
    let read = Vec::from_iter(read.iter().map(|path| path.join(".")));
    let is_read = |path: &str| read.iter().any(|outer| is_within(path, outer));
    let found = rules.iter().filter(|rule| is_read(rule.path()) || is_read(rule.column()));
    found.map(|rule| rule.name().to_owned()).collect()
}

fn rules(settings: &Settings) -> Result<Vec<Rule>, Problems> {
    let mut rules = Vec::<Rule>::new();
    for key in ["mask", "hash", "truncate", "drop"] {
        for entry in settings.get::<Vec<Text>>(key)? {
            let (path, action) = match key {
                "mask" => (&*entry, Action::Mask(Mask::Replace(settings.get("mask.replacement")?))),
                "hash" => (&*entry, Action::Mask(Mask::Hash(hash(settings)?))),
                "truncate" => entry
                    .rsplit_once(':')
                    .and_then(|(path, length)| {
                        Some((path, Action::Mask(Mask::Truncate(length.parse().ok()?))))
                    })
                    .ok_or_else(|| Problems::of(key, "each entry must be PATH:N"))?,
                _ => (&*entry, Action::Drop),
            };
            let rule = Rule::new(path, action);
            check_path(key, rule.path())?;
            if rules.iter().any(|other| other.path() == rule.path()) {
                return Err(Problems::of(key, format!("{} is hidden twice", rule.path())));
            } else if rules.len() == PATHS_MAX {
                return Err(Problems::of(key, format!("a pipe hides {PATHS_MAX} fields at most")));
            }
            rules.push(rule);
        }
    }
    Ok(rules)
}

/// Without a secret, anybody could find an email address by hashing guesses.
fn hash(settings: &Settings) -> Result<SaltedHash, Problems> {
    let secret = settings.text("hash.secret").filter(|secret| secret.len() >= SECRET_BYTES_MIN);
    secret.and_then(|secret| SaltedHash::new("SHA-256", secret)).ok_or_else(|| {
        Problems::of("hash.secret", format!("hashes need a secret of at least {SECRET_BYTES_MIN} bytes; docs/pipes.md shows where to set it"))
    })
}

fn check_path(key: &str, path: &str) -> Result<(), Problems> {
    if path.split('.').any(str::is_empty) || path.split('.').count() > PATH_STEPS_MAX {
        return Err(Problems::of(
            key,
            format!("a path is 1 to {PATH_STEPS_MAX} field names with dots between them"),
        ));
    }
    Ok(())
}
