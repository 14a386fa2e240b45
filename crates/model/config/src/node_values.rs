//! A node's properties, each checked against its key, with Kafka's defaults beneath them.

use std::collections::BTreeMap;

use crate::node_error::{ConfigError, ConfigWarning};
use crate::node_key::{NodeKey, Support, Value};
use crate::properties::Properties;

/// The typed values of all keys. A lookup names a key of the table; a misspelt one is a bug that the first test meets.
pub(crate) struct NodeValues {
    set: BTreeMap<&'static str, Value>,
    of_listeners: BTreeMap<(String, &'static str), Value>,
}

/// Keys of Kafka's own authorizer, which no table names, and the value by which they ask for nothing.
const OF_AUTHORIZERS: &[(&str, &str)] = &[("allow.everyone.if.no.acl.found", "true"), ("super.users", "")];

/// What the keys with the assignors of each kind of group may name: assignors that Kafka brings along, by name or
/// class. Others are plug-ins.
const ASSIGNORS: &[(&str, &[&str])] = &[
    (
        "group.consumer.assignors",
        &[
            "uniform",
            "range",
            "org.apache.kafka.coordinator.group.assignor.UniformAssignor",
            "org.apache.kafka.coordinator.group.assignor.RangeAssignor",
        ],
    ),
    ("group.share.assignors", &["simple", "org.apache.kafka.coordinator.group.assignor.SimpleAssignor"]),
    (
        "group.streams.assignors",
        &["sticky", "org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor"],
    ),
];

/// Keys that one listener may override: `listener.name.<listener>.<key>` (KIP-402).
const PER_LISTENER: &[&str] = &["max.connection.creation.rate", "max.connections"];

impl NodeValues {
    /// Checks every property on its own.
    ///
    /// # Errors
    /// The first value that its key does not take, or that asks for something that must not be ignored.
    pub(crate) fn check(properties: &Properties) -> Result<(Self, Vec<ConfigWarning>), ConfigError> {
        let mut values = Self { set: BTreeMap::new(), of_listeners: BTreeMap::new() };
        let (mut warnings, has_tiering) = (Vec::new(), properties.has_tiering());
        for (name, text) in properties.iter() {
            if let Some((listener, key)) = NodeKey::of_listener(name) {
                values.check_listener_key(name, listener, key, text, &mut warnings)?;
            } else if let Some((_, nothing)) = OF_AUTHORIZERS.iter().find(|(key, _)| *key == name) {
                let has_authorizer =
                    properties.get("authorizer.class.name").is_some_and(|it| !it.trim().is_empty());
                if !has_authorizer && !text.trim().is_empty() && !text.trim().eq_ignore_ascii_case(nothing) {
                    return Err(refused(name, text, "an authorizer"));
                }
            } else if let Some(key) = NodeKey::find(name) {
                values.set.insert(key.name, key.parse(text)?);
                warnings.extend(judge(key, name, text)?);
            } else if !(has_tiering && properties.is_of_plug_in(name)) {
                warnings.push(unknown(name));
            }
        }
        values.check_assignors()?;
        values.join_node_and_broker_id()?;
        Ok((values, warnings))
    }

    fn check_listener_key(
        &mut self,
        name: &str,
        listener: &str,
        key_name: &str,
        text: &str,
        warnings: &mut Vec<ConfigWarning>,
    ) -> Result<(), ConfigError> {
        match NodeKey::find(key_name) {
            Some(key) if PER_LISTENER.contains(&key.name) => {
                self.of_listeners.insert((listener.to_ascii_uppercase(), key.name), key.parse(text)?);
            }
            Some(key) if key.is_of_security() || key.support != Support::Implemented => {
                key.parse(text)?;
                warnings.extend(judge(key, name, text)?);
            }
            _ if is_misplaced(key_name) => {
                return Err(refused(name, "[hidden]", "a listener with a dot in its name"));
            }
            _ => warnings.push(unknown(name)),
        }
        Ok(())
    }

    /// Classes of others cannot run here.
    fn check_assignors(&self) -> Result<(), ConfigError> {
        for (key, known) in ASSIGNORS {
            let names = self.list(key);
            if let Some(plug_in) = names.iter().find(|name| !known.contains(&name.as_str())) {
                return Err(refused(key, plug_in, "a plugin class"));
            }
        }
        Ok(())
    }

