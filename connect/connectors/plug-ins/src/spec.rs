//! What a plug-in says about itself, and the settings that it gets.
//!
//! Classes and keys are static data. Those of plug-ins are leaked, once at the start.

use connect_model::settings::{Config, Key, Problems, Settings};
use connector::{Directories, Fault, Kind};
use serde::Deserialize;
use serde_json::Value as Json;

use crate::json::{Part, Reader, breach};
use crate::messages::PROTOCOL;

pub(crate) const TIMEOUT: &str = "plugin.timeout.ms";
pub(crate) const MEMORY: &str = "plugin.memory.max.mib";

/// The keys that every plug-in has besides its own.
pub const KEYS: &[Key] = &[
    Key::int(TIMEOUT, "How long a process may take to respond. It is then killed and restarted.")
        .range(1, 86_400_000)
        .default("60000"),
    Key::int(MEMORY, "How much memory each process may allocate, on Linux. 0 sets no limit.")
        .range(0, 16_777_216)
        .default("2048"),
];

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Spec {
    #[serde(rename = "protocol")]
    _protocol: u32,
    pub(crate) class: String,
    #[serde(with = "KindName")]
    pub(crate) kind: Kind,
    #[serde(default)]
    pub(crate) exactly_once: bool,
    #[serde(default)]
    keys: Vec<OwnKey>,
}

#[derive(Deserialize)]
#[serde(remote = "Kind", rename_all = "lowercase")]
enum KindName {
    Sink,
    Source,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct OwnKey {
    name: String,
    #[serde(rename = "type")]
    kind: Type,
    doc: String,
    default: Option<String>,
    #[serde(default)]
    required: bool,
    #[serde(default)]
    choices: Vec<String>,
    range: Option<(i64, i64)>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Type {
    Boolean,
    Int,
    Double,
    String,
    List,
    Password,
    Path,
}

impl Spec {
    /// Reads the result of `spec`, and returns it with all keys of the class. `taken` are the keys of the worker.
    pub(crate) fn read(result: &Json, taken: &[Key]) -> Result<(&'static Self, Vec<Key>), Fault> {
        // Another version can have other members.
        if result["protocol"] != PROTOCOL {
            return Err(breach(format!("this worker has only the protocol {PROTOCOL}")));
        }
        let spec: &'static Self = Box::leak(Reader::whole(&result.to_string(), Part::read)?);
        check_name(&spec.class)?;
        let mut keys = Vec::new();
        for own in &spec.keys {
            if taken.iter().chain(KEYS).chain(&keys).any(|key| key.covers(&own.name)) {
                return Err(breach(format!("the key {} exists already", own.name)));
            }
            keys.push(own.definition()?);
        }
        Ok((spec, [&keys[..], KEYS].concat()))
    }

    /// The plug-in's own settings with their types; null for a key without a value. The call blocks while it resolves paths.
    pub(crate) fn config(&self, settings: &Settings, directories: &Directories) -> Result<Json, Problems> {
        self.keys.iter().map(|key| Ok((key.name.clone(), key.value(settings, directories)?))).collect()
    }
}

impl OwnKey {
    fn definition(&'static self) -> Result<Key, Fault> {
        check_name(&self.name)?;
        let new = match self.kind {
            Type::Boolean => Key::boolean,
            Type::Int => Key::long,
            Type::Double => Key::double,
            Type::String | Type::Path => Key::string,
            Type::List => Key::list,
            Type::Password => Key::password,
        };
        let key =
            new(&self.name, &self.doc).one_of(Vec::from_iter(self.choices.iter().map(String::as_str)).leak());
        let key = self.range.map_or(key, |(min, max)| key.range(min, max));
        match (&self.default, self.required) {
            (None, false) => Ok(key),
            (None, true) => Ok(key.required()),
            (Some(_), true) => Err(breach(format!("the required key {} has a default", self.name))),
            (Some(text), false) => Settings::read(&[key], &Config::from([(self.name.clone(), text.clone())]))
                .map(|_| key.default(text))
                .map_err(|problems| breach(format!("the default of {problems}"))),
        }
    }

    fn value(&self, settings: &Settings, directories: &Directories) -> Result<Json, Problems> {
        let name = &self.name;
        let Some(text) = settings.text(name) else { return Ok(Json::Null) };
        Ok(match self.kind {
            Type::Boolean => settings.get::<bool>(name)?.into(),
            Type::Int => settings.get::<i64>(name)?.into(),
            Type::Double => serde_json::Number::from_f64(settings.get(name)?)
                .ok_or_else(|| Problems::of(name, "must be finite"))?
                .into(),
            Type::String | Type::Password => text.into(),
            Type::List => settings.get::<Vec<String>>(name)?.into(),
            Type::Path => {
                let path = directories.resolve(&settings.filled::<String>(name)?);
                path.map_err(|reason| Problems::of(name, reason))?.to_string_lossy().into()
            }
        })
    }
}

fn check_name(name: &str) -> Result<(), Fault> {
    let is_word = |word: &str| {
        !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
    };
    if name.len() > 255 || !name.split('.').all(is_word) {
        return Err(breach("a name must be words of letters, digits, _ and - between dots, up to 255 bytes"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn read(protocol: u32, keys: Json) -> Result<(&'static Spec, Vec<Key>), Fault> {
        let spec = json!({"protocol": protocol, "class": "a.B", "kind": "sink", "keys": keys});
        Spec::read(&spec, &[Key::string("producer.override.", "")])
    }

    #[test]
    fn a_plug_in_gets_only_its_own_settings_with_their_types() {
        let key =
            |kind, default: Option<&str>| json!({"name": kind, "type": kind, "doc": "", "default": default});
        let (spec, keys) =
            read(1, json!([key("int", Some("7")), key("list", None), key("path", None)])).unwrap();
        let config = |key: &str| {
            spec.config(
                &Settings::read(&keys, &[(key.into(), "a, b".into())].into())?,
                &Directories::default(),
            )
        };
        assert_eq!(config("list"), Ok(json!({"int": 7, "list": ["a", "b"], "path": null})));
        assert!(config("int").is_err() && config("path").is_err());
    }

    #[test]
    fn a_mistake_in_a_spec_is_named() {
        for (protocol, name, default, words) in [
            (2, "a", "1", "only the protocol 1"),
            (1, "a", "x", "the default of a"),
            (1, "a.", "1", "between dots"),
            (1, TIMEOUT, "1", "exists already"),
            (1, "producer.override.sasl.jaas.config", "1", "exists already"),
        ] {
            let keys = json!([{"name": name, "type": "int", "doc": "", "default": default}]);
            assert!(read(protocol, keys).err().unwrap().cause.contains(words), "{words}");
        }
    }
}
