//! The three classes and their settings.

use connect_model::settings::{Key, Plugin, Rounding};

use crate::converter::RegistryConverter;
use crate::shape::Language;

macro_rules! keys {
    ($($own:expr),* $(,)?) => {
        &[
            Key::list("schema.registry.url", "The URLs of the registry's nodes. Without a value, the registry that the cluster knows."),
            Key::string("schema.registry.ssl.", "Kafka's settings `ssl.*`, for the registry."),
            Key::string("basic.auth.credentials.source", "The source of the credentials.").one_of(&["URL", "USER_INFO"]),
            Key::password("basic.auth.user.info", "`USER:PASSWORD`."),
            Key::password("schema.registry.basic.auth.user.info", "The former name of that key."),
            Key::string("bearer.auth.credentials.source", "`STATIC_TOKEN` or `OAUTHBEARER`."),
            Key::password("bearer.auth.token", "The static token."),
            Key::string("bearer.auth.issuer.endpoint.url", "The service that issues tokens."),
            Key::string("bearer.auth.client.id", "The credentials for that service."),
            Key::password("bearer.auth.client.secret", "Its secret."),
            Key::string("bearer.auth.scope", "The scope of the tokens."),
            Key::string("bearer.auth.logical.cluster", "For Confluent Cloud."),
            Key::string("bearer.auth.identity.pool.id", "For Confluent Cloud."),
            Key::boolean("auto.register.schemas", "Whether a source registers its schemas. Otherwise the subject must have them.").default("true"),
            Key::boolean("normalize.schemas", "Whether the registry normalizes them.").default("false"),
            Key::boolean("use.latest.version", "Without registration: write with the version that is the latest at the first record.").default("false"),
            Key::int("use.schema.id", "Without registration: write with the schema of this id.").default("-1"),
            Key::class("key.subject.name.strategy", "`TopicNameStrategy`, `RecordNameStrategy` or `TopicRecordNameStrategy`.").default("TopicNameStrategy"),
            Key::class("value.subject.name.strategy", "The strategy for the subjects of values.").default("TopicNameStrategy"),
            Key::boolean("ignore.default.for.nullables", "Whether null is written as null, and not as the default.").default("true"),
            Key::boolean("ignore.unknown.fields", "Whether a field that is not in the registered schema is dropped. Otherwise the record is bad.").default("false"),
            Rounding::key("The values that the type in a registered schema may round: `approximate` are floats. Others are bad records."),
            Key::boolean("schemas.enable", "For files that once named `JsonConverter`. A record here always has a schema."),
            Key::string("proxy.host", "A proxy for the registry. Without a value, the worker's variable `https_proxy` counts."),
            Key::int("proxy.port", "Its port."),
            Key::int("http.connect.timeout.ms", "How long a connection to the registry may take.").default("5000"),
            Key::int("http.read.timeout.ms", "How long its response may take.").default("30000"),
            Key::boolean("latest.compatibility.strict", "Each record is checked against the registered schema.").refused_unless(&["true", "false"]),
            Key::boolean("id.compatibility.strict", "Each record is checked against the registered schema.").refused_unless(&["true", "false"]),
            Key::int("schemas.cache.config", "The cache has a fixed limit.").idle(),
            Key::int("max.schemas.per.subject", "The cache has a fixed limit.").idle(),
            Key::boolean("scrub.invalid.names", "Names are written as they are.").refused_unless(&["false"]),
            Key::boolean("generalized.sum.type.support", "Each language has its own names for unions.").refused_unless(&["false"]),
Key::original(include_str!("confluent.keys")),
            $($own),*
        ]
    };
}

/// The converters for keys and values.
pub static CONVERTERS: &[Plugin<RegistryConverter>] = &[
    Plugin {
        class: "io.confluent.connect.avro.AvroConverter",
        summary: "An enum is read as a string, and a union of several types as a struct with a field for each.",
        keys: keys![
            Key::boolean("connect.meta.data", "Whether schemas get properties such as `connect.name`.")
                .default("true"),
            Key::boolean("enhanced.avro.schema.support", "An enum is a plain string.")
                .refused_unless(&["false"])
        ],
        create: |settings| RegistryConverter::new(Language::Avro, settings),
    },
    Plugin {
        class: "io.confluent.connect.json.JsonSchemaConverter",
        summary: "A part without a fixed type is read as a string of JSON, and such a whole value as data without a schema.",
        keys: keys![
            Key::string("decimal.format", "Decimals are written as numbers. Base64 is read, too.")
                .one_of(&["NUMERIC"])
                .default("NUMERIC"),
            Key::boolean("use.optional.for.nonrequired", "A property that is not required is optional.")
                .refused_unless(&["true", "false"]),
            Key::boolean("object.additional.properties", "Whether new schemas allow undeclared properties. With `false`, added fields are backward compatible, and removed ones are not.")
                .default("true")
        ],
        create: |settings| RegistryConverter::new(Language::Json, settings),
    },
    Plugin {
        class: "io.confluent.connect.protobuf.ProtobufConverter",
        summary: "Only structs can be written. A oneof is read as a struct, and `Any`, `Struct` and `Value` as strings of JSON.",
        keys: keys![
            Key::boolean(
                "optional.for.nullables",
                "Whether optional fields get the label `optional`. With either value, null becomes 0 or empty where Protobuf has no null, as in an array. Without a value, they get the label, and such a record is rejected."
            ),
            Key::boolean(
                "milena.exact.times",
                "Whether a sink reads times as Debezium's `ZonedTimestamp` and `NanoTime`. With `false`, they are cut to milliseconds and counted."
            )
            .default("true"),
            Key::boolean("enhanced.protobuf.schema.support", "An enum is a plain string.")
                .refused_unless(&["false"]),
            Key::boolean("int.for.enums", "An enum is a plain string.").refused_unless(&["false"]),
            Key::boolean("wrapper.for.nullables", "Use `optional.for.nullables`.").refused_unless(&["false"]),
            Key::boolean("flatten.unions", "A oneof is a struct.").refused_unless(&["false"])
        ],
        create: |settings| RegistryConverter::new(Language::Protobuf, settings),
    },
];
