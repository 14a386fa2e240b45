//! Every route, with its handler and what the OpenAPI description says about it.

use io::BoxFuture;
use web_api::Method;

use crate::call::{Answer, Call};
use crate::settings::Settings;
use crate::{messages, v2, v3};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Api {
    Description,
    Messages,
    V2,
    V3,
}

pub(crate) struct Route {
    /// `METHOD PATH?NAME&NAME`.
    line: &'static str,
    /// `None` for the description, which is made from this table.
    pub(crate) handler: Option<fn(Call) -> BoxFuture<'static, Answer>>,
    /// `REQUEST > STATUS RESPONSE, STATUS`, with the names of bodies in `openapi/shapes.txt`.
    pub(crate) bodies: &'static str,
    pub(crate) summary: &'static str,
}

impl Route {
    pub(crate) fn method(&self) -> Method {
        self.words().next().and_then(|word| word.parse().ok()).expect("a route has a method")
    }

    pub(crate) fn path(&self) -> &'static str {
        self.words().nth(1).expect("a route has a path")
    }

    /// The names of the parameters in the query.
    pub(crate) fn query(&self) -> impl Iterator<Item = &'static str> {
        self.words().skip(2)
    }

    fn words(&self) -> impl Iterator<Item = &'static str> {
        self.line.split([' ', '?', '&'])
    }
}

/// The routes that these settings switch on.
pub(crate) fn enabled(settings: &Settings) -> impl Iterator<Item = (Api, &'static Route)> + use<> {
    let tables = [
        (true, Api::Description, DESCRIPTION),
        (settings.has_messages, Api::Messages, MESSAGES),
        (settings.has_v2, Api::V2, V2),
        (settings.has_v3, Api::V3, V3),
    ];
    tables
        .into_iter()
        .filter(|(is_on, ..)| *is_on)
        .flat_map(|(_, api, all)| all.iter().map(move |route| (api, route)))
}

macro_rules! table {
    ($($line:literal, $handler:path, $bodies:literal, $summary:literal;)+) => {
        &[$(Route { line: $line, handler: Some(|call| Box::pin($handler(call))), bodies: $bodies, summary: $summary }),+]
    };
}

static DESCRIPTION: &[Route] = &[Route {
    line: "GET /openapi.json",
    handler: None,
    bodies: "200 Object",
    summary: "Get this description",
}];

static MESSAGES: &[Route] = table! {
    "POST /topics/{topic}/messages?key&key_base64&partition&timestamp&lines&schema&subject&message&key_schema&key_subject&key_message&formats_and_defaults&normalize_keys",
        messages::write::write, "NewMessage > 200 Written", "Write the body as one value, or a record for each line";
    "GET /topics/{topic}/messages?from&after&partition&limit&wait&isolation&schema&encoding&group",
        messages::read::read, "200 Line", "Read records as JSON lines or as server-sent events";
    "POST /groups/{group}/ack", messages::ack::acknowledge, "Receipts > 204, 409 Failures", "Acknowledge records of a share group";
};

static V2: &[Route] = table! {
    "GET /", v2::metadata::root, "200 Object", "Check that the server responds";
    "POST /", v2::metadata::root, "200 Object", "Check that the server takes requests";
    "GET /brokers", v2::metadata::brokers, "200 BrokerIds", "List the brokers";
    "GET /topics", v2::metadata::topics, "200 Names", "List the topics";
    "GET /topics/{topic}", v2::metadata::topic, "200 V2Topic", "Get a topic";
    "POST /topics/{topic}", v2::produce::produce, "V2NewRecords > 200 V2Written, 403 Object", "Write records";
    "GET /topics/{topic}/partitions", v2::metadata::partitions, "200 V2Partitions", "List the partitions";
    "GET /topics/{topic}/partitions/{partition}", v2::metadata::partition, "200 V2Partition", "Get a partition";
    "POST /topics/{topic}/partitions/{partition}",
        v2::produce::produce, "V2NewRecords > 200 V2Written, 403 Object", "Write records to a partition";
    "GET /topics/{topic}/partitions/{partition}/offsets", v2::metadata::offsets, "200 V2Bounds", "Get the offsets of a partition";
    "POST /consumers/{group}", v2::instance::create, "NewInstance > 200 Instance", "Create a consumer instance";
    "DELETE /consumers/{group}/instances/{instance}", v2::instance::delete, "204", "Delete an instance";
    "POST /consumers/{group}/instances/{instance}/subscription", v2::subscription::subscribe, "Subscription > 204", "Subscribe";
    "GET /consumers/{group}/instances/{instance}/subscription", v2::subscription::topics, "200 Subscription", "Get the subscription";
    "DELETE /consumers/{group}/instances/{instance}/subscription", v2::subscription::unsubscribe, "204", "Unsubscribe";
    "POST /consumers/{group}/instances/{instance}/assignments", v2::subscription::assign, "Assigned > 204", "Assign partitions";
    "GET /consumers/{group}/instances/{instance}/assignments", v2::subscription::assignment, "200 Assigned", "Get the assigned partitions";
    "GET /consumers/{group}/instances/{instance}/records?timeout&max_bytes", v2::records::poll, "200 V2Records", "Read records";
    "POST /consumers/{group}/instances/{instance}/offsets", v2::offsets::commit, "Offsets > 200 Names", "Commit processed records";
    "GET /consumers/{group}/instances/{instance}/offsets", v2::offsets::committed, "Assigned > 200 Offsets", "Get committed offsets";
    "POST /consumers/{group}/instances/{instance}/positions", v2::offsets::seek, "Positions > 204", "Seek";
    "POST /consumers/{group}/instances/{instance}/positions/beginning",
        v2::offsets::seek_to_beginning, "Assigned > 204", "Seek to the beginning";
    "POST /consumers/{group}/instances/{instance}/positions/end", v2::offsets::seek_to_end, "Assigned > 204", "Seek to the end";
};

