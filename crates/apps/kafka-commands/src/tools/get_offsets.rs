//! `kafka-get-offsets`.

use std::collections::BTreeMap;
use std::ops::Range;

use client::admin::{Admin, OffsetSpec};
use client::consumer::IsolationLevel;
use types::TopicPartition;

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, failed};
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};
use crate::topic_filter::{self, Internal, TopicFilter};
use crate::{complain, java, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-get-offsets",
    about: "Prints offsets of partitions, as TOPIC:PARTITION:OFFSET.",
    flags: &[
        SERVER.alias("broker-list"),
        COMMAND_CONFIG,
        value("topic", "PATTERN", "The topics, as a regular expression; the default is all."),
        value("partitions", "0,1,...", "The partitions of these topics; the default is all."),
        value(
            "topic-partitions",
            "PATTERN:RANGE,...",
            "Topics with partitions, such as a:0,b:1-3,c:2-; a range excludes its end.",
        ),
        value(
            "time",
            "TIME",
            "Milliseconds since 1970, or latest (-1, the default), earliest (-2), max-timestamp (-3), earliest-local (-4), \
             latest-tiered (-5), earliest-pending-upload (-6).",
        ),
        switch("exclude-internal-topics", "Omit the cluster's own topics."),
    ],
};

/// The times with a name, from −1 down.
const TIMES: [(&str, OffsetSpec); 6] = [
    ("latest", OffsetSpec::Latest),
    ("earliest", OffsetSpec::Earliest),
    ("max-timestamp", OffsetSpec::MaxTimestamp),
    ("earliest-local", OffsetSpec::EarliestLocal),
    ("latest-tiered", OffsetSpec::LatestTiered),
    ("earliest-pending-upload", OffsetSpec::EarliestPendingUpload),
];

/// Partitions of the topics that match.
type Rule = (TopicFilter, Vec<Range<i64>>);

const EVERY: Range<i64> = 0..i64::MAX;

pub(crate) fn run(words: &[String]) -> Outcome {
    let done = SYNTAX.parse(words).and_then(|options| {
        options.require(&[SERVER.name])?;
        connect::check_servers(&options)?;
        if options.has("topic-partitions") && options.count(&["topic", "partitions"]) > 0 {
            return Err(failed("--topic-partitions cannot be used with --topic or --partitions"));
        }
        let (spec, rules) = (spec(options.one("time")?.unwrap_or("latest"))?, rules(&options)?);
        let mut properties = connect::load_properties(options.one(COMMAND_CONFIG.name)?)?;
        properties.set("client.id", "GetOffsetShell");
        let admin = connect::admin_with(&options, properties)?;
        connect::run(print(
            &admin,
            &rules,
            spec,
            Internal::excluded_if(options.has("exclude-internal-topics")),
        ))
    });
    done.map_err(|stop| stop.caught(|exception| failed(format!("Error occurred: {}", exception.message))))
}

fn spec(text: &str) -> Outcome<OffsetSpec> {
    let number = text.parse::<i64>().ok();
    let named = TIMES.iter().zip(1_i64..).find(|((name, _), at)| *name == text || number == Some(-at));
    named.map(|((_, spec), _)| *spec).or(number.map(OffsetSpec::Timestamp)).ok_or_else(|| {
        failed(format!(
            "Malformed time argument {text}. Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or \
             earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified long format timestamp"
        ))
    })
}

fn rules(options: &Options) -> Outcome<Vec<Rule>> {
    if let Some(rules) = options.one("topic-partitions")? {
        return java::split(rules, ',').into_iter().map(rule).collect();
    }
    let topics = TopicFilter::new(options.one("topic")?.unwrap_or(".*"))?;
    let text = options.text("partitions")?;
    let partitions = match text {
        "" => Some(vec![EVERY]),
        _ => java::split(text, ',').into_iter().map(|index| index.parse::<i32>().ok().map(single)).collect(),
    };
    let malformed = || {
        failed(format!(
            "--partitions expects a comma separated list of numeric partition ids, but received: {text}"
        ))
    };
    Ok(vec![(topics, partitions.ok_or_else(malformed)?)])
}

fn single(index: i32) -> Range<i64> {
    i64::from(index)..i64::from(index) + 1
}

fn rule(text: &str) -> Outcome<Rule> {
    let (topics, partitions) = text.split_once(':').unwrap_or((text, ""));
    let index = |digits: &str| {
        digits.parse::<i32>().ok().filter(|_| digits.bytes().all(|byte| byte.is_ascii_digit()))
    };
    let bound =
        |digits: &str, open| if digits.is_empty() { Some(open) } else { index(digits).map(i64::from) };
    let range = match partitions.split_once('-') {
        None if partitions.is_empty() => Some(EVERY),
        None => index(partitions).map(single),
        Some((first, end)) => {
            bound(first, EVERY.start).zip(bound(end, EVERY.end)).map(|(first, end)| first..end)
        }
    };
    let invalid = || {
        Exception::new("org.apache.kafka.tools.TerseException", format!("Invalid rule specification: {text}"))
    };
    let range = range.ok_or_else(|| Stop::from(invalid().unchecked()))?;
    Ok((TopicFilter::new(if topics.is_empty() { ".*" } else { topics })?, vec![range]))
}

async fn print(admin: &Admin, rules: &[Rule], spec: OffsetSpec, internal: Internal) -> Outcome {
    let mut queries = BTreeMap::new();
    for topic in topic_filter::listed(admin, internal).await? {
        let ranges: Vec<_> =
            rules.iter().filter(|(topics, _)| topics.allows(&topic.name)).flat_map(|(_, all)| all).collect();
        let indexes = (0..topic.partitions as i32)
            .filter(|index| ranges.iter().any(|range| range.contains(&i64::from(*index))));
        queries.extend(indexes.map(|index| (TopicPartition::new(topic.name.as_str(), index), spec)));
    }
    if queries.is_empty() {
        return Err(failed("Could not match any topic-partitions with the specified filters"));
    }
    let mut listed = Vec::from_iter(admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await?);
    // As texts, so that partition 10 is before partition 2.
    listed.sort_by_cached_key(|(partition, _)| partition.to_string());
    for (it, outcome) in listed {
        match outcome.map(|found| found.offset) {
            Ok(Some(offset)) => say!("{}:{}:{offset}", it.topic, it.partition),
            Ok(None) => {}
            Err(error) => complain!(
                "Skip getting offsets for topic-partition {it} due to error: {}",
                Exception::from(&error)
            ),
        }
    }
    Ok(())
}