    /// `broker.id` is the older name of `node.id`; whichever is missing follows the other.
    fn join_node_and_broker_id(&mut self) -> Result<(), ConfigError> {
        match (self.set.get("node.id"), self.set.get("broker.id")) {
            (Some(Value::Number(node)), Some(Value::Number(broker))) if node != broker => {
                Err(ConfigError::Conflict {
                    key: "broker.id",
                    value: broker.to_string(),
                    rule: format!("must be the same as node.id, which is {node}"),
                })
            }
            (None, Some(broker)) => {
                self.set.insert("node.id", broker.clone());
                Ok(())
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn is_set(&self, name: &str) -> bool {
        self.set.contains_key(name)
    }

    pub(crate) fn boolean(&self, name: &str) -> bool {
        match self.value(name) {
            Some(Value::Boolean(value)) => value,
            other => panic!("{name} is a boolean key, not {other:?}"),
        }
    }

    pub(crate) fn double(&self, name: &str) -> f64 {
        match self.value(name) {
            Some(Value::Double(value)) => value,
            other => panic!("{name} is a double key with a default, not {other:?}"),
        }
    }

    pub(crate) fn optional_long(&self, name: &str) -> Option<i64> {
        self.value(name).map(|value| match value {
            Value::Number(number) => number,
            other => panic!("{name} is a number key, not {other:?}"),
        })
    }

    pub(crate) fn long(&self, name: &str) -> i64 {
        self.optional_long(name).expect("the key has a default")
    }

    pub(crate) fn int(&self, name: &str) -> i32 {
        i32::try_from(self.long(name)).expect("an INT key was checked for 32 bits")
    }

    /// The text of `name`; an empty one counts as none.
    pub(crate) fn text(&self, name: &str) -> Option<String> {
        match self.value(name)? {
            Value::Text(text) if text.is_empty() => None,
            Value::Text(text) => Some(text),
            other => panic!("{name} is a text key, not {other:?}"),
        }
    }

    /// The entries of `name`; none where it is not set and has no default.
    pub(crate) fn list(&self, name: &str) -> Vec<String> {
        match self.value(name) {
            None => Vec::new(),
            Some(Value::List(entries)) => entries,
            Some(other) => panic!("{name} is a list key, not {other:?}"),
        }
    }

    /// The bound that `name` sets for one listener, if it does.
    pub(crate) fn int_of_listener(&self, listener: &str, name: &'static str) -> Option<i32> {
        match self.of_listeners.get(&(listener.to_owned(), name)) {
            Some(Value::Number(number)) => {
                Some(i32::try_from(*number).expect("an INT key was checked for 32 bits"))
            }
            _ => None,
        }
    }

    fn value(&self, name: &str) -> Option<Value> {
        if let Some(value) = self.set.get(name) {
            return Some(value.clone());
        }
        let key = NodeKey::find(name).expect("the table has every key that is looked up");
        key.default.map(|text| key.parse(text).expect("a default is a valid value of its key"))
    }
}

/// Whether `name` ends with a key that must not be ignored, after something else. A listener's name may seem to have dots where a
/// variable has one underscore for two: `KAFKA_LISTENER_NAME_IN_SIDE_SSL_CLIENT_AUTH`.
fn is_misplaced(name: &str) -> bool {
    let ends = std::iter::successors(Some(name), |end| Some(end.split_once('.')?.1));
    ends.filter_map(NodeKey::find)
        .any(|key| key.is_of_security() || matches!(key.support, Support::Refused(_) | Support::Only(_)))
}

fn judge(key: &'static NodeKey, name: &str, text: &str) -> Result<Option<ConfigWarning>, ConfigError> {
    if let Some(what) = key.asks_for(text) {
        return Err(refused(name, if key.is_sensitive() { "[hidden]" } else { text }, what));
    }
    Ok(match key.support {
        Support::NoEffect(reason) => Some(ConfigWarning::NoEffect { key: name.to_owned(), reason }),
        Support::NotYet(part) => Some(ConfigWarning::NotYet { key: name.to_owned(), part }),
        Support::Implemented | Support::Refused(_) | Support::Only(_) => None,
    })
}

fn refused(name: &str, value: &str, what: &str) -> ConfigError {
    ConfigError::Refused { key: name.to_owned(), value: value.to_owned(), what: what.to_owned() }
}

fn unknown(name: &str) -> ConfigWarning {
    ConfigWarning::Unknown { key: name.to_owned(), nearest: NodeKey::nearest(name).map(|key| key.name) }
}