static V3: &[Route] = table! {
    "GET /v3/clusters", v3::cluster::get, "200 ClusterList", "List the one cluster";
    "GET /v3/clusters/{cluster}", v3::cluster::get, "200 Cluster", "Get the cluster";
    "GET /v3/clusters/{cluster}/acls?resource_type&resource_name&pattern_type&principal&host&operation&permission",
        v3::acls::search, "200 AclList", "Search ACLs";
    "DELETE /v3/clusters/{cluster}/acls?resource_type&resource_name&pattern_type&principal&host&operation&permission",
        v3::acls::delete, "200 Acls", "Delete ACLs";
    "POST /v3/clusters/{cluster}/acls", v3::acls::create, "Acl > 201", "Create an ACL";
    "POST /v3/clusters/{cluster}/acls:batch", v3::acls::create_batch, "Acls > 201", "Create ACLs";
    "GET /v3/clusters/{cluster}/broker-configs", v3::configs::get, "200 ConfigList", "List the settings of the cluster";
    "POST /v3/clusters/{cluster}/broker-configs:alter", v3::configs::alter, "ConfigChanges > 204", "Change settings of the cluster";
    "GET /v3/clusters/{cluster}/broker-configs/{name}", v3::configs::get, "200 Config", "Get a setting of the cluster";
    "PUT /v3/clusters/{cluster}/broker-configs/{name}", v3::configs::set, "ConfigValue > 204", "Change a setting of the cluster";
    "DELETE /v3/clusters/{cluster}/broker-configs/{name}", v3::configs::reset, "204", "Reset a setting of the cluster";
    "GET /v3/clusters/{cluster}/brokers", v3::cluster::brokers, "200 BrokerList", "List the brokers";
    "GET /v3/clusters/{cluster}/brokers/-/configs", v3::configs::of_all_brokers, "200 ConfigList", "List the settings of all brokers";
    "GET /v3/clusters/{cluster}/brokers/{broker}", v3::cluster::brokers, "200 Broker", "Get a broker";
    "GET /v3/clusters/{cluster}/brokers/{broker}/configs", v3::configs::get, "200 ConfigList", "List the settings of a broker";
    "POST /v3/clusters/{cluster}/brokers/{broker}/configs:alter", v3::configs::alter, "ConfigChanges > 204", "Change settings of a broker";
    "GET /v3/clusters/{cluster}/brokers/{broker}/configs/{name}", v3::configs::get, "200 Config", "Get a setting of a broker";
    "PUT /v3/clusters/{cluster}/brokers/{broker}/configs/{name}", v3::configs::set, "ConfigValue > 204", "Change a setting of a broker";
    "DELETE /v3/clusters/{cluster}/brokers/{broker}/configs/{name}", v3::configs::reset, "204", "Reset a setting of a broker";
    "GET /v3/clusters/{cluster}/brokers/{broker}/partition-replicas",
        v3::partitions::replicas_of_broker, "200 ReplicaList", "List the replicas of a broker";
    "GET /v3/clusters/{cluster}/consumer-groups", v3::groups::all, "200 GroupList", "List the groups";
    "GET /v3/clusters/{cluster}/consumer-groups/{group}", v3::groups::get, "200 Group", "Get a group";
    "GET /v3/clusters/{cluster}/consumer-groups/{group}/consumers", v3::groups::consumers, "200 ConsumerList", "List the members";
    "GET /v3/clusters/{cluster}/consumer-groups/{group}/consumers/{consumer}", v3::groups::consumers, "200 Consumer", "Get a member";
    "GET /v3/clusters/{cluster}/consumer-groups/{group}/consumers/{consumer}/assignments",
        v3::groups::assignments, "200 AssignmentList", "List the partitions of a member";
    "GET /v3/clusters/{cluster}/consumer-groups/{group}/consumers/{consumer}/assignments/{topic}/partitions/{partition}",
        v3::groups::assignments, "200 Assignment", "Get a partition of a member";
    "GET /v3/clusters/{cluster}/consumer-groups/{group}/lag-summary", v3::lags::summary, "200 LagSummary", "Get the lag of a group";
    "GET /v3/clusters/{cluster}/consumer-groups/{group}/lags", v3::lags::get, "200 LagList", "List the lags";
    "GET /v3/clusters/{cluster}/consumer-groups/{group}/lags/{topic}/partitions/{partition}",
        v3::lags::get, "200 Lag", "Get the lag in a partition";
    "GET /v3/clusters/{cluster}/topics?include_authorized_operations", v3::topics::get, "200 TopicList", "List the topics";
    "POST /v3/clusters/{cluster}/topics", v3::topics::create, "NewTopic > 201 Topic, 200 Topic", "Create a topic";
    "GET /v3/clusters/{cluster}/topics/-/configs", v3::configs::of_all_topics, "200 ConfigList", "List the settings of all topics";
    "POST /v3/clusters/{cluster}/topics/-/configs:alter",
        v3::configs::alter_topics, "TopicsChanges > 204, 207 Failures", "Change settings of several topics";
    "GET /v3/clusters/{cluster}/topics/-/partitions/-/reassignment",
        v3::partitions::reassignments, "200 ReassignmentList", "List all reassignments";
    "GET /v3/clusters/{cluster}/topics/{topic}?include_authorized_operations", v3::topics::get, "200 Topic", "Get a topic";
    "PATCH /v3/clusters/{cluster}/topics/{topic}", v3::topics::grow, "PartitionCount > 200 Topic", "Add partitions";
    "DELETE /v3/clusters/{cluster}/topics/{topic}", v3::topics::delete, "204", "Delete a topic";
    "GET /v3/clusters/{cluster}/topics/{topic}/configs", v3::configs::get, "200 ConfigList", "List the settings of a topic";
    "POST /v3/clusters/{cluster}/topics/{topic}/configs:alter", v3::configs::alter, "ConfigChanges > 204", "Change settings of a topic";
    "GET /v3/clusters/{cluster}/topics/{topic}/configs/{name}", v3::configs::get, "200 Config", "Get a setting of a topic";
    "PUT /v3/clusters/{cluster}/topics/{topic}/configs/{name}", v3::configs::set, "ConfigValue > 204", "Change a setting of a topic";
    "DELETE /v3/clusters/{cluster}/topics/{topic}/configs/{name}", v3::configs::reset, "204", "Reset a setting of a topic";
    "GET /v3/clusters/{cluster}/topics/{topic}/partitions", v3::partitions::get, "200 PartitionList", "List the partitions";
    "GET /v3/clusters/{cluster}/topics/{topic}/partitions/-/reassignment",
        v3::partitions::reassignments, "200 ReassignmentList", "List the reassignments of a topic";
    "GET /v3/clusters/{cluster}/topics/{topic}/partitions/{partition}", v3::partitions::get, "200 Partition", "Get a partition";
    "GET /v3/clusters/{cluster}/topics/{topic}/partitions/{partition}/offset?offset_type",
        v3::partitions::offsets, "200 Bounds", "Get the offsets of a partition";
    "GET /v3/clusters/{cluster}/topics/{topic}/partitions/{partition}/reassignment",
        v3::partitions::reassignments, "200 Reassignment", "Get a reassignment";
    "GET /v3/clusters/{cluster}/topics/{topic}/partitions/{partition}/replicas",
        v3::partitions::replicas, "200 ReplicaList", "List the replicas";
    "GET /v3/clusters/{cluster}/topics/{topic}/partitions/{partition}/replicas/{broker}",
        v3::partitions::replicas, "200 Replica", "Get a replica";
    "POST /v3/clusters/{cluster}/topics/{topic}/records", v3::produce::stream, "NewRecord > 200 Report", "Write a stream of records";
    "POST /v3/clusters/{cluster}/topics/{topic}/records:batch", v3::produce::batch, "NewBatch > 207 Reports", "Write a batch of records";
};
