//! The transforms of a connector, in their order and with their predicates.

use super::catalog::TRANSFORMS;
use super::predicates::PREDICATES;
use super::unmatched::Unmatched;
use super::{Predicate, Transform, Verdict};
use crate::settings::{Config, Form, Key, Plugin, Problems, Settings, below};
use crate::{DataError, Record, Text};

/// Each transform can nest a value one level deeper.
const ALIASES_MAX: usize = 128;

const TYPE: Key = Key::class("type", "The class.").required();
const VERSION: Key = Key::original("idle A worker has one version of each class.\n  plugin.version");
const TRANSFORM_KEYS: &[Key] = &[
    TYPE,
    Key::string("predicate", "The alias of the predicate that selects the records for this transform."),
    Key::boolean("negate", "Whether the transform is for the records that the predicate does not select.")
        .default("false"),
];

/// Each task has its own chain, because transforms remember schemas.
#[derive(Default)]
pub struct Chain {
    steps: Vec<Step>,
    predicates: Vec<Part<Predicate>>,
    /// See [`Chain::take_matches`].
    matches: Vec<Text>,
}

struct Step {
    transform: Part<Transform>,
    /// The index of a predicate, and the result for which the transform is skipped.
    condition: Option<(usize, bool)>,
    /// `None` unless the transform hides fields.
    unmatched: Option<Unmatched>,
}

struct Part<T> {
    alias: Text,
    class: &'static str,
    settings: Settings,
    function: T,
}

/// The error of a transform or a predicate.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{alias} ({class}): {error}")]
pub struct ChainError {
    /// Its name in the settings.
    pub alias: Text,
    /// Its class, for the header `__connect.errors.class.name`.
    pub class: &'static str,
    /// What went wrong.
    pub error: DataError,
    /// Whether a field to hide has not been in any record yet. The record may be good, so it must not be skipped.
    pub is_unmatched: bool,
}

impl Chain {
    /// The keys that [`Chain::new`] reads and checks. Add them to the keys of every connector.
    pub const KEYS: &[Key] = &[
        Key::list("transforms", "Aliases of the transforms, in the order in which they apply.").default(""),
        Key::string(
            "transforms.",
            "`ALIAS.type`, `ALIAS.predicate`, `ALIAS.negate`, and `ALIAS.KEY` for the keys of the class.",
        ),
        Key::list("predicates", "Aliases of the predicates.").default(""),
        Key::string("predicates.", "`ALIAS.type`, and `ALIAS.KEY` for the keys of the class."),
    ];

    /// The chain in the settings of a connector.
    ///
    /// # Errors
    /// Unknown classes, keys and aliases, invalid values, and more than 128 aliases in a list.
    pub fn new(config: &Config) -> Result<Self, Problems> {
        let mut problems = Problems::default();
        let predicates = parts(config, "predicates", PREDICATES, &[TYPE], &mut problems);
        let listed = aliases(config, "predicates").unwrap_or_default();
        let mut steps = Vec::new();
        for transform in parts(config, "transforms", TRANSFORMS, TRANSFORM_KEYS, &mut problems) {
            let wanted = transform.settings.optional::<Text>("predicate")?;
            let negates: bool = transform.settings.get("negate")?;
            let index = listed.iter().position(|alias| Some(alias) == wanted.as_ref());
            if index.is_none() && (wanted.is_some() || negates) {
                problems.add(
                    &format!("transforms.{}.predicate", transform.alias),
                    "must be an alias from the list predicates",
                );
            }
            let unmatched = Unmatched::of(&transform.alias, transform.class, &transform.settings)?;
            steps.push(Step { transform, condition: index.map(|index| (index, negates)), unmatched });
        }
        problems.or(Self { steps, predicates, matches: Vec::new() })
    }

    /// Adds a group to a form for each alias in `config`.
    pub fn describe(config: &Config, form: &mut Form) {
        describe(config, "Transforms", TRANSFORMS, TRANSFORM_KEYS, form);
        describe(config, "Predicates", PREDICATES, &[TYPE], form);
    }

