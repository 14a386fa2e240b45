//! The fields that a pipe masks or drops, in values and in keys.

mod absence;
mod observation;
mod plan;

use bytes::Bytes;
use cel_filter::Root;

use self::plan::{Plan, plan};
use super::evidence::Evidence;
use super::formats::{Content, Format};
use super::parts::{Part, ROWS};
use super::{Headers, Input, Stop};
use crate::converters::JsonFormat;
use crate::error::Outcome;
use crate::settings::Placeholder;
use crate::transforms::hidden::{Places, at_path, at_place, has_path};
use crate::transforms::{Mask, SaltedHash};
use crate::{Data, DataError, Map, Schema, SchemaCache, Text, Value};

const UNMATCHED: &str =
    "correct the path, which starts inside the value, or end it with ? if the field may be missing";
const IN_KEY: &str = "hash the field, which also hashes it in the key; or set key=hash to hash whole keys, or key=keep to show them";
const SHOWN: &str = "set key=hash to hash whole keys, or key=keep to copy keys and headers anyway";
/// Debezium's headers that repeat a key, when an update changes it.
const OTHER_KEYS: [&str; 2] = ["__debezium.oldkey", "__debezium.newkey"];

pub(super) struct Hiding {
    /// Masks come before drops.
    rules: Vec<Rule>,
    keys: Keys,
    placeholder: Placeholder,
    /// For keys, and for values.
    plans: [SchemaCache<Plan>; 2],
    observed: SchemaCache<()>,
    /// The paths that an earlier step sets, also in the rows of a change event.
    assigned: Vec<String>,
    fact_prefix: String,
    facts: Vec<Text>,
}

pub(super) struct Rule {
    /// As it is written; then the column in `before` and in `after`; then the column alone.
    paths: [Text; 4],
    action: Action,
    is_optional: bool,
    evidence: Evidence,
}

pub(super) enum Action {
    Mask(Mask),
    Drop,
}

pub(super) enum Keys {
    Check,
    Keep,
    Hash(SaltedHash),
}

impl Rule {
    pub(super) fn new(entry: &str, action: Action) -> Self {
        let path = entry.strip_suffix('?').unwrap_or(entry);
        let column = ROWS.iter().find_map(|row| path.strip_prefix(row)?.strip_prefix('.')).unwrap_or(path);
        let [before, after] = ROWS.map(|row| Text::from_iter([row, ".", column]));
        let paths = [path.into(), before, after, column.into()];
        Self { paths, action, is_optional: path != entry, evidence: Evidence::default() }
    }

    pub(super) fn path(&self) -> &str {
        &self.paths[0]
    }

    pub(super) fn column(&self) -> &str {
        &self.paths[3]
    }

    /// The last step of the path.
    pub(super) fn name(&self) -> &str {
        self.path().rsplit('.').next().unwrap_or_default()
    }

    /// The paths at which a key or a value can have the field, each once.
    fn paths(&self, root: Root, is_change: bool) -> &[Text] {
        match (root, is_change) {
            (Root::Key, _) => &self.paths[3..],
            (Root::Value, false) => &self.paths[..1],
            (Root::Value, true) => &self.paths[usize::from(self.path() != self.column())..3],
        }
    }

    fn places(&self, root: Root, is_change: bool, schema: &Schema) -> Places {
        Places::of(schema, self.paths(root, is_change).iter().map(Text::as_str))
    }

    fn check_key(&self, root: Root) -> Result<(), Stop> {
        match (root, &self.action) {
            (Root::Value, _) | (_, Action::Mask(Mask::Hash(_))) => Ok(()),
            _ => Err(Stop::Unsafe {
                cause: format!("{} is hidden, but the key has it", self.path()),
                remedy: IN_KEY,
            }),
        }
    }

    /// Consumers must still recognize the placeholder for an unchanged value.
    fn mask(&self, mask: &Mask, placeholder: &Placeholder, value: &mut Value) -> Outcome<()> {
        if placeholder.matches(value) {
            Ok(())
        } else {
            mask.apply(value).map_err(|it| it.in_field(self.path()))
        }
    }
}

