//! Why (key 22000, our own), version 0: what a group, a partition or a transactional id waits for, for `milena why`; and what is wrong with the
//! partitions that a node leads, and where it looks for controllers, for `milena doctor`; and the records that a share group has in flight there;
//! and what the node knows about the storage of topics.
//!
//! Never advertised; a node without it closes the connection, as Apache Kafka does
//! (`docs/decisions/0013-a-private-api-for-why.md`). Broker listeners. Needs DESCRIBE on the group, topic, transactional id or
//! cluster, and on the topics of a transaction or a share group for those to be included. Errors, each with a message: GROUP_AUTHORIZATION_FAILED,
//! GROUP_ID_NOT_FOUND, NOT_COORDINATOR; TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER;
//! TRANSACTIONAL_ID_AUTHORIZATION_FAILED, TRANSACTIONAL_ID_NOT_FOUND; INVALID_REQUEST (no such kind of subject).

use broker::coordinators::groups::{GroupCoordinator, GroupWhyError};
use broker::coordinators::transactions::{TransactionCoordinator, TransactionWhyError};
use broker::partition::TierSummary;
use broker::{LogWhy, NodeWhy, PartitionWhy, PartitionWhyError, Partitions};
use group_coordinator::classic::GroupWhy;
use net::Request;
use protocol::private_messages::why_request::WhyRequest;
use protocol::private_messages::why_response::{Fact, RecordsInFlight, Wait, WhyResponse};
use transaction_coordinator::TransactionWhy;
use types::{ErrorCode, NodeId, PartitionIndex};
use waits::{Explanation, FactValue, FlightState, QueueReport, Report, TeamWait, TransactionWait};

use super::Handlers;
use crate::authorizer::{CLUSTER_DENIED, Operation, Resource};
use crate::exchange::{self, Handled};

/// `SubjectType` of a group.
const GROUP: i8 = 0;
/// `SubjectType` of a partition.
const PARTITION: i8 = 1;
/// `SubjectType` of a transactional id.
const TRANSACTIONAL_ID: i8 = 2;

/// `SubjectType` of the node that receives the request; the name is ignored.
const NODE: i8 = 3;
/// `SubjectType` of a share group in the partitions that this node leads.
const QUEUE: i8 = 4;
/// `SubjectType` of the storage of a topic; without a name, of all that are diskless or switching. Partition -1 stands for all.
const STORAGE: i8 = 5;

/// A report, or an error with its message.
type ReportResult = Result<Report, (ErrorCode, String)>;

/// Answers from memory. Nothing waits for a disk or another request.
pub(crate) fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let Handlers { broker, authorizer, .. } = handlers;
    let body: WhyRequest = exchange::decode(request)?;
    let may_describe = |resource: Resource<'_>| authorizer.allows(request, Operation::Describe, resource);
    let may_see = |topic: &str| {
        authorizer.would_allow(&request.connection, Operation::Describe, Resource::Topic(topic))
    };
    let is_of_cluster = body.subject_type == NODE || (body.subject_type == STORAGE && body.name.is_empty());
    let mut report = match body.subject_type {
        GROUP | QUEUE if !may_describe(Resource::Group(&body.name)) => {
            let message = "describing this group is not allowed".to_owned();
            Err((ErrorCode::GroupAuthorizationFailed, message))
        }
        GROUP => group(broker.groups(), &body.name, may_see),
        QUEUE => {
            return exchange::answer(
                &request.header,
                &queue_response(broker.share_groups().why(&body.name, may_see)),
            );
        }
        // As with Metadata, clients that may not describe a topic do not learn whether it exists.
        PARTITION | STORAGE if !is_of_cluster && !may_describe(Resource::Topic(&body.name)) => {
            let message = "describing this topic is not allowed".to_owned();
            Err((ErrorCode::TopicAuthorizationFailed, message))
        }
        PARTITION => partition(broker.partitions(), &body.name, PartitionIndex(body.partition)),
        TRANSACTIONAL_ID if !may_describe(Resource::TransactionalId(&body.name)) => {
            let message = "describing this transactional id is not allowed".to_owned();
            Err((ErrorCode::TransactionalIdAuthorizationFailed, message))
        }
        TRANSACTIONAL_ID => {
            // As with DescribeTransactions, partitions of topics that the client may not describe are omitted.
            transaction(broker.transactions(), &body.name, may_see)
        }
        NODE | STORAGE if is_of_cluster && !may_describe(Resource::Cluster) => {
            Err((ErrorCode::ClusterAuthorizationFailed, CLUSTER_DENIED.to_owned()))
        }
        NODE => Ok(node(handlers, may_see)),
        STORAGE => {
            let topic = (!is_of_cluster).then_some(body.name.as_str());
            let only = (body.partition >= 0).then_some(PartitionIndex(body.partition));
            Ok(broker
                .diskless()
                .map(|it| it.why(topic, only, broker.load_meter(), &may_see))
                .unwrap_or_default())
        }
        unknown => Err((ErrorCode::InvalidRequest, format!("unknown subject type {unknown}"))),
    };
    if let Ok(report) = &mut report {
        report.waits.extend(team_waits(handlers, &body, request).iter().map(Explanation::from));
    }
    exchange::answer(&request.header, &response(report))
}

