//! The offsets of a connector. They go back to a worker as they came: Java finds a partition only if its members keep their order.

use std::collections::BTreeMap;

use connection::secrets::Secrets;
use schemas::json::Json;
use terminal::output::Value;

use super::{object, shortened};

/// Partitions with their offsets, by the [`canonical`] text of the partition. A null offset removes the partition.
#[derive(Default)]
pub struct Offsets(BTreeMap<String, (Json, Json)>);

impl Offsets {
    /// Reads the answer of a worker, or the list in it.
    pub fn read(json: &Json) -> Option<Self> {
        let mut all = Self::default();
        for pair in json.get("offsets").unwrap_or(json).as_array()? {
            let [partition, offset] = ["partition", "offset"]
                .map(|name| pair.get(name).filter(|it| matches!(it, Json::Object(_) | Json::Null)));
            all.0.insert(canonical(partition?), (partition?.clone(), offset?.clone()));
        }
        Some(all)
    }

    /// Whether no partition has an offset.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// What has to be written, so that these offsets become `wanted`.
    pub fn changes_to(&self, wanted: &Self) -> Self {
        let differs = |key: &str| canonical(self.offset(key)) != canonical(wanted.offset(key));
        let changed = self.0.iter().filter(|(key, _)| !wanted.0.contains_key(*key)).chain(&wanted.0);
        let changed = changed.filter(|(key, _)| differs(key));
        Self(changed.map(|(key, it)| (key.clone(), (it.0.clone(), wanted.offset(key).clone()))).collect())
    }

    /// Whether an offset would be lost if these offsets became `wanted`.
    pub fn contradict(&self, wanted: &Self) -> bool {
        self.changes_to(wanted).0.keys().any(|key| *self.offset(key) != Json::Null)
    }

    /// Gives the members of each partition the order that they have in `stored`. An editor may have sorted them.
    pub fn ordered_like(mut self, stored: &Self) -> Self {
        for (key, (partition, _)) in &mut self.0 {
            if let Some((known, _)) = stored.0.get(key) {
                partition.clone_from(known);
            }
        }
        self
    }

    /// Gives a member of each offset the value that `new` makes of its present one.
    pub fn set_member(&mut self, name: &str, new: impl Fn(Option<&Json>) -> Json) {
        for (_, offset) in self.0.values_mut() {
            let value = new(offset.get(name));
            if let Json::Object(members) = offset {
                members.retain(|(other, _)| other != name);
                members.push((name.to_owned(), value));
            }
        }
    }

    /// The body of a request that writes these offsets.
    pub fn json(&self) -> Json {
        let pair = |it: &(Json, Json)| object(&[("partition", it.0.clone()), ("offset", it.1.clone())]);
        object(&[("offsets", Json::Array(self.0.values().map(pair).collect()))])
    }

    /// The items of a report. Those of a change also have the offsets before it, and its outcome.
    pub fn items(&self, change: Option<(&Self, &str)>) -> Vec<Value> {
        let cell = |json| {
            let value = shown(json);
            let words = shortened(&value.plain().replace(',', ", "));
            value.in_words(words)
        };
        let items = self.0.iter().map(|(key, (partition, offset))| {
            let name = shown(partition).plain().into();
            let mut fields = vec![("name", name), ("partition", cell(partition)), ("offset", cell(offset))];
            if let Some((before, outcome)) = change {
                fields.extend([("before", cell(before.offset(key))), ("outcome", outcome.into())]);
            }
            Value::Object(fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
        });
        items.collect()
    }

    fn offset(&self, key: &str) -> &Json {
        self.0.get(key).map_or(&Json::Null, |(_, offset)| offset)
    }
}

/// A text that does not depend on the order of the members. Connect allows no nested objects here.
fn canonical(json: &Json) -> String {
    let Some(members) = json.as_object() else { return json.to_string() };
    let mut members = Vec::from_iter(members.iter().map(|(name, value)| format!("{name:?}:{value}")));
    members.sort();
    members.join(",")
}

/// The partition of a source may be a URL with a password.
fn shown(json: &Json) -> Value {
    match json {
        Json::Null => Value::Null,
        Json::Bool(flag) => (*flag).into(),
        Json::Number(digits) => json.as_i64().map_or_else(|| digits.parse::<f64>().ok().into(), Value::from),
        Json::String(text) => Secrets::default().in_setting("", text).into(),
        Json::Array(items) => Value::List(items.iter().map(shown).collect()),
        Json::Object(members) => {
            Value::Object(members.iter().map(|(name, it)| (name.clone(), shown(it))).collect())
        }
    }
}

#[test]
fn only_differences_are_written_and_members_keep_their_order() {
    let read = |pairs: &[(&str, &str)]| {
        let pairs = pairs
            .iter()
            .map(|(partition, offset)| format!(r#"{{"partition":{partition},"offset":{offset}}}"#));
        let text = format!("[{}]", Vec::from_iter(pairs).join(","));
        Offsets::read(&Json::parse(&text, schemas::json::Comments::Refused).unwrap()).unwrap()
    };
    let (new, stale) = ((r#"{"z":1,"a":1}"#, r#"{"at":9007199254740993}"#), r#"{"file":"old"}"#);
    let present = read(&[(r#"{"a":0,"b":0}"#, r#"{"x":1,"y":2}"#), (stale, "{}"), ("{}", "null")]);
    let changes = present.changes_to(&read(&[(r#"{"b":0,"a":0}"#, r#"{"y":2,"x":1}"#), new]));
    assert_eq!(changes.json(), read(&[new, (stale, "null")]).json());
    assert!(read(&[(r#"{"a":1,"z":1}"#, "null")]).ordered_like(&changes).json().to_string().contains(new.0));
}
