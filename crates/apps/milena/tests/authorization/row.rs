//! A request, the authorizations that it needs, and its answers.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use protocol::api::Api;
use protocol::{Message, Reader, Writer, frame};
use types::ErrorCode;

use crate::authorization::node::TestNode;
use crate::authorization::policy::Denying;
use crate::authorization::token_rows;

/// The operations on a topic (KIP-430).
const OF_TOPIC: &[&str] =
    &["Read", "Write", "Create", "Delete", "Alter", "Describe", "DescribeConfigs", "AlterConfigs"];
/// The operations on the cluster.
const OF_CLUSTER: &[&str] =
    &["Create", "Alter", "Describe", "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite"];

/// The content of an answer, with one entry for each item.
type InWords = dyn Fn(&TestNode, i16, Bytes) -> Vec<String>;

/// The request at a version; `None` if the version cannot express it.
type AtVersion = dyn Fn(&TestNode, i16) -> Option<Bytes>;

/// A row of the table.
pub struct Row {
    pub api: i16,
    pub version: i16,
    what: &'static str,
    request: Box<AtVersion>,
    told: Box<InWords>,
    /// The authorizations that the handler checks if everything is allowed.
    pub asks: &'static [&'static str],
    /// Resources, such as `topic t`, whose allowed operations are in the answer: each operation is checked.
    pub operations_of: Vec<&'static str>,
    /// The answer in this case, which shows that the request is valid.
    pub allowed: &'static str,
    pub denials: Vec<Denial>,
    /// Whether the node has a group coordinator before the request.
    has_groups: bool,
    /// Whether there is an open transaction before the request.
    has_transactions: bool,
}

/// Denied authorizations, and the answers.
pub struct Denial {
    pub questions: &'static [&'static str],
    pub told: &'static str,
}

impl Row {
    /// A request of type `Q`. The function converts its answer `A` into text, with one entry for each item.
    pub fn new<Q: Message, A: Message>(
        api: i16,
        version: i16,
        what: &'static str,
        request: impl Fn(&TestNode) -> Q + 'static,
        told: impl Fn(&TestNode, A) -> Vec<String> + 'static,
    ) -> Self {
        let encode = move |node: &TestNode, version| {
            let mut writer = Writer::new();
            request(node).encode(&mut writer, version).ok()?;
            Some(writer.into_bytes())
        };
        let told = move |node: &TestNode, version, answer| told(node, decode::<A>(api, version, answer));
        let (request, told) = (Box::new(encode), Box::new(told));
        Self {
            api,
            version,
            what,
            request,
            told,
            asks: &[],
            operations_of: Vec::new(),
            allowed: "",
            denials: Vec::new(),
            has_groups: false,
            has_transactions: false,
        }
    }

    pub fn with_groups(mut self) -> Self {
        self.has_groups = true;
        self
    }

    pub fn with_transactions(mut self) -> Self {
        self.has_transactions = true;
        self
    }

    pub fn allowed(mut self, asks: &'static [&'static str], told: &'static str) -> Self {
        (self.asks, self.allowed) = (asks, told);
        self
    }

    pub fn and_operations_of(mut self, resource: &'static str) -> Self {
        self.operations_of.push(resource);
        self
    }

    pub fn denied(mut self, questions: &'static [&'static str], told: &'static str) -> Self {
        self.denials.push(Denial { questions, told });
        self
    }

    /// All authorizations of a request that may do everything.
    pub fn expected_questions(&self) -> BTreeSet<String> {
        let operations = self.operations_of.iter().flat_map(|resource| {
            let of_resource = if *resource == "cluster" { OF_CLUSTER } else { OF_TOPIC };
            of_resource.iter().map(move |operation| format!("{operation} {resource}"))
        });
        self.asks.iter().map(|question| (*question).to_owned()).chain(operations).collect()
    }

    pub fn title(&self) -> String {
        let name = Api::by_key(self.api).map_or("unknown", |api| api.name);
        format!("{name} v{} {}", self.version, self.what)
    }

    pub fn body(&self, node: &TestNode) -> Bytes {
        (self.request)(node, self.version).expect("the request fits its version")
    }

    /// The answer of a node at another version of the API; `None` if this version cannot express the request.
    pub async fn told_at(&self, node: &TestNode, version: i16) -> Option<String> {
        let body = (self.request)(node, version)?;
        Some(self.in_words(node, version, node.ask(self.api, version, body).await))
    }

    fn in_words(&self, node: &TestNode, version: i16, answer: Option<Bytes>) -> String {
        let Some(answer) = answer else { return "connection closed".to_owned() };
        let mut told = (self.told)(node, version, answer);
        told.sort();
        told.join(", ")
    }

    /// The answer of a new node, and the authorizations that it checks, if these are denied.
    pub async fn run(&self, denied: &[&'static str]) -> (String, Vec<String>) {
        let mut node = TestNode::start().await;
        if self.has_groups {
            node.find_coordinator().await;
        }
        if self.has_transactions {
            node.begin_transaction().await;
        }
        if token_rows::APIS.contains(&self.api) {
            node.create_token().await;
        }
        let body = self.body(&node);
        let policy = Arc::new(Denying::new(denied));
        node.obey(policy.clone());
        let answer = node.ask(self.api, self.version, body).await;
        (self.in_words(&node, self.version, answer), policy.asked())
    }
}

/// Decodes an answer.
pub fn decode<A: Message>(api: i16, version: i16, answer: Bytes) -> A {
    let mut reader = Reader::new(answer);
    frame::decode_response_header(&mut reader, api, version).expect("the answer has a header");
    let message = A::decode(&mut reader, version).expect("the answer is one of its version");
    reader.finish().expect("nothing follows the answer");
    message
}

/// The name of an error code.
pub fn name(code: i16) -> &'static str {
    ErrorCode::from_code(code).map_or("no such code", ErrorCode::name)
}
