//! Reads what Java's classes wrote, and shows data in the same notation.

use std::io::{BufRead, BufReader};

use bytes::Bytes;
use connect_model::converters::{self, Converter, Role};
use connect_model::settings::Config;
use connect_model::transforms::TRANSFORMS;
use connect_model::{Data, DataError};
use serde_json::Value as Json;

/// The defaults of Java's classes that change values, and are therefore not ours.
pub const JAVA_DEFAULTS: &str = "replace.null.with.default=true table.op.invalid.behavior=warn
    table.json.payload.null.behavior=ignore table.json.payload.empty.array.behavior=ignore";

pub fn lines(name: &str) -> Vec<Json> {
    let file =
        std::fs::File::open(format!("{}/testdata/{name}.jsonl.gz", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let lines = BufReader::new(flate2::read::GzDecoder::new(file)).lines();
    let lines: Vec<Json> = lines.map(|line| line.unwrap().parse().unwrap()).collect();
    assert!(!lines.is_empty());
    lines
}

/// Compares the member `result` of each case with ours. The file `testdata/NAME.differences` lists the intended differences, and
/// `MILENA_WRITE_DOCS=1` rewrites it for review.
pub fn compare_except(name: &str, cases: Vec<Json>, mut ours: impl FnMut(&Json) -> Option<Json>) {
    let differences = cases.iter().filter_map(|case| {
        let ours = ours(case).unwrap_or_else(|| "error".into());
        let (settings, java) = (case.get("settings").unwrap_or(&case["pattern"]), &case["result"]);
        let settings = settings.to_string().replace("org.apache.kafka.connect.", "");
        let line = || {
            format!("{settings} {}\n  Java {}\n  ours {}\n", brief(&case["input"]), brief(java), brief(&ours))
        };
        (ours != *java).then(line)
    });
    let (differences, path) = (
        String::from_iter(differences),
        format!("{}/testdata/{name}.differences", env!("CARGO_MANIFEST_DIR")),
    );
    if std::env::var_os("MILENA_WRITE_DOCS").is_some() {
        std::fs::write(&path, &differences).unwrap();
    }
    assert!(differences == std::fs::read_to_string(&path).unwrap(), "{path} should be:\n{differences}");
}

/// Without the schemas of structs, which are long.
fn brief(json: &Json) -> String {
    match json {
        Json::Array(parts) => Vec::from_iter(parts.iter().map(brief)).join(" | "),
        Json::String(text) if text.contains(r#""type":"struct""#) => {
            let payload = text.rsplit_once(" ~ ").map(|it| it.1);
            let payload = payload.or_else(|| text.split_once(r#","payload":"#)?.1.strip_suffix('}'));
            format!("~ {}", payload.unwrap_or(text))
        }
        Json::String(text) => text.replace(char::is_control, "?"),
        other => other.to_string(),
    }
}

/// Compares the member `result` of each case with ours, and reports all differences.
pub fn compare(cases: Vec<Json>, mut ours: impl FnMut(&Json) -> Option<Json>) {
    let differences = cases.iter().filter_map(|case| {
        let ours = ours(case).unwrap_or_else(|| "error".into());
        (ours != case["result"]).then(|| format!("case {case}\nours {ours}\n"))
    });
    let differences: String = differences.collect();
    assert!(differences.is_empty(), "\n{differences}");
}

pub fn text(json: &Json) -> &str {
    json.as_str().unwrap()
}

/// The files have bytes as Latin-1 text.
pub fn bytes(json: &Json) -> Option<Bytes> {
    Some(json.as_str()?.chars().map(|letter| letter as u8).collect())
}

pub fn latin(bytes: Option<&[u8]>) -> Json {
    bytes.map(|bytes| bytes.iter().map(|byte| char::from(*byte)).collect::<String>()).into()
}

/// Settings from `a=1 b=2`.
pub fn config(text: &str) -> Config {
    text.split_whitespace()
        .map(|entry| entry.split_once('=').unwrap())
        .map(|(key, value)| (key.into(), value.into()))
        .collect()
}

pub fn converter(class: &str, own: &Config) -> Box<dyn Converter> {
    let mut config: Config =
        own.iter().map(|(key, value)| (format!("header.converter.{key}"), value.clone())).collect();
    config.insert("header.converter".into(), class.into());
    converters::build(Role::Header, &config).unwrap()
}

/// The class and the other settings of a case. Java's defaults are set explicitly where ours differ.
pub fn class_and_config(case: &Json) -> (String, Config) {
    let mut own: Config = serde_json::from_value(case["settings"].clone()).unwrap();
    let class = own.remove("type").unwrap();
    let converters = Role::Header.plugins().iter().map(|plugin| (plugin.class, plugin.keys));
    let mut plugins = TRANSFORMS.iter().map(|plugin| (plugin.class, plugin.keys)).chain(converters);
    let keys = plugins.find(|plugin| plugin.0 == class).map_or(&[][..], |plugin| plugin.1);
    let mut all = config(JAVA_DEFAULTS);
    all.retain(|name, _| keys.iter().any(|key| key.name == name));
    all.extend(own);
    (class, all)
}

/// Reads and shows data without changing it.
pub struct Exact(Box<dyn Converter>);

impl Exact {
    pub fn new() -> Self {
        Self(converter("Json", &config("replace.null.with.default=false decimal.format=NUMERIC")))
    }

    /// `SCHEMA ~ PAYLOAD`, or a payload alone.
    pub fn read(&mut self, text: &str) -> Result<Data, DataError> {
        let (schema, payload) = text.split_once(" ~ ").unwrap_or(("null", text));
        self.0.read(Some(&format!(r#"{{"schema":{schema},"payload":{payload}}}"#).into()))
    }

    pub fn show(&mut self, data: &Data) -> Option<Json> {
        self.0.write(data, &mut Vec::new()).ok().map(latin)
    }
}