fn team_waits(handlers: &Handlers, body: &WhyRequest, request: &Request) -> Vec<TeamWait> {
    let limits = handlers.broker.team_limits();
    match body.subject_type {
        _ if handlers.broker.metadata().image().teams.is_empty() => Vec::new(),
        PARTITION => limits.why_topic(&body.name, &handlers.visible_teams(request).0),
        GROUP => Vec::from_iter(limits.why_group(&body.name, &handlers.visible_teams(request).0)),
        _ => Vec::new(),
    }
}

fn group(groups: &GroupCoordinator, group_id: &str, may_see: impl Fn(&str) -> bool) -> ReportResult {
    match groups.why(group_id) {
        Ok(mut why) => {
            why.waits.iter_mut().for_each(|wait| wait.hide(&may_see));
            Ok(group_report(why))
        }
        Err(GroupWhyError::NotLoaded(wait)) => Ok(only(Explanation::from(&*wait))),
        Err(error @ GroupWhyError::NotFound) => Err((ErrorCode::GroupIdNotFound, error.to_string())),
        Err(error @ GroupWhyError::NotCoordinator) => Err((ErrorCode::NotCoordinator, error.to_string())),
    }
}

/// Nothing is known but this.
fn only(wait: Explanation) -> Report {
    Report { facts: Vec::new(), waits: vec![wait] }
}

fn group_report(why: GroupWhy) -> Report {
    let mut report = Report::default();
    report.text("state", why.state);
    match why.assignment_epoch {
        None => report.number("generation", i64::from(why.generation)),
        Some(assignment_epoch) => {
            report.number("group epoch", i64::from(why.generation));
            report.number("assignment epoch", i64::from(assignment_epoch));
        }
    }
    if let Some(leader) = why.leader {
        report.text("leader", leader);
    }
    report.list("members", why.members.iter().map(ToString::to_string));
    // Members of consumer groups do not wait by requests.
    if why.assignment_epoch.is_none() {
        report.number("waiting JoinGroup requests", count(why.parked_joins));
        report.number("waiting SyncGroup requests", count(why.parked_syncs));
    }
    report.waits = why.waits.iter().map(Explanation::from).collect();
    report
}

fn transaction(
    transactions: &TransactionCoordinator,
    transactional_id: &str,
    may_tell_of: impl Fn(&str) -> bool,
) -> ReportResult {
    match transactions.why(transactional_id) {
        Ok(mut why) => {
            for wait in &mut why.waits {
                if let TransactionWait::Open { partitions, .. }
                | TransactionWait::MarkersNotWritten { partitions, .. } = wait
                {
                    partitions.retain(|partition| may_tell_of(&partition.topic));
                }
            }
            Ok(transaction_report(&why))
        }
        Err(TransactionWhyError::NotLoaded(wait)) => Ok(only(Explanation::from(&wait))),
        Err(error @ TransactionWhyError::NotFound) => {
            Err((ErrorCode::TransactionalIdNotFound, error.to_string()))
        }
        Err(error @ TransactionWhyError::NotCoordinator) => {
            Err((ErrorCode::NotCoordinator, error.to_string()))
        }
    }
}

