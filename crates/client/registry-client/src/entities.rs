//! Schemas and their versions, as requests and answers contain them.

use std::fmt;
use std::str::FromStr;

use schemas::json::Json;
use schemas::json_schema::Policy;
use schemas::{SchemaType, Strictness};

use crate::error::{Outcome, RegistryError};

/// A schema as a registry receives and returns it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SchemaText {
    /// The language.
    pub schema_type: SchemaType,
    /// The schema itself.
    pub text: String,
    /// The schemas that the text uses directly.
    pub references: Vec<Reference>,
}

/// A registered schema that another schema uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    /// The full name of the Avro type, the address in the `$ref`, or the file in the `import`.
    pub name: String,
    /// The subject.
    pub subject: String,
    /// The version; -1 is the latest.
    pub version: i32,
}

/// A schema with its place in the registry. In an answer by id or GUID, a registry may leave out the place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Registered {
    /// The subject.
    pub subject: Option<String>,
    /// The version in that subject.
    pub version: Option<i32>,
    /// The id.
    pub id: Option<i32>,
    /// The schema.
    pub schema: SchemaText,
    /// The names of the enabled rules that a writer has to carry out.
    pub write_rules: Vec<String>,
}

/// The options of a subject beside its level of compatibility.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubjectOptions {
    /// The subject for which this one stands.
    pub alias: Option<String>,
    /// `compatibilityPolicy`.
    pub policy: Policy,
    /// `compatibilityGroup`: only versions with the same value of this property of their metadata are compared.
    pub group: Option<String>,
    /// How new schemas are checked, by `validateNewSchemas`.
    pub strictness: Strictness,
}

/// A version of a subject.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Version {
    /// The newest version.
    #[default]
    Latest,
    /// The version with this number, from 1.
    Number(i32),
}

impl SchemaText {
    /// A schema without references.
    pub fn new(schema_type: SchemaType, text: &str) -> Self {
        Self { schema_type, text: text.to_owned(), references: Vec::new() }
    }

    /// The body of a request. Defaults are left out, because the oldest registries know only `schema`.
    pub(crate) fn to_json(&self) -> Json {
        let mut members = vec![("schema", self.text.as_str().into())];
        if self.schema_type != SchemaType::Avro {
            members.push(("schemaType", self.schema_type.name().into()));
        }
        if !self.references.is_empty() {
            members
                .push(("references", Json::Array(self.references.iter().map(Reference::to_json).collect())));
        }
        object(members)
    }
}

impl Reference {
    fn to_json(&self) -> Json {
        object(vec![
            ("name", self.name.as_str().into()),
            ("subject", self.subject.as_str().into()),
            ("version", i64::from(self.version).into()),
        ])
    }

    fn read(json: &Json) -> Outcome<Self> {
        Ok(Self {
            name: text(json, "name")?,
            subject: text(json, "subject")?,
            version: number(json, "version")?,
        })
    }
}

impl Registered {
    pub(crate) fn read(json: &Json) -> Outcome<Self> {
        let rules = json.get("ruleSet").unwrap_or(&Json::Null);
        let rules = items(rules, "domainRules").iter().chain(items(rules, "encodingRules"));
        let binds_writers = |rule: &&Json| {
            rule.get("disabled") != Some(&Json::Bool(true))
                && rule.get("mode").and_then(Json::as_str) != Some("READ")
        };
        Ok(Self {
            subject: text(json, "subject").ok(),
            version: number(json, "version").ok(),
            id: number(json, "id").ok(),
            schema: SchemaText {
                schema_type: json
                    .get("schemaType")
                    .and_then(Json::as_str)
                    .map(SchemaType::named)
                    .unwrap_or_default(),
                text: text(json, "schema")?,
                references: items(json, "references").iter().map(Reference::read).collect::<Outcome<_>>()?,
            },
            write_rules: rules
                .filter(binds_writers)
                .map(|rule| text(rule, "name").unwrap_or_default())
                .collect(),
        })
    }
}

impl SubjectOptions {
    pub(crate) fn read(config: &Json) -> Self {
        let option = |name| text(config, name).ok().filter(|value| !value.is_empty());
        let is_lenient = option("compatibilityPolicy").is_some_and(|name| name == "LENIENT");
        let validates = config.get("validateNewSchemas") != Some(&Json::Bool(false));
        Self {
            alias: option("alias"),
            policy: if is_lenient { Policy::Lenient } else { Policy::Strict },
            group: option("compatibilityGroup"),
            strictness: if validates { Strictness::New } else { Strictness::Stored },
        }
    }
}

impl FromStr for Version {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.parse() {
            Ok(number @ 1..) => Ok(Self::Number(number)),
            _ if text == "latest" || text == "-1" => Ok(Self::Latest),
            _ => Err("expected a version: a number from 1, or latest"),
        }
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Latest => f.write_str("latest"),
            Self::Number(number) => number.fmt(f),
        }
    }
}

pub(crate) fn object(members: Vec<(&str, Json)>) -> Json {
    Json::Object(members.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
}

pub(crate) fn text(json: &Json, name: &str) -> Outcome<String> {
    json.get(name).and_then(Json::as_str).map(str::to_owned).ok_or_else(|| lacks(name))
}

pub(crate) fn number(json: &Json, name: &str) -> Outcome<i32> {
    json.get(name).and_then(as_i32).ok_or_else(|| lacks(name))
}

pub(crate) fn as_i32(json: &Json) -> Option<i32> {
    json.as_i64()?.try_into().ok()
}

pub(crate) fn items<'a>(json: &'a Json, name: &str) -> &'a [Json] {
    json.get(name).and_then(Json::as_array).unwrap_or_default()
}

pub(crate) fn lacks(name: &str) -> RegistryError {
    RegistryError::Malformed(format!("it has no valid {name}"))
}
