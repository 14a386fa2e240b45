//! How far sinks and routers are behind. Without the brokers the lag is unknown, and the commands still work.

use std::collections::BTreeMap;

use client::admin::{Admin, FencedBrokers, OffsetSpec};
use client::consumer::IsolationLevel;
use java_pattern::LinearPattern;
use operations::connect::with_short_timeouts;
use operations::workers::connector::Connector;
use operations::workers::{Worker, segment};
use schemas::json::Json;
use terminal::failure::{Failure, FailureClass};
use types::{ErrorCode, TopicPartition};

use super::session::Session;

/// The lag of each of the connectors of one Connect cluster, in offsets. Warns if one cannot be read.
pub(crate) async fn of_all(session: &Session<'_>, connectors: &[Connector]) -> Vec<Option<i64>> {
    let mut lags = vec![None; connectors.len()];
    for (connector, lag) in connectors.iter().zip(&mut lags) {
        let Some(name) = connector.bus() else { continue };
        match connector.worker.get(&format!("/buses/{}", segment(name))).await {
            Ok(report) => *lag = report.get("lag").and_then(Json::as_i64),
            Err(failure) => {
                session.caller.warn(format!("the lag of a router is not known: {}", failure.each()[0].1));
                if failure.is_of_silent_cluster() {
                    break;
                }
            }
        }
    }
    let Some(sink) = connectors.iter().find(|it| it.group().is_some()) else { return lags };
    let admin = with_short_timeouts(&session.admin);
    let mut failure = check_cluster(&admin, &sink.worker).await.err();
    if failure.is_none() {
        for (connector, lag) in connectors.iter().zip(&mut lags) {
            match of_one(&admin, connector).await {
                Ok(found) => *lag = found.map(|it| it.lag).or(*lag),
                Err(last) => failure = Some(last),
            }
            if failure.as_ref().is_some_and(Failure::is_of_silent_cluster) {
                break;
            }
        }
    }
    if let Some(failure) = failure {
        session.caller.warn(format!("the lag of a sink is not known: {}", failure.each()[0].1));
    }
    lags
}

/// Fails if the worker uses another Kafka cluster than this command: groups and topics there may have the same names.
pub(crate) async fn check_cluster(admin: &Admin, worker: &Worker) -> Result<(), Failure> {
    let own = admin.describe_cluster(FencedBrokers::Excluded).await?.cluster_id;
    if worker.kafka_cluster_id().await? == own {
        return Ok(());
    }
    Err(worker.failure(FailureClass::Usage, &"it uses another Kafka cluster: name its brokers with -b"))
}

/// The topics to which a sink subscribes now, and its lag in them. Its group may also have offsets in former topics.
pub(crate) struct Subscription {
    pub(crate) topics: Vec<String>,
    pub(crate) lag: i64,
}

/// `None` unless this is a sink of this cluster. A partition without a committed offset counts from its beginning, where sinks start.
#[io::boxed]
pub(crate) async fn of_one(admin: &Admin, connector: &Connector) -> Result<Option<Subscription>, Failure> {
    let is_here = connector.setting("consumer.override.bootstrap.servers").is_none();
    let Some(group) = connector.group().filter(|_| is_here) else { return Ok(None) };
    let committed = admin.list_group_offsets(&group).await?;
    let pattern = connector.setting("topics.regex").and_then(|pattern| LinearPattern::new(pattern).ok());
    let mut topics = match (connector.listed_topics(), pattern) {
        (listed, _) if !listed.is_empty() => listed,
        (_, Some(pattern)) => {
            let all = admin.list_topics().await?.into_iter().filter(|topic| !topic.is_internal);
            all.map(|topic| topic.name).filter(|name| pattern.matches(name)).collect()
        }
        _ if committed.is_empty() => return Ok(None),
        _ => committed.keys().map(|partition| partition.topic.to_string()).collect(),
    };
    topics.sort();
    topics.dedup();
    let mut partitions = Vec::new();
    for topic in admin.describe_topics(&topics).await?.into_values() {
        let topic = match topic {
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => continue,
            topic => topic?,
        };
        partitions
            .extend(topic.partitions.iter().map(|it| TopicPartition::new(topic.name.as_str(), it.index.0)));
    }
    let mut lag = 0_i64;
    for (spec, sign) in [(OffsetSpec::Earliest, -1), (OffsetSpec::Latest, 1)] {
        let asked: BTreeMap<_, _> = partitions.iter().map(|it| (it.clone(), spec)).collect();
        for (partition, listed) in admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await? {
            let offset = listed?.offset.max(committed.get(&partition).map(|it| it.offset));
            lag = lag.wrapping_add(offset.map_or(0, |it| it.0).wrapping_mul(sign));
        }
    }
    Ok(Some(Subscription { topics, lag }))
}