fn transaction_report(why: &TransactionWhy) -> Report {
    let mut report = Report::default();
    report.text("state", why.state.name());
    report.number("producer", why.producer.id.0);
    report.number("epoch", i64::from(why.producer.epoch.0));
    match why.timeout_ms {
        Some(timeout_ms) => report.number("timeout ms", timeout_ms),
        None => report.text("timeout ms", "none: an outer coordinator decides"),
    }
    report.number("last change, ms ago", why.updated_ago_ms);
    if let Some(expires_in_ms) = why.expires_in_ms {
        report.number("forgotten in ms", expires_in_ms);
    }
    report.waits = why.waits.iter().map(Explanation::from).collect();
    report
}

fn partition(partitions: &Partitions, topic: &str, index: PartitionIndex) -> ReportResult {
    partitions.why_partition(topic, index).map(|why| partition_report(&why)).map_err(|error| {
        let code = match error {
            PartitionWhyError::UnknownTopic | PartitionWhyError::UnknownPartition { .. } => {
                ErrorCode::UnknownTopicOrPartition
            }
            PartitionWhyError::LedElsewhere { .. } => ErrorCode::NotLeaderOrFollower,
        };
        (code, error.to_string())
    })
}

fn partition_report(why: &PartitionWhy) -> Report {
    let nodes = |nodes: &[NodeId]| nodes.iter().map(ToString::to_string).collect::<Vec<_>>();
    let mut report = Report::default();
    report.number("leader", i64::from(why.leader.unwrap_or(NodeId::NONE).0));
    report.number("leader epoch", i64::from(why.leader_epoch.0));
    report.list("replicas", nodes(&why.replicas));
    report.list("in-sync replicas", nodes(&why.isr));
    if let Some(log) = &why.log {
        log_facts(log, &mut report);
    }
    if let Some(tier) = &why.tier {
        tier_facts(tier, &mut report);
    }
    report.waits = why.waits.iter().map(Explanation::from).collect();
    report
}

fn node(Handlers { broker, tls, .. }: &Handlers, may_tell_of: impl Fn(&str) -> bool) -> Report {
    let NodeWhy { led, mut defects, stalled_journals, without_journal } = broker.partitions().why_node();
    defects.retain(|(partition, _)| may_tell_of(&partition.topic));
    let mut report = Report::default();
    report.number("partitions led", count(led));
    report.list("stalled journals", stalled_journals);
    report.list("directories without a journal", without_journal);
    let ends =
        tls.iter().filter_map(|(name, tls)| Some(format!("{} {name}", tls.certificate_expires_at_ms()?)));
    report.list("ends of certificates", ends);
    // Before the quorum is looked at: a purge is due before the image shows the lower level.
    let image = broker.metadata().image();
    let features = metadata::OWN_FEATURES.into_iter().filter(|name| image.features.level(name) > 0);
    report.list("features of Milena", features.map(str::to_owned));
    report.list(
        "nodes that ignore teams",
        image.cluster.nodes_without(metadata::TEAMS).filter(|_| !image.teams.is_empty()),
    );
    report.number("remote stores", broker.tiered_storage().is_some().into());
    // Without a leader of the quorum, nobody answers DescribeQuorum, which names them otherwise.
    let quorum = broker.controller().quorum();
    let controllers = quorum.voters.iter().filter_map(|voter| {
        let (_, endpoint) = voter.endpoints.iter().next()?;
        Some(format!("{} {endpoint}", voter.key.id))
    });
    report.list("controllers", controllers);
    report.number("purges of the metadata log", quorum.is_purging.into());
    let explained = defects.iter().map(|(partition, defect)| (partition.clone(), Explanation::from(defect)));
    report.waits = Explanation::together(explained);
    report
}

