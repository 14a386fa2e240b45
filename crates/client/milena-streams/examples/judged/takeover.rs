//! The applications for the cases about `check_port`, `migrate` and schemas.

use std::time::Duration;

use milena_streams::registry::Registry;
use milena_streams::{
    BoxError, Builder, Codec, CodecError, Item, Place, Repartition, Store, Text, Topic, Tumbling,
};

use crate::smoke;

/// The smoke test with a further subtopology, which Java's group refuses.
pub(crate) fn extended() -> Builder {
    let app = smoke::application();
    let _ = app.table::<String, i32>("echoes", "echo");
    app
}

/// A part of the smoke test, with a mistake in each statement.
pub(crate) fn mistaken() -> Builder {
    let app = Builder::new("SmokeTest");
    let data = app.stream::<String, i32>("data");
    let days =
        || data.clone().group_by_key().window(Tumbling::of(Duration::from_hours(48)).grace(Duration::ZERO));
    let _ = days().count("uwin-count");
    let _ = days().reduce("win-sum", |sum, value| sum + value);
    let _ = days().reduce(Store::new("uwin-max").key_codec(Line), |max, value| max.max(*value));
    data.to(Topic::new("echo").partition_by(|_, _, _| [0]));
    app
}

/// Reads Java's keys, but writes others.
struct Line;

impl Codec<String> for Line {
    fn encode(&self, text: &String, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        Text.encode(&format!("{text}\n"), out, place)
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<String, CodecError> {
        Text.decode(bytes.trim_ascii_end(), place)
    }
}

#[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
#[serde(default)]
struct Order {
    id: i32,
    item: String,
}

impl Item for Order {}

/// Adds up the ids of each item, with each of the three languages. The environment has the registry and the schemas.
pub(crate) fn orders() -> Result<Builder, BoxError> {
    let (app, given) = (Builder::new("orders"), std::env::var);
    let registry = Registry::new(&given("REGISTRY")?)?;
    for (name, codec) in [
        ("AVRO", registry.avro(&given("AVRO")?)),
        ("JSON", registry.json_schema(&given("JSON")?)),
        ("PROTOBUF", registry.protobuf(&given("PROTOBUF")?)),
    ] {
        app.stream(Topic::<String, Order>::with_codecs(format!("in-{name}"), Text, codec.clone()))
            .group_by(Repartition::with_codecs(name, Text, codec.clone()), |_, order| order.item.clone())
            .reduce(Store::with_codec(name, codec.clone()), |sum, order| Order {
                id: sum.id + order.id,
                ..sum
            })
            .to(Topic::with_codecs(format!("out-{name}"), Text, codec));
    }
    Ok(app)
}
