//! The config of a subject or a context, and changes to it.

use schemas::json::Json;
use schemas::json_schema::Policy;

use super::content::Content;
use super::level::Level;
use super::metadata::{METADATA, Metadata};
use super::rules::{RULE_SET, RuleSet};
use super::shape::{Shape, position_of, text};
use crate::error::RegistryError;
use crate::json::{Malformed, ToJson, joined, object, optional, present, typed, unknown_members};

const LEVEL: &str = "compatibilityLevel";
/// The name of the level in the request and the response of PUT.
const LEVEL_IN_UPDATE: &str = "compatibility";
const POLICY: &str = "compatibilityPolicy";
const GROUP: &str = "compatibilityGroup";

const CONFIG: Shape = Shape::Object(&[
    ("alias", Shape::Text),
    ("aliasForDeks", Shape::Text),
    ("normalize", Shape::Flag),
    ("validateFields", Shape::Flag),
    ("validateNewSchemas", Shape::Flag),
    ("validateRules", Shape::Flag),
    (LEVEL, Shape::Word(&Level::NAMES)),
    // Confluent's LOGICAL is kept where a record has it, and acts as STRICT.
    (POLICY, Shape::Word(&["STRICT", "LENIENT", "LOGICAL"])),
    (GROUP, Shape::Text),
    ("defaultMetadata", METADATA),
    ("overrideMetadata", METADATA),
    ("defaultRuleSet", RULE_SET),
    ("overrideRuleSet", RULE_SET),
]);

/// A config, as GET and DELETE `/config` return it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    known: Json,
    /// The other members of the record, which no response has.
    unknown: Box<[(String, Json)]>,
}

impl Config {
    /// The level of compatibility.
    pub fn level(&self) -> Level {
        Level::named(text(&self.known, LEVEL)).unwrap_or_default()
    }

    /// The subject for which this subject is another name.
    pub fn alias(&self) -> Option<&str> {
        self.known.get("alias")?.as_str()
    }

    pub(crate) fn read(json: &Json) -> Result<Self, Malformed> {
        Ok(Self {
            known: CONFIG.read(json, "config")?,
            unknown: unknown_members(json, &|name| CONFIG.has_member(name)),
        })
    }

    pub(crate) fn to_record(&self) -> Json {
        joined(self.known.clone(), Json::Object(self.unknown.to_vec()))
    }

    pub(crate) fn flag(&self, name: &str) -> Option<bool> {
        self.known.get(name)?.as_bool()
    }

    /// The property of the metadata in which versions must agree to be compared.
    pub(crate) fn group(&self) -> Option<&str> {
        self.known.get(GROUP)?.as_str()
    }

    pub(crate) fn policy(&self) -> Policy {
        if text(&self.known, POLICY) == "LENIENT" { Policy::Lenient } else { Policy::Strict }
    }

    /// This config, with `level` if it has no level.
    pub(crate) fn or_level(&self, level: Level) -> Self {
        Self::new(CONFIG.merge(&object(&[(LEVEL, &level.name())]), &self.known))
    }

    /// This config, with those flags, the policy and the group of `global` that it lacks.
    pub(crate) fn or_options_of(&self, global: &Self) -> Self {
        let is_option =
            |(name, value): &&(String, Json)| value.as_bool().is_some() || name == POLICY || name == GROUP;
        let options = global.members().iter().filter(is_option).cloned().collect();
        Self::new(CONFIG.merge(&Json::Object(options), &self.known))
    }

    /// Whether [`Self::surround`] has anything to add.
    pub(crate) fn has_defaults_or_overrides(&self) -> bool {
        self.members().iter().any(|(_, value)| value.as_object().is_some())
    }

    /// Puts the metadata and the rules of a schema between the defaults and the overrides.
    pub(crate) fn surround(&self, content: Content) -> Content {
        let merge = |shape: &Shape, lowest: &str, own: Option<Json>, highest: &str| {
            let layers = [self.known.get(lowest).cloned(), own, self.known.get(highest).cloned()];
            layers.into_iter().flatten().reduce(|lower, upper| shape.merge(&lower, &upper))
        };
        let (metadata, rules) = (content.metadata.map(|own| own.0), content.rule_set.map(|own| own.0));
        Content {
            metadata: merge(&METADATA, "defaultMetadata", metadata, "overrideMetadata").map(Metadata),
            rule_set: merge(&RULE_SET, "defaultRuleSet", rules, "overrideRuleSet").map(RuleSet),
            ..content
        }
    }

    pub(crate) fn updated(&self, update: &ConfigUpdate) -> Result<Self, Malformed> {
        // Of two members with the same name, the first is read.
        let known = CONFIG.read(&Json::Object([&update.0, self.members()].concat()), "config")?;
        Ok(Self { known, unknown: self.unknown.clone() })
    }

    pub(crate) fn to_update(&self) -> ConfigUpdate {
        ConfigUpdate(self.members().to_vec())
    }

    fn new(known: Json) -> Self {
        Self { known, unknown: Box::default() }
    }

    fn members(&self) -> &[(String, Json)] {
        self.known.as_object().unwrap_or_default()
    }
}

impl Default for Config {
    fn default() -> Self {
        Self::new(object(&[]))
    }
}

impl ToJson for Config {
    fn to_json(&self) -> Json {
        self.known.clone()
    }
}

/// The request and the response of PUT `/config`. A missing member keeps its value, and `null` removes the value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigUpdate(Vec<(String, Json)>);

impl ConfigUpdate {
    /// Reads the body of a request.
    ///
    /// # Errors
    /// 42203 for an unknown level or policy, 42210 for an invalid rule, 400 if one of them has the wrong type.
    pub fn from_json(json: &Json) -> Result<Self, RegistryError> {
        if let Some(level) = optional(json, LEVEL_IN_UPDATE)? {
            Level::named(level)?;
        }
        if let Some(policy) = optional(json, POLICY)? {
            position_of(policy, &["STRICT", "LENIENT"], POLICY)
                .map_err(RegistryError::InvalidCompatibility)?;
        }
        for name in ["defaultRuleSet", "overrideRuleSet"] {
            if let Some(rules) = present(json, name) {
                RuleSet(RULE_SET.read(rules, name)?).check()?;
            }
        }
        Ok(Self(renamed(typed(json, "config")?, LEVEL_IN_UPDATE, LEVEL)))
    }
}

impl ToJson for ConfigUpdate {
    fn to_json(&self) -> Json {
        Json::Object(renamed(&self.0, LEVEL, LEVEL_IN_UPDATE))
    }
}

/// A member that has the new name already is dropped: some clients send back the old level beside the new one.
fn renamed(members: &[(String, Json)], old: &str, new: &str) -> Vec<(String, Json)> {
    let kept = members.iter().filter(|(name, _)| name != new);
    kept.map(|(name, value)| (if name == old { new } else { name }.to_owned(), value.clone())).collect()
}
