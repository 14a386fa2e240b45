//! `-Q`: offsets by time. A partition that does not exist is a line with an error, unless none exists.

use client::admin::MetadataListing;
use client::{AutoCreate, NetworkClient};
use record_formats::kcat::json::Json;
use types::{ErrorCode, TopicName, TopicPartition};

use crate::cluster::{self, no_offsets};
use crate::error_texts::{ALL_DOWN, TRANSPORT, UNKNOWN_PARTITION, of_code};
use crate::messages::{Outcome, answer};
use crate::options::Options;

/// A partition with its offset; or with the time that was asked for, and an error.
type Row<'a> = (&'a TopicPartition, i64, Option<String>);

pub(crate) async fn run(options: &Options) -> Outcome {
    let client = NetworkClient::new(options.settings.admin()?);
    let mut queries: Vec<&(TopicPartition, i64)> = Vec::new();
    for query in &options.queries {
        queries.insert(queries.partition_point(|earlier| earlier.0 <= query.0), query);
    }
    let mut topics: Vec<TopicName> = queries.iter().map(|(partition, _)| partition.topic.clone()).collect();
    topics.dedup();
    let listing = cluster::metadata(&client, options, Some(&topics), AutoCreate::Forbidden).await;
    let listing =
        listing.map_err(|reason| no_offsets(if reason == TRANSPORT { ALL_DOWN } else { &reason }))?;
    let mut known = options.queries.clone();
    known.retain(|(partition, _)| obstacle(&listing, partition).is_none());
    if known.is_empty() {
        return Err(no_offsets(UNKNOWN_PARTITION));
    }
    let offsets = cluster::offsets_for_times(&client, options, &known).await?;
    let rows = queries.iter().map(|(partition, time)| {
        (partition, *offsets.get(partition).unwrap_or(time), obstacle(&listing, partition))
    });
    let rows: Vec<Row<'_>> = rows.collect();
    answer(&if options.is_json { as_json(&rows) } else { as_text(&rows) })
}

/// Why there is no leader to ask.
fn obstacle(listing: &MetadataListing, partition: &TopicPartition) -> Option<String> {
    let topic = listing.topics.iter().find(|topic| topic.name == partition.topic);
    let listed = topic.and_then(|topic| topic.partitions.iter().find(|it| it.index == partition.partition));
    match (topic.and_then(|topic| topic.error), listed) {
        (Some(code), _) => Some(of_code(code)),
        (None, None) => Some(UNKNOWN_PARTITION.to_owned()),
        (None, Some(listed)) => listed.leader.is_none().then(|| of_code(ErrorCode::LeaderNotAvailable)),
    }
}

fn as_text(rows: &[Row<'_>]) -> Vec<u8> {
    let lines = rows.iter().map(|(partition, offset, error)| {
        let error = error.as_ref().map(|error| format!(": {error}")).unwrap_or_default();
        format!("{} [{}] offset {offset}{error}\n", partition.topic, partition.partition.0)
    });
    lines.collect::<String>().into_bytes()
}

fn as_json(rows: &[Row<'_>]) -> Vec<u8> {
    let mut output = Vec::new();
    let mut json = Json::new(&mut output);
    json.open(b'{');
    for of_topic in rows.chunk_by(|one, next| one.0.topic == next.0.topic) {
        let topic = &of_topic[0].0.topic;
        json.key(topic).open(b'{').key("topic").text(topic);
        for (partition, offset, error) in of_topic {
            let index = partition.partition.0;
            json.key(&index.to_string())
                .open(b'{')
                .key("partition")
                .number(index.into())
                .key("offset")
                .number(*offset);
            if let Some(error) = error {
                json.key("error").text(error);
            }
            json.close(b'}');
        }
        json.close(b'}');
    }
    json.close(b'}');
    output
}
