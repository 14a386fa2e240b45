//! What settings select by the name of a Java class: converters, transforms, predicates, connectors.

use types::spelling;

use super::Config;
use super::key::Key;
use super::leniency::is_slip;
use super::problems::Problems;
use super::reading::Settings;

/// Classes of earlier releases, and their successors.
const RENAMED: [(&str, &str); 3] = [
    ("io.debezium.converters.ByteArrayConverter", "io.debezium.converters.BinaryDataConverter"),
    ("io.debezium.converters.ByteBufferConverter", "io.debezium.converters.BinaryDataConverter"),
    ("io.debezium.transforms.UnwrapFromEnvelope", "io.debezium.transforms.ExtractNewRecordState"),
];

/// A class, and how a `T` is made of its settings.
#[derive(Debug)]
pub struct Plugin<T> {
    /// The whole name, with the package.
    pub class: &'static str,
    /// What it does, in a sentence.
    pub summary: &'static str,
    /// All keys that it accepts.
    pub keys: &'static [Key],
    /// Makes a `T`, or tells which settings do not fit together.
    pub create: fn(&Settings) -> Result<T, Problems>,
}

impl<T> Plugin<T> {
    /// The class that the setting `key` names. As in Kafka, the package and a suffix `Converter` or `Connector` can be left out.
    ///
    /// # Errors
    /// The setting is missing, or no class has this name. The message suggests the nearest class.
    pub fn find<'a>(plugins: &'a [Self], config: &Config, key: &str) -> Result<&'a Self, Problems> {
        let name = config.get(key).ok_or_else(|| Problems::of(key, "needs a value"))?.trim();
        if let Some((_, successor)) = RENAMED.iter().find(|(former, _)| *former == name) {
            return Err(Problems::former(key, vec![(key.into(), (*successor).into())]));
        }
        plugins.iter().find(|plugin| names_class(name, plugin.class)).ok_or_else(|| {
            if name.contains(['"', '\'']) {
                return Problems::of(key, "this class is not supported: remove the quotes from its name");
            }
            let mut classes = plugins.iter().map(|plugin| plugin.class);
            let with_side = format!("{}$Value", simple(name));
            let near = |name| spelling::nearest(name, classes.clone().map(simple));
            let nearest = near(simple(name)).or_else(|| near(&with_side));
            // The class of another vendor writes other records, even if it has the same simple name.
            let is_meant =
                |class: &&str| package(name).is_none_or(|own| is_slip(own, package(class).unwrap_or("")));
            let nearest = classes.find(|class| Some(simple(class)) == nearest).filter(is_meant);
            Problems::of(key, format!("this class is not supported{}", spelling::or_nearest(nearest)))
        })
    }

    /// Makes a `T` of its own settings, which have no prefix.
    ///
    /// # Errors
    /// Those of [`Settings::read`] and of `create`.
    pub fn build(&self, config: &Config) -> Result<T, Problems> {
        (self.create)(&Settings::read(self.keys, config)?)
    }
}

/// Whether `name` is the name of the class, or a short form that [`Plugin::find`] accepts.
pub fn names_class(name: &str, class: &str) -> bool {
    class == name || matches!(simple(class).strip_prefix(name), Some("" | "Converter" | "Connector"))
}

fn package(class: &str) -> Option<&str> {
    class.rsplit_once('.').map(|(package, _)| package)
}

fn simple(class: &str) -> &str {
    class.rsplit('.').next().unwrap_or(class)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::converters::Role;

    #[test]
    fn no_class_of_another_vendor_is_suggested() {
        for (name, is_suggested) in [
            ("JsonConvertr", true),
            ("org.apache.kafka.conect.json.JsonConverter", true),
            ("org.apache.kafka.connect.json.JSONConverter", true),
            ("io.apicurio.registry.utils.converter.ExtJsonConverter", false),
            ("com.example.JsonConverter", false),
        ] {
            let config = Config::from([("class".into(), name.into())]);
            let problems = Plugin::find(Role::Value.plugins(), &config, "class").map(drop).unwrap_err();
            assert_eq!(problems.to_string().contains("did you mean"), is_suggested, "{name}");
        }
    }
}
