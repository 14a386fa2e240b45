//! The answer to a Fetch request.

use std::time::Duration;

use broker::delayed::FetchEntry;
use broker::fetch::{FetchResult, FetchService, records_bytes};
use broker::fetch_sessions::ResultSummary;
use broker::{AppliedMetadata, FetchDecision, TopicKey};
use io::FileRegion;
use net::{RequestHeader, Response};
use protocol::messages::fetch_response::{FetchResponse, FetchableTopicResponse, PartitionData};
use tokio::time::Instant;
use types::Uuid;

use super::Call;
use super::admission::is_refused_unread;
use super::outcome::{LEADERS_SINCE, PartitionOutcome};
use crate::broker::common::node_endpoints;
use crate::exchange;

impl Call {
    pub(super) fn respond(
        &mut self,
        metadata: &AppliedMetadata,
        fetch: &FetchService,
        header: &RequestHeader,
        listener: &str,
        read: (&[FetchEntry], Vec<FetchResult>),
    ) -> Response {
        let started_at = self.quota.is_some().then(Instant::now);
        let (response, wait) = self.response(metadata, fetch, header, listener, read);
        match (&self.quota, started_at) {
            (Some(quota), Some(at)) => quota.delayed(response, wait, self.occupied + at.elapsed()),
            _ => response,
        }
    }

    /// The response, and how long the consumer waits because of its bytes.
    fn response(
        &mut self,
        metadata: &AppliedMetadata,
        fetch: &FetchService,
        header: &RequestHeader,
        listener: &str,
        (entries, results): (&[FetchEntry], Vec<FetchResult>),
    ) -> (Response, Duration) {
        let mut wait = Duration::ZERO;
        if let Some(quota) = &self.quota {
            let records = results.iter().flatten().filter_map(|read| read.records.as_ref());
            match quota.record(records.map(|region| region.length).sum()) {
                FetchDecision::Send { wait: afterwards } => wait = afterwards,
                FetchDecision::Withhold { wait } => {
                    let session_id = fetch.sessions().skip(&mut self.context);
                    let response = FetchResponse { session_id, ..Default::default() };
                    return (encoded(header, &response, Vec::new()), wait);
                }
            }
        }
        fetch.note_sent(entries, &results, self.follower);
        if let Some(team) = &mut self.team {
            team.note_sent(
                entries.iter().map(|entry| &*entry.partition).zip(results.iter().map(records_bytes)),
            );
        }
        if let Some(meter) = &self.meter {
            meter.note_sent(entries, &results);
        }
        let mut results = results.into_iter();
        let mut outcomes: Vec<PartitionOutcome> = (self.refusals.iter())
            .map(|refusal| match refusal {
                Some((error, leader)) => PartitionOutcome::error(*error, *leader),
                None => PartitionOutcome::from(
                    results.next().expect("an entry for each partition without a refusal"),
                ),
            })
            .collect();
        if self.has_zone {
            outcomes.iter_mut().for_each(|outcome| outcome.leader = None);
        }
        let summaries: Vec<ResultSummary> = outcomes.iter().map(PartitionOutcome::summary).collect();
        let session = fetch.sessions().finish(&self.context, &summaries, fetch.uptime_ms());
        let mut response = FetchResponse {
            error_code: session.error.code(),
            session_id: session.session_id,
            ..Default::default()
        };
        let mut regions = Vec::new();
        let asked = self.context.partitions().iter().zip(&mut outcomes).zip(&session.listed);
        let mut listed: Vec<_> = asked.filter_map(|(one, is_listed)| is_listed.then_some(one)).collect();
        // Partitions that were not read come last, as in Apache Kafka.
        listed.sort_by_key(|(_, outcome)| is_refused_unread(outcome.error));
        for (partition, outcome) in listed {
            if let Some((leader, _)) = outcome.leader
                && header.api_version >= LEADERS_SINCE
                && self.follower.is_none()
            {
                node_endpoints::add_to_fetch(metadata, listener, leader, &mut response.node_endpoints);
            }
            let data = outcome.take_data(partition.key.partition, header.api_version, &mut regions);
            push(&mut response.responses, &partition.key.topic, data);
        }
        (encoded(header, &response, regions), wait)
    }
}

fn encoded(header: &RequestHeader, response: &FetchResponse, regions: Vec<FileRegion>) -> Response {
    exchange::respond(header, response, regions).unwrap_or_else(|error| {
        tracing::error!(code = "program-error", %error, "a Fetch response could not be encoded");
        Response::default()
    })
}

/// Adds a partition to its topic's list, if that is the last one: partitions keep their order.
fn push(topics: &mut Vec<FetchableTopicResponse>, key: &TopicKey, data: PartitionData) {
    let (topic, topic_id) = match key {
        TopicKey::Name(name) => (name.to_string(), Uuid::ZERO),
        TopicKey::Id(id) => (String::new(), *id),
    };
    match topics.last_mut() {
        Some(last) if last.topic == topic && last.topic_id == topic_id => last.partitions.push(data),
        _ => {
            let partitions = vec![data];
            topics.push(FetchableTopicResponse { topic, topic_id, partitions, ..Default::default() });
        }
    }
}