fn log_facts(log: &LogWhy, report: &mut Report) {
    let bytes = |bytes| i64::try_from(bytes).unwrap_or(i64::MAX);
    report.number("log start offset", log.log_start.0);
    if let Some(local_start) = log.local_start {
        report.number("local log start offset", local_start.0);
    }
    report.number("last stable offset", log.last_stable.0);
    report.number("high watermark", log.high_watermark.0);
    report.number("log end offset", log.log_end.0);
    report.number("flushed up to offset", log.flushed.0);
    if log.durable_end > log.flushed {
        report.number("in the journal up to offset", log.durable_end.0);
    }
    report.number("unflushed bytes", bytes(log.unflushed_bytes));
    if let Some(unflushed_ms) = log.unflushed_ms {
        report.number("unflushed ms", unflushed_ms);
    }
    report.number("flush.messages", log.flush_messages);
    report.number("flush.ms", log.flush_ms);
    report.number("min.insync.replicas", i64::from(log.min_insync_replicas));
    report.number("size bytes", bytes(log.size_bytes));
    if log.storage_mode.may_have_pointers() || log.storage_mode.is_switching() {
        report.number("data bytes", bytes(log.data_bytes));
        report.text("storage mode", log.storage_mode.name());
    } else if log.local_start.is_none() {
        // Only here are the local segments those that the retention deletes.
        report.number("segments", count(log.segments));
    }
    if let Some(first_dirty) = log.first_dirty {
        report.number("compacted up to offset", first_dirty.unwrap_or(log.log_start).0);
    }
    report.number("open transactions", count(log.open_transactions));
    report.number("waiting produce requests", count(log.waiting_produces));
    report.number("waiting fetch requests", count(log.waiting_fetches));
}

fn tier_facts(tier: &TierSummary, report: &mut Report) {
    for (name, number) in [
        ("remote segments", tier.stored.segments),
        ("remote bytes", tier.stored.bytes),
        ("segments to copy", tier.to_copy.segments),
        ("bytes to copy", tier.to_copy.bytes),
        ("remote segments to delete", tier.to_delete.segments),
        ("remote write requests", tier.requests.writes),
        ("remote read requests", tier.requests.reads),
        ("uploaded bytes", tier.requests.uploaded_bytes),
        ("downloaded bytes", tier.requests.downloaded_bytes),
        ("monthly cost, in millionths", tier.monthly_cost),
    ] {
        report.number(name, i64::try_from(number).unwrap_or(i64::MAX));
    }
}

fn count(number: usize) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

fn response(report: ReportResult) -> WhyResponse {
    match report {
        Ok(report) => WhyResponse {
            facts: report.facts.into_iter().map(fact).collect(),
            waits: report.waits.into_iter().map(wait).collect(),
            ..Default::default()
        },
        Err((error, message)) => {
            WhyResponse { error_code: error.code(), error_message: Some(message), ..Default::default() }
        }
    }
}

fn queue_response(report: QueueReport) -> WhyResponse {
    let in_flight = report.in_flight.into_iter().map(|records| {
        let released = RecordsInFlight {
            topic: records.partition.topic.to_string(),
            partition: records.partition.partition.0,
            first_offset: records.offsets.start,
            end_offset: records.offsets.end,
            delivery_count: records.delivery_count,
            ..Default::default()
        };
        match records.state {
            FlightState::Locked { member_id, left_ms } => {
                RecordsInFlight { member_id: Some(member_id), lock_left_ms: left_ms, ..released }
            }
            FlightState::Released => released,
            FlightState::GivenUp => RecordsInFlight { is_given_up: true, ..released },
        }
    });
    WhyResponse {
        in_flight: in_flight.collect(),
        unlisted_records: report.unlisted_records,
        waits: report.waits.into_iter().map(wait).collect(),
        ..Default::default()
    }
}

fn fact(fact: waits::Fact) -> Fact {
    let (value_type, number, texts) = match fact.value {
        FactValue::Number(number) => (FactValue::NUMBER, number, Vec::new()),
        FactValue::Text(text) => (FactValue::TEXT, 0, vec![text]),
        FactValue::List(texts) => (FactValue::LIST, 0, texts),
    };
    Fact { name: fact.name.into_owned(), value_type, number, texts, ..Default::default() }
}

fn wait(wait: Explanation) -> Wait {
    Wait {
        code: wait.code.into_owned(),
        cause: wait.cause,
        evidence: wait.evidence,
        freed_by: wait.freed_by,
        left_ms: wait.left_ms.unwrap_or(-1),
        ..Default::default()
    }
}
