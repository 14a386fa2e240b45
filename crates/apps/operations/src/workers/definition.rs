//! A connector as people save it: the body of a request, the answer of a worker, plain settings in JSON, or Java's properties.
//! No error repeats a value, which may be a secret.

use clap::ValueEnum;
use config::Properties;
use schemas::json::{Comments, Json};
use terminal::failure::Failure;

use super::Config;
use super::status::Target;

/// The content of a connector's file.
#[derive(Default)]
pub struct Definition {
    /// The settings, with `name` if the file has a name.
    pub config: Config,
    /// The file's `initial_state`.
    pub target: Option<Target>,
}

impl Definition {
    /// The content tells the format.
    ///
    /// # Errors
    /// If the text is malformed, or has several connectors.
    pub fn parse(text: &str) -> Result<Self, Failure> {
        let text = &*types::text::decode_lossy(text.as_bytes());
        let parsed =
            if text.trim_start().starts_with(['{', '[', '/']) { of_json(text) } else { of_properties(text) };
        parsed.map_err(|reason| Failure::usage("connector", reason))
    }

    /// The `initial_state` of the file, such as `STOPPED`.
    pub fn initial_state(&self) -> Option<&'static str> {
        self.target.map(Target::state)
    }
}

fn of_json(text: &str) -> Result<Definition, String> {
    let json = Json::parse(text, Comments::Allowed).map_err(|error| error.to_string())?;
    let settings = json.get("config").filter(|it| it.as_object().is_some()).unwrap_or(&json);
    let mut config = Config::new();
    for (key, value) in settings.as_object().ok_or("expected an object with one connector")? {
        let value = match value {
            Json::String(text) | Json::Number(text) => text.clone(),
            Json::Bool(flag) => flag.to_string(),
            _ => {
                return Err(format!(
                    "{key}: expected a string, a number, true or false; a list is one string with commas"
                ));
            }
        };
        config.insert(key.clone(), value);
    }
    if let Some(name) = json.get("name").and_then(Json::as_str)
        && config.insert("name".to_owned(), name.to_owned()).is_some_and(|inner| inner != name)
    {
        return Err("the name in config differs from the name next to it".to_owned());
    }
    let state = json.get("initial_state").filter(|it| **it != Json::Null);
    let target = state.map(|it| Target::from_str(it.as_str().unwrap_or_default(), true)).transpose();
    Ok(Definition {
        config,
        target: target.map_err(|_| "initial_state: expected RUNNING, PAUSED or STOPPED")?,
    })
}

fn of_properties(text: &str) -> Result<Definition, String> {
    let properties = Properties::parse(text.as_bytes()).map_err(|error| error.to_string())?;
    let config = properties.iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    Ok(Definition { config, target: None })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_usual_form_gives_the_same_settings() {
        for text in [
            r#"{"name": "a", "config": {"tasks.max": 2, "file": "é%41😀"}, "tasks": [], "type": "sink"}"#,
            "\u{feff}// mine\r\n{\"name\": \"a\", \"tasks.max\": \"2\", \"file\": \"é%41😀\"}",
            "\u{feff}# mine\r\nname = a\r\ntasks.max: 2\r\nfile=\\u00e9%41\\\r\n   😀",
        ] {
            let config = Definition::parse(text).unwrap().config;
            assert_eq!(format!("{config:?}"), r#"{"file": "é%41😀", "name": "a", "tasks.max": "2"}"#);
        }
    }

    #[test]
    fn a_mistake_is_named() {
        for (text, reason) in [
            (r#"{"topics": ["a"]}"#, "topics: expected a string"),
            (r#"{"a": "b",}"#, "no comma"),
            ("[{}, {}]", "one connector"),
            (r#"{"name": "a", "config": {"name": "b"}}"#, "differs"),
            (r#"{"config": {}, "initial_state": "off"}"#, "initial_state"),
            (&"[".repeat(1 << 20), "line 1"),
        ] {
            let message = Definition::parse(text).err().unwrap().to_string();
            assert!(message.contains(reason), "{message}");
        }
    }
}
