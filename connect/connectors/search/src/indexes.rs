//! Creates indexes and data streams, and gives a mapping to those that have none. Several tasks can do this at the same time.

use std::collections::BTreeSet;

use bytes::Bytes;
use connect_model::Schema;
use connector::Fault;
use http_service::escaped;
use serde_json::{Value, json};
use web::client::{Method, Response};

use crate::action::Action;
use crate::cluster::Cluster;
use crate::document;
use crate::naming::Naming;
use crate::outcome::Answer;
use crate::rules::{Rules, Template};

const KNOWN_MAX: usize = 10_000;

/// The indexes that a task has prepared.
#[derive(Clone, Default)]
pub(crate) struct Indexes {
    existing: BTreeSet<String>,
    mapped: BTreeSet<String>,
}

impl Indexes {
    pub(crate) async fn prepare(
        &mut self,
        cluster: &Cluster,
        rules: &Rules,
        action: &Action,
    ) -> Result<(), Fault> {
        if self.existing.len() > KNOWN_MAX {
            *self = Self::default();
        }
        let index = Index { cluster, rules, name: &action.index };
        if !self.existing.contains(index.name) {
            index.create().await?;
            self.existing.insert(index.name.into());
        }
        if let Some(schema) = action.schema.as_ref().filter(|_| !self.mapped.contains(index.name)) {
            index.map(schema).await?;
            self.mapped.insert(index.name.into());
        }
        Ok(())
    }
}

struct Index<'a> {
    cluster: &'a Cluster,
    rules: &'a Rules,
    name: &'a str,
}

impl Index<'_> {
    async fn create(&self) -> Result<(), Fault> {
        let path = format!("/{}", escaped(self.name));
        if self.exists(&path).await? {
            return Ok(());
        }
        if let Naming::Existing(_) = self.rules.naming {
            let cause =
                format!("{} has no index, alias or data stream {}", self.cluster.node().name(), self.name);
            return Err(Fault::lasting(cause, "create it, then restart"));
        }
        let Some(stream) = &self.rules.stream else { return self.put(&path, None).await };
        let needs_template = match &stream.template {
            Some(Template::Named(name)) => {
                !self.exists(&format!("/_index_template/{}", escaped(name))).await?
            }
            Some(Template::OfStream) => true,
            None => false,
        };
        // Each data stream gets its own: tasks that added patterns to a shared template would undo each other's changes.
        if needs_template {
            let path = format!("/_index_template{path}-connector-data-stream-template");
            let mut body = json!({"index_patterns": [self.name], "priority": 200, "data_stream": {}});
            // Only OpenSearch has this member.
            if stream.field != "@timestamp" {
                body["data_stream"]["timestamp_field"] = json!({"name": *stream.field});
            }
            if !self.exists(&path).await? {
                self.put(&path, Some(body)).await?;
            }
        }
        self.put(&format!("/_data_stream{path}"), None).await
    }

    /// A mapping from a person or from a template stays as it is.
    async fn map(&self, schema: &Schema) -> Result<(), Fault> {
        let path = format!("/{}/_mapping", escaped(self.name));
        let answer = self.cluster.send(Method::GET, &path, Vec::new()).await?;
        self.check(&answer)?;
        let indexes: serde_json::Map<_, _> = serde_json::from_slice(answer.body()).unwrap_or_default();
        let is_ordinary = |field: &str| self.rules.stream.as_ref().is_none_or(|stream| stream.field != field);
        let has_mapping = |index: &Value| {
            let fields = index["mappings"]["properties"].as_object();
            fields.is_some_and(|fields| fields.keys().any(|field| is_ordinary(field)))
                || index["mappings"]["dynamic_templates"].is_array()
        };
        if indexes.values().any(has_mapping) {
            return Ok(());
        }
        let mut mapping = document::mapping(schema, self.rules.maps);
        mapping["properties"]
            .as_object_mut()
            .expect("the schema is a struct")
            .retain(|field, _| is_ordinary(field));
        self.put(&path, Some(mapping)).await
    }

    async fn exists(&self, path: &str) -> Result<bool, Fault> {
        let answer = self.cluster.send(Method::HEAD, path, Vec::new()).await?;
        if answer.status() == 404 { Ok(false) } else { self.check(&answer).map(|()| true) }
    }

    async fn put(&self, path: &str, body: Option<Value>) -> Result<(), Fault> {
        let body = body.map(|body| body.to_string().into_bytes()).unwrap_or_default();
        self.check(&self.cluster.send(Method::PUT, path, body).await?)
    }

    /// These requests contain no values of records, so the reason can be shown.
    fn check(&self, answer: &Response<Bytes>) -> Result<(), Fault> {
        let error = Answer::read(answer.body()).error;
        if answer.status().is_success() || error.kind == "resource_already_exists_exception" {
            return Ok(());
        }
        let refusal = self.cluster.node().refusal_of(answer);
        let Some(reason) = error.reason.filter(|_| answer.status() == 400) else { return Err(refusal) };
        let cause = format!("{} for {}: {reason:.500}", refusal.cause, self.name);
        Err(Fault::lasting(
            cause,
            "create the index with a mapping, or a template for the data stream, then restart",
        ))
    }
}
