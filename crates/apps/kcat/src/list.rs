//! `-L`: brokers, topics and partitions, as one broker lists them.

use client::admin::{ListedTopic, MetadataListing};
use client::{AutoCreate, NetworkClient};
use record_formats::kcat::json::Json;
use types::{ErrorCode, NodeId, TopicName};

use crate::cluster;
use crate::error_texts::{TRANSPORT, of_code};
use crate::messages::{Outcome, answer, fatal};
use crate::options::Options;

const ADVICE: &str =
    " (Are the brokers reachable? Also try increasing the metadata timeout with -m <timeout>?)";

/// The broker that has answered: its id, or −1 if no broker has the address of `-b`, and librdkafka's name for it.
type Origin = (i32, String);

pub(crate) async fn run(options: &Options) -> Outcome {
    let client = NetworkClient::new(options.settings.admin()?);
    let topics = options.topic.as_deref().map(|name| [TopicName::from(name)]);
    let auto_create = options.settings.auto_create(AutoCreate::Allowed);
    let ask = async || {
        let asked =
            cluster::metadata(&client, options, topics.as_ref().map(|one| &one[..]), auto_create).await;
        asked.map_err(|reason| {
            fatal(format!(
                "Failed to acquire metadata: {reason}{}",
                if reason == TRANSPORT { ADVICE } else { "" }
            ))
        })
    };
    let mut listing = ask().await?;
    // librdkafka asks twice, too: the first request may have created the topic.
    if listing.topics.iter().any(|topic| topic.error.is_some()) {
        listing = ask().await?;
    }
    let id =
        listing.brokers.iter().find(|broker| broker.address() == listing.origin).map(|broker| broker.id.0);
    let scheme = match options.settings.text("security.protocol") {
        "plaintext" => String::new(),
        protocol => format!("{protocol}://"),
    };
    let suffix = id.map_or_else(|| "bootstrap".to_owned(), |id| id.to_string());
    let origin = (id.unwrap_or(-1), format!("{scheme}{}/{suffix}", listing.origin));
    let topic = options.topic.as_deref();
    match options.is_json {
        true => answer(&as_json(&listing, &origin, topic)),
        false => answer(as_text(&listing, &origin, topic).as_bytes()),
    }
}

fn as_text(listing: &MetadataListing, (id, name): &Origin, topic: Option<&str>) -> String {
    let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.0.to_string()).collect::<Vec<_>>().join(",");
    let mut text = format!("Metadata for {} (from broker {id}: {name}):\n", topic.unwrap_or("all topics"));
    text += &format!(" {} brokers:\n", listing.brokers.len());
    for broker in &listing.brokers {
        let role = if listing.controller == Some(broker.id) { " (controller)" } else { "" };
        text += &format!("  broker {} at {}:{}{role}\n", broker.id.0, broker.host, broker.port);
    }
    text += &format!(" {} topics:\n", listing.topics.len());
    for topic in &listing.topics {
        let error = topic.error.map(|code| format!(" {}", of_code(code))).unwrap_or_default();
        let advice = if topic.error == Some(ErrorCode::LeaderNotAvailable) { " (try again)" } else { "" };
        text += &format!(
            "  topic \"{}\" with {} partitions:{error}{advice}\n",
            topic.name,
            topic.partitions.len()
        );
        for partition in &topic.partitions {
            text += &format!(
                "    partition {}, leader {}, replicas: {}, isrs: {}{}\n",
                partition.index.0,
                id_of(partition.leader),
                ids(&partition.replicas),
                ids(&partition.in_sync_replicas),
                partition.error.map(|code| format!(", {}", of_code(code))).unwrap_or_default()
            );
        }
    }
    text
}

fn as_json(listing: &MetadataListing, (id, name): &Origin, topic: Option<&str>) -> Vec<u8> {
    let mut output = Vec::new();
    let mut json = Json::new(&mut output);
    json.open(b'{').key("originating_broker").open(b'{');
    json.key("id").number((*id).into()).key("name").text(name).close(b'}');
    json.key("query").open(b'{').key("topic").text(topic.unwrap_or("*")).close(b'}');
    json.key("controllerid").number(id_of(listing.controller)).key("brokers").open(b'[');
    for broker in &listing.brokers {
        let name = format!("{}:{}", broker.host, broker.port);
        json.open(b'{').key("id").number(broker.id.0.into()).key("name").text(&name).close(b'}');
    }
    json.close(b']').key("topics").open(b'[');
    listing.topics.iter().for_each(|topic| write_topic(&mut json, topic));
    json.close(b']').close(b'}');
    output
}

fn write_topic(json: &mut Json<'_>, topic: &ListedTopic) {
    json.open(b'{').key("topic").text(&topic.name);
    if let Some(code) = topic.error {
        json.key("error").text(&of_code(code));
    }
    json.key("partitions").open(b'[');
    for partition in &topic.partitions {
        json.open(b'{').key("partition").number(partition.index.0.into());
        if let Some(code) = partition.error {
            json.key("error").text(&of_code(code));
        }
        json.key("leader").number(id_of(partition.leader));
        for (key, nodes) in [("replicas", &partition.replicas), ("isrs", &partition.in_sync_replicas)] {
            json.key(key).open(b'[');
            for node in nodes {
                json.open(b'{').key("id").number(node.0.into()).close(b'}');
            }
            json.close(b']');
        }
        json.close(b'}');
    }
    json.close(b']').close(b'}');
}

fn id_of(node: Option<NodeId>) -> i64 {
    node.map_or(-1, |node| node.0.into())
}