impl Hiding {
    pub(super) fn new(
        topic: &str,
        rules: Vec<Rule>,
        keys: Keys,
        placeholder: Placeholder,
        assigned: &[&str],
    ) -> Self {
        let in_rows = |path| ["", "before.", "after."].map(|row| format!("{row}{path}"));
        Self {
            rules,
            keys,
            placeholder,
            plans: Default::default(),
            observed: SchemaCache::default(),
            assigned: assigned.iter().flat_map(in_rows).collect(),
            fact_prefix: format!("pipe:{topic}"),
            facts: Vec::new(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.rules.is_empty() && !matches!(self.keys, Keys::Hash(_))
    }

    pub(super) fn drops(&self) -> bool {
        self.rules.iter().any(|rule| matches!(rule.action, Action::Drop))
    }

    /// The paths at which this step or an earlier one changes a value.
    pub(super) fn changed_paths(&self) -> Vec<Text> {
        let hidden = self.rules.iter().flat_map(|rule| &rule.paths[..3]).cloned();
        hidden.chain(self.assigned.iter().map(Text::new)).collect()
    }

    pub(super) fn hides_fields(&self) -> bool {
        !self.rules.is_empty()
    }

    /// Returns the headers, if they change.
    pub(super) fn apply(
        &mut self,
        input: Input<'_>,
        key: &mut Content,
        value: &mut Content,
    ) -> Result<Option<Headers>, Stop> {
        if self.is_empty() {
            return Ok(None);
        }
        for rule in &self.rules {
            if let Some(place) = rule.evidence.shown_by() {
                let cause = format!("{} is hidden, but in each record {place} shows its value", rule.path());
                return Err(Stop::Unsafe { cause, remedy: SHOWN });
            }
        }
        match (&self.keys, input.key) {
            (Keys::Keep, _) | (_, None) => {}
            (Keys::Check, _) => self.hide(Root::Key, key, None)?,
            (Keys::Hash(hash), Some(bytes)) => {
                // The bytes of a key with a schema change with its version, and its hash must not.
                let mut text = Vec::new();
                let content = match key.format {
                    Format::Bytes | Format::Json | Format::PartialJson => &bytes[..],
                    _ => JsonFormat::default()
                        .write(key.data.schema.as_ref(), &key.data.value, &mut text)
                        .map(|()| &text[..])?,
                };
                *key = Content {
                    format: Format::Bytes,
                    data: Data::schemaless(hash.of_bytes(content)),
                    is_changed: true,
                };
            }
        }
        if !self.rules.is_empty() && !value.data.value.is_null() {
            self.hide(Root::Value, value, input.value)?;
        }
        let is_kept = |(name, _): &&(Bytes, _)| OTHER_KEYS.iter().all(|other| name != other);
        Ok(key.is_changed.then(|| input.headers.iter().filter(is_kept).cloned().collect()))
    }

    fn hide(&mut self, root: Root, content: &mut Content, text: Option<&Bytes>) -> Result<(), Stop> {
        let is_change = Part::of(&content.data).is_change();
        content.is_changed |= match &mut content.data {
            Data { schema: Some(schema), value: Value::Struct(values) } => {
                let plan =
                    self.plans[root as usize].get(schema, || plan(&self.rules, root, is_change, schema))?;
                for (place, rule) in &plan.opaque {
                    at_place(values, place, &|values, at| {
                        absence::check_opaque(&self.rules[*rule], &values[at])
                    })?;
                }
                for (place, rule) in &plan.steps {
                    let rule = &self.rules[*rule];
                    at_place(values, place, &|values, at| match &rule.action {
                        Action::Mask(mask) => rule.mask(mask, &self.placeholder, &mut values[at]),
                        Action::Drop => {
                            values.remove(at);
                            Ok(())
                        }
                    })?;
                }
                *schema = plan.schema.clone();
                root == Root::Value || !plan.steps.is_empty()
            }
            Data { schema: None, value: Value::Map(map) } => in_map(self, root, is_change, map, text)?,
            _ if root == Root::Key => false,
            _ => {
                return Err(DataError::new(
                    "fields cannot be hidden: the value is not a JSON object or a record",
                )
                .into());
            }
        };
        Ok(())
    }
}

/// The paths of the fields around those at `paths`.
fn outer_paths(paths: &[Text]) -> impl Iterator<Item = &str> {
    paths.iter().flat_map(|path| path.match_indices('.').map(|(at, _)| &path[..at]))
}

/// Returns whether the map has changed. `text` is the JSON of a value.
fn in_map(
    Hiding { rules, placeholder, .. }: &Hiding,
    root: Root,
    is_change: bool,
    map: &mut Map,
    text: Option<&Bytes>,
) -> Result<bool, Stop> {
    let mut found = Vec::new();
    for rule in rules {
        let (paths, earlier) = (rule.paths(root, is_change), found.len());
        found.extend(paths.iter().filter(|path| has_path(map, path)).map(|path| (rule, path)));
        if found.len() > earlier {
            rule.check_key(root)?;
        } else if root == Root::Value {
            absence::check(rules, rule, is_change, map, text)?;
        }
    }
    for (rule, path) in &found {
        at_path(map, path, &|map, name| match &rule.action {
            Action::Mask(mask) => rule.mask(mask, placeholder, map.entry(name)),
            Action::Drop => {
                map.remove(name);
                Ok(())
            }
        })?;
    }
    // The text of a value can have a member twice, of which the map has only the last.
    Ok(root == Root::Value || !found.is_empty())
}
