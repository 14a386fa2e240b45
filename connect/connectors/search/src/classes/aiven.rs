//! The keys of Aiven's sink for OpenSearch, whose class has had two spellings.

use connect_model::settings::{Key, Plugin, Problems, Settings};
use connector::{Class, Kind};

use super::{EXISTING, METHOD, ON_NULL, PAIRS, TLS};
use crate::cluster::Cluster;
use crate::naming::Naming;
use crate::rules::{Id, Routing, Rules, Stream, Template, Timestamp};
use crate::sink::SearchSink;

const TEMPLATE: &str = "data.streams.existing.index.template.name";
const POINTER: &str = "routing.type.record.value.path";

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "io.aiven.kafka.connect.opensearch.OpenSearchSinkConnector",
        summary: "Writes records as documents to OpenSearch or Elasticsearch.",
        keys: with_shared_keys![
            ON_NULL,
            Key::string("index.write.method", METHOD).one_of(&["insert", "upsert"]).default("insert"),
            Key::string(
                "key.ignore.id.strategy",
                "The id with `key.ignore`. With `none`, the server makes it."
            )
            .one_of(&["topic.partition.offset", "record.key", "none"])
            .default("topic.partition.offset"),
            Key::string("routing.type", "What selects the shard, in place of the id.")
                .one_of(&["none", "key", "value"])
                .default("none"),
            Key::string(POINTER, "For `value`: a JSON pointer, such as `/customer/id`."),
            Key::boolean("data.stream.enabled", "Whether records go to a data stream.").default("false"),
            Key::string(
                "data.stream.prefix",
                "With a prefix, the name of the data stream is `PREFIX-TOPIC`."
            ),
            Key::string(
                "data.stream.timestamp.field",
                "A document without this field gets the record's time."
            )
            .default("@timestamp"),
            Key::string(
                TEMPLATE,
                "The index template for new data streams. If it is missing, each gets its own."
            ),
            Key::string("existing.resource.type", EXISTING)
                .one_of(&["none", "index", "data_stream", "index_alias"])
                .default("none"),
            Key::list("topic.to.existing.resource.mapping", PAIRS).default(""),
            Key::string("connection.ssl.", TLS),
            Key::original(include_str!("aiven.keys")),
            Key::boolean(
                "connection.trust.all.certificates",
                "Whether any certificate is accepted, which is unsafe."
            )
            .default("false"),
        ],
        create: |settings| {
            Ok(Box::new(SearchSink::new(
                Cluster::read(settings, "connection.")?,
                rules(settings)?,
                settings,
            )?))
        },
    },
    kind: Kind::Sink,
    task_class: "io.aiven.kafka.connect.opensearch.OpenSearchSinkTask",
    defaults: &[],
};

pub(crate) static FORMER_CLASS: Class = Class {
    plugin: Plugin {
        class: "io.aiven.kafka.connect.opensearch.OpensearchSinkConnector",
        summary: "It is the former name of `OpenSearchSinkConnector`.",
        ..CLASS.plugin
    },
    task_class: "io.aiven.kafka.connect.opensearch.OpensearchSinkTask",
    ..CLASS
};

pub(super) fn rules(settings: &Settings) -> Result<Rules, Problems> {
    let mut rules = Rules::read(settings, "index.write.method")?;
    rules.keyless_id = match settings.text("key.ignore.id.strategy") {
        Some("none") => Id::Generated,
        Some("record.key") => Id::Key,
        _ => Id::Position,
    };
    rules.routing = match (settings.text("routing.type"), settings.optional::<String>(POINTER)?) {
        (Some("none"), None) => None,
        (Some("key"), None) => Some(Routing::Key),
        (Some("value"), Some(pointer)) if pointer.starts_with('/') => Some(Routing::Pointer(pointer)),
        _ => return Err(Problems::of(POINTER, "goes with routing.type=value, and begins with a slash")),
    };
    if settings.get("data.stream.enabled")? || settings.text("existing.resource.type") == Some("data_stream")
    {
        let template = match settings.optional::<String>(TEMPLATE)? {
            Some(name) if matches!(&*name, "." | "..") => {
                return Err(Problems::of(TEMPLATE, "is no name of a template"));
            }
            name => Some(name.map_or(Template::OfStream, Template::Named)),
        };
        let field = settings.filled("data.stream.timestamp.field")?;
        rules.stream = Some(Stream { field, timestamp: Timestamp::OfRecordIfMissing, template });
        if let Some(prefix) = settings.optional::<String>("data.stream.prefix")? {
            rules.naming = Naming::Topic { prefix: prefix + "-" }.checked("data.stream.prefix")?;
        }
    }
    rules.naming =
        Naming::existing(settings, "existing.resource.type", "topic.to.existing.resource.mapping")?
            .unwrap_or(rules.naming);
    rules.checked("index.write.method")
}