    /// Whether there is no transform.
    pub fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }

    /// Whether a transform can give a record another topic.
    pub(super) fn may_change_topic(&self) -> bool {
        self.steps.iter().any(Step::may_change_topic)
    }

    /// Checks the chain of a sink that reads these topics.
    ///
    /// # Errors
    /// A transform that hides fields has a predicate `TopicNameMatches` that matches none of them.
    pub fn check_topics(&mut self, topics: &[String]) -> Result<(), Problems> {
        for step in self.steps.iter().take_while(|step| !step.may_change_topic()) {
            let (Some((index, false)), Some(_)) = (step.condition, &step.unmatched) else { continue };
            let Part { alias, class, function, .. } = &mut self.predicates[index];
            let misses =
                |topic: &String| function(&Record { topic: topic.into(), ..Record::default() }) == Ok(false);
            if class.ends_with(".TopicNameMatches") && topics.iter().all(misses) {
                return Err(Problems::of(
                    &format!("predicates.{alias}.pattern"),
                    format!(
                        "matches none of the topics, so the transform {} would hide nothing",
                        step.transform.alias
                    ),
                ));
            }
        }
        Ok(())
    }

    /// Whether a field to hide has not been in any record without a schema yet.
    pub fn awaits_matches(&self) -> bool {
        self.steps.iter().filter_map(|step| step.unmatched.as_ref()).any(|names| !names.is_empty())
    }

    /// The ids of the fields to hide that have had their first match since the last call.
    pub fn take_matches(&mut self) -> Vec<Text> {
        std::mem::take(&mut self.matches)
    }

    /// Lets records omit the fields whose ids [`Chain::take_matches`] has returned in another task.
    pub fn recall_matches(&mut self, has_matched: &dyn Fn(&str) -> bool) {
        self.steps
            .iter_mut()
            .filter_map(|step| step.unmatched.as_mut())
            .for_each(|it| it.remove(has_matched));
    }

    /// Applies the transforms, until one drops the record.
    ///
    /// # Errors
    /// The first error. The record is then changed in part: a dead letter needs the original bytes.
    pub fn apply(&mut self, record: &mut Record) -> Result<Verdict, ChainError> {
        let mut warning = None;
        for Step { transform, condition, unmatched } in &mut self.steps {
            if let Some((index, skips)) = *condition {
                let predicate = &mut self.predicates[index];
                if (predicate.function)(record).map_err(|error| predicate.failed(error))? == skips {
                    continue;
                }
            }
            if let Some(unmatched) = unmatched.as_mut().filter(|names| !names.is_empty()) {
                let checked = unmatched.check(record, &mut self.matches);
                checked.map_err(|error| ChainError { is_unmatched: true, ..transform.failed(error) })?;
            }
            let verdict = (transform.function)(record).map_err(|error| transform.failed(error))?;
            warning = verdict.warning.or(warning);
            if !verdict.is_kept {
                return Ok(verdict);
            }
        }
        Ok(Verdict { is_kept: true, warning })
    }
}

impl Step {
    fn may_change_topic(&self) -> bool {
        let Part { class, settings, .. } = &self.transform;
        class.ends_with("Router")
            || class.contains(".ExtractTopic$")
            || class.ends_with(".ExtractNewRecordState")
                && settings.text("route.by.field").is_some_and(|field| !field.is_empty())
    }
}

impl<T> Part<T> {
    fn new(alias: &Text, own: &Config, plugins: &[Plugin<T>], common: &[Key]) -> Result<Self, Problems> {
        if own.get(TYPE.name).is_some_and(|class| class.trim().ends_with(".DebeziumTransform")) {
            let reason = "this class is not supported: remove it, because the Iceberg sink reads change events with \
                          iceberg.tables.upsert-mode-enabled=true";
            return Err(Problems::of(TYPE.name, reason));
        }
        let plugin = Plugin::find(plugins, own, TYPE.name)?;
        let settings = Settings::read(&[common, plugin.keys, &[VERSION]].concat(), own)?;
        Ok(Self {
            alias: alias.clone(),
            class: plugin.class,
            function: (plugin.create)(&settings)?,
            settings,
        })
    }

    fn failed(&self, error: DataError) -> ChainError {
        ChainError { alias: self.alias.clone(), class: self.class, error, is_unmatched: false }
    }
}

fn aliases(config: &Config, list: &str) -> Result<Vec<Text>, Problems> {
    let own = Config::from_iter(config.get(list).map(|text| (list.to_owned(), text.clone())));
    let aliases: Vec<Text> = Settings::read(Chain::KEYS, &own)?.get(list)?;
    if aliases.len() > ALIASES_MAX || aliases.iter().any(|alias| alias.len() > 255) {
        return Err(Problems::of(list, format!("can have {ALIASES_MAX} aliases of 255 bytes at most")));
    }
    if (1..aliases.len()).any(|at| aliases[..at].contains(&aliases[at])) {
        return Err(Problems::of(list, "has an alias twice"));
    }
    Ok(aliases)
}

fn parts<T>(
    config: &Config,
    list: &str,
    plugins: &[Plugin<T>],
    common: &[Key],
    problems: &mut Problems,
) -> Vec<Part<T>> {
    let Some(aliases) = problems.gather(aliases(config, list)) else { return Vec::new() };
    let mut configs = vec![Config::new(); aliases.len()];
    for (key, value) in below(config, &format!("{list}.")) {
        // An alias can contain dots, so the longest one that fits has the key.
        let owners = aliases
            .iter()
            .zip(&mut configs)
            .filter_map(|(alias, own)| Some((key.strip_prefix(alias.as_str())?.strip_prefix('.')?, own)));
        match owners.min_by_key(|(rest, _)| rest.len()) {
            Some((rest, own)) => own.extend([(rest.to_owned(), value)]),
            None => {
                let message = format!("has no effect, because its alias is not in the list {list}");
                let protects = key.ends_with(".type")
                    && ["Mask", "ReplaceField", "Filter"].iter().any(|it| value.contains(it));
                let problem =
                    if protects { Problems::of(&key, message) } else { Problems::stray(&key, message) };
                problems.join(problem.prefixed(&format!("{list}.")));
            }
        }
    }
    let built = aliases.iter().zip(&configs).map(|(alias, own)| {
        Part::new(alias, own, plugins, common).map_err(|found| found.prefixed(&format!("{list}.{alias}.")))
    });
    built.filter_map(|part| problems.gather(part)).collect()
}

fn describe<T>(config: &Config, title: &str, plugins: &[Plugin<T>], common: &[Key], form: &mut Form) {
    let list = title.to_lowercase();
    for alias in aliases(config, &list).unwrap_or_default() {
        let prefix = format!("{list}.{alias}.");
        let own =
            Plugin::find(plugins, config, &format!("{prefix}type")).map_or(&[][..], |plugin| plugin.keys);
        form.add(&format!("{title}: {alias}"), &prefix, &[common, own].concat());
    }
}
