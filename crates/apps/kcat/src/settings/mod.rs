//! The settings of `-X` and `-F`, by librdkafka's names and with its defaults.

mod clients;
pub(crate) mod file;
mod value;

use std::collections::BTreeMap;
use std::time::Duration;

use connection::librdkafka::Key;
use registry_client::RegistryClient;

pub(crate) const BROKERS: &str = "metadata.broker.list";

#[derive(Default)]
pub(crate) struct Settings {
    /// The values that were set, by the first name of each key.
    values: BTreeMap<&'static str, String>,
    /// `-r`, and the keys that begin with `schema.registry.`.
    of_registry: Vec<(String, String)>,
    /// A warning for the log, about a line of a file that has no effect.
    pub(crate) remark: Option<&'static str>,
}

impl Settings {
    /// The error is in librdkafka's words.
    pub(crate) fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        if name.starts_with("schema.registry.") {
            self.of_registry.push((name.to_owned(), value.to_owned()));
            return Ok(());
        }
        let of_topic = name.strip_prefix("topic.").and_then(Key::named).filter(|key| key.scope != "global");
        let Some(key) = of_topic.or_else(|| Key::named(name)) else { return Err(unknown(name)) };
        self.values.insert(key.name, value::checked(&key, value)?);
        Ok(())
    }

    /// The client for `-s avro`.
    pub(crate) fn registry(&self) -> Result<RegistryClient, String> {
        // With -E, each record would wait for all retries.
        let mut settings = vec![("max.retries", "0")];
        settings.extend(self.of_registry.iter().map(|(key, value)| (key.as_str(), value.as_str())));
        if settings.iter().all(|(key, _)| *key != registry_client::Settings::URL) {
            return Err("-s avro requires -r <sr_url>".to_owned());
        }
        registry_client::Settings::read(&settings)
            .and_then(RegistryClient::with_settings)
            .map_err(|error| error.to_string())
    }

    pub(crate) fn is_set(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    /// The value, or the default; empty if there is neither.
    pub(crate) fn text(&self, name: &str) -> &str {
        match self.values.get(name) {
            Some(value) => value,
            None => Key::named(name).expect("the code names only keys of the table").default,
        }
    }

    pub(crate) fn is_on(&self, name: &str) -> bool {
        self.text(name) == "true"
    }

    /// A number; 0 for a negative one.
    pub(crate) fn size(&self, name: &str) -> usize {
        self.text(name).parse().unwrap_or(0)
    }

    pub(crate) fn millis(&self, name: &str) -> Duration {
        Duration::from_millis(self.size(name) as u64)
    }

    /// `-X dump`.
    pub(crate) fn dump(&self) -> String {
        let mut text = String::new();
        for (title, other) in [("Global", "topic"), ("Topic", "global")] {
            text += &format!("# {title} config\n");
            for key in Key::all().filter(|key| key.scope != other && !self.text(key.name).is_empty()) {
                text += &format!("{} = {}\n", key.name, self.text(key.name));
            }
            text.push('\n');
        }
        text
    }
}

/// `-X list`.
pub(crate) fn list() -> String {
    let row = |name: &str, support: &str, default: &str, range: &str| {
        format!("{}\n", format!("{name:40} | {support:12} | {default:17} | {range}").trim_end())
    };
    let mut text = row("Property", "In Milena", "Default", "Range");
    for key in Key::all() {
        let support = match key.support {
            "no effect" => "no effect",
            "refused" => "default only",
            _ => "served",
        };
        text += &row(key.name, support, key.default, key.range);
        if !key.alias.is_empty() {
            text += &row(key.alias, support, "", &format!("the same as {}", key.name));
        }
    }
    text
}

fn unknown(name: &str) -> String {
    const WIKI: &str = "https://github.com/edenhill/librdkafka/wiki";
    match name {
        "ssl.truststore.location" => format!(
            "Java TrustStores are not supported, use `ssl.ca.location` and a certificate file instead. See \
             {WIKI}/Using-SSL-with-librdkafka for more information."
        ),
        "sasl.jaas.config" => {
            format!(
                "Java JAAS configuration is not supported, see {WIKI}/Using-SASL-with-librdkafka for more information."
            )
        }
        _ => format!("No such configuration property: \"{}\"", name.strip_prefix("topic.").unwrap_or(name)),
    }
}

#[test]
fn a_key_has_one_value_by_all_its_names() {
    let mut settings = Settings::default();
    for (name, value) in [("acks", "0"), ("topic.request.required.acks", "ALL"), ("linger.ms", "7.5")] {
        assert_eq!(settings.set(name, value), Ok(()));
    }
    assert_eq!((settings.text("request.required.acks"), settings.size("queue.buffering.max.ms")), ("-1", 7));
    assert!(settings.set("topic.client.id", "a").is_err() && settings.set("", "a").is_err());
}
