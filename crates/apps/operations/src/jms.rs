//! From a command line to the reports of active JMS servers.

use clap::{Args, ValueHint};
use client::admin::{Admin, FencedBrokers};
use connection::services::{AMQP, Survey};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::Value;

use crate::arguments::ClusterArguments;
use crate::caller::Caller;
use crate::registry::{self, Registry};
use crate::services::ServiceKind;
use crate::workers::json::{count, item};
use crate::workers::{Worker, WorkerSettings, items, text};
use crate::{connect, rights};

pub(crate) const KIND: ServiceKind = ServiceKind {
    name: AMQP,
    title: "the AMQP server",
    code: "jms",
    option: "--amqp",
    topic: "_amqp_state",
    default_port: 15672,
    cluster_id: ("/destinations", &["cluster_id"]),
    sign: "/health",
};

/// How to reach the servers.
#[derive(Args, Clone, Debug)]
pub struct ServerArguments {
    /// The HTTP API of each server, separated by commas [default: those that the cluster knows, else port 15672 of the first broker].
    #[arg(long, value_name = "URL", value_delimiter = ',', value_hint = ValueHint::Url, help_heading = "Cluster")]
    pub amqp: Vec<String>,
}

/// A queue, a topic, or a subscription with a name.
pub struct Entry {
    /// The active server that reported it.
    pub server: Worker,
    /// As `milena jms list` shows it.
    pub name: String,
    /// `queue`, `topic` or `subscription`.
    pub kind: &'static str,
    /// The server's report on its queue or topic.
    pub destination: Json,
    /// Null for a topic.
    pub subscription: Json,
}

/// The settings for all servers that a cluster knows, active or not. `client` has the settings of a client of that cluster.
pub fn announced(survey: &Survey, client: Vec<(String, String)>) -> WorkerSettings {
    WorkerSettings::announced(
        &Vec::from_iter(survey.groups(AMQP).concat().into_iter().map(|it| vec![it])),
        client,
    )
    .of(&KIND)
}

async fn find(
    named: &ServerArguments,
    admin: &Admin,
    cluster: &ClusterArguments,
) -> Result<Vec<Worker>, Failure> {
    let (brokers, file) = (connect::addresses(cluster)?, || registry::of_file(cluster).unwrap_or_default());
    let settings = match Survey::take(admin).await? {
        _ if named.amqp.iter().any(|url| url.starts_with("amqp")) => {
            return Err(Failure::usage(
                "jms",
                "--amqp names the HTTP API of a server, such as http://localhost:15672",
            ));
        }
        _ if !named.amqp.is_empty() => WorkerSettings::new(named.amqp.clone(), file()).of(&KIND),
        survey if !survey.groups(AMQP).is_empty() => announced(&survey, file()),
        survey => match survey.services.iter().find(|it| it.listed.kind == AMQP) {
            Some(absent) => {
                return Err(Failure::runtime("jms", crate::services::absence(absent)).about(KIND.title));
            }
            // Nobody has named this address, so it gets no login.
            None => WorkerSettings::new(KIND.guesses(&brokers).take(1).collect(), Vec::new()).of(&KIND),
        },
    };
    settings.workers(Registry::of, &brokers, cluster.timeout)
}

/// The entries of all groups of servers.
///
/// # Errors
/// If a group has no active server that answers, because a list without its entries would look complete.
pub(crate) async fn ask(servers: &[Worker], admin: &Admin) -> Result<Vec<Entry>, Failure> {
    let cluster_id = admin.describe_cluster(FencedBrokers::Excluded).await?.cluster_id;
    let (mut entries, mut active, mut others) = (Vec::new(), Vec::new(), Vec::new());
    for server in servers {
        let report = match server.get("/destinations").await {
            Ok(report) => report,
            Err(failure) => {
                others.push((None, failure));
                continue;
            }
        };
        let (group, refusal) = (text(&report, "group").to_owned(), |reason: &str| {
            Failure::runtime("jms", format!("{}: {reason}", server.url()))
        });
        match text(&report, "state") {
            "active" if text(&report, "cluster_id") != cluster_id => {
                return Err(refusal("this server belongs to another cluster"));
            }
            "active" | "unused" => active.push(group),
            state => others.push((
                Some(group),
                refusal(&format!("this server is {state}, not active: {}", text(&report, "message"))),
            )),
        }
        entries.extend(
            items(&report, "destinations").iter().flat_map(|destination| entries_of(server, destination)),
        );
    }
    // A server that does not answer may be a standby.
    let lacks_active =
        |group: &Option<String>| group.as_ref().map_or(active.is_empty(), |group| !active.contains(group));
    Failure::of_all(others.into_iter().filter(|(group, _)| lacks_active(group)).map(|it| it.1))
        .map(|()| entries)
}

/// [`ask`], for the servers of a command.
pub async fn entries(
    named: &ServerArguments,
    admin: &Admin,
    cluster: &ClusterArguments,
    caller: &Caller<'_>,
    right: rights::Right,
) -> Result<Vec<Entry>, Failure> {
    let Caller::Program(program) = caller else {
        return ask(&find(named, admin, cluster).await?, admin).await;
    };
    if program.amqp.iter().any(|server| !server.checks_rights) {
        rights::proven_on_cluster(admin, right, "the queues of JMS").await?;
    }
    ask(program.amqp, admin).await
}

fn entries_of(server: &Worker, destination: &Json) -> Vec<Entry> {
    let entry = |name: &str, kind, subscription: &Json| Entry {
        server: server.clone(),
        name: name.to_owned(),
        kind,
        destination: destination.clone(),
        subscription: subscription.clone(),
    };
    let (name, mut entries) = (text(destination, "name"), Vec::new());
    let (queues, subscriptions): (Vec<_>, Vec<_>) =
        items(destination, "subscriptions").iter().partition(|it| text(it, "kind") == "queue");
    entries.extend(queues.iter().map(|it| entry(name, "queue", it)));
    if queues.is_empty() || crate::workers::json::is(destination, "is_topic") {
        entries.push(entry(name, "topic", &Json::Null));
    }
    entries.extend(subscriptions.iter().map(|it| entry(text(it, "id"), "subscription", it)));
    entries
}

/// The entries with this name: a queue and a topic can have the same one.
pub fn named(mut entries: Vec<Entry>, name: &str) -> Result<Vec<Entry>, Failure> {
    entries.retain(|entry| entry.name == name);
    match entries.first() {
        None => Err(Failure::not_found(
            "jms",
            format!("there is no queue, topic or subscription {name}; milena jms list names them"),
        )),
        Some(first) if entries.iter().any(|it| it.server.url() != first.server.url()) => Err(Failure::usage(
            "jms",
            format!("several groups of servers have {name}: choose one with --amqp"),
        )),
        Some(_) => Ok(entries),
    }
}

impl Entry {
    /// Its item in a report.
    pub fn item(&self) -> Value {
        let of = |name| item(&self.destination, &[]).at(name).cloned().unwrap_or(Value::Null);
        let consumers = match self.kind {
            "topic" => count(&self.destination, "other_subscribers"),
            _ => items(&self.subscription, "consumers").len() as i64,
        };
        let mut fields = vec![
            ("name", self.name.as_str().into()),
            ("kind", self.kind.into()),
            ("destination", of("name")),
        ];
        fields.extend(["topic", "is_trimmed", "producers", "accepted"].map(|name| (name, of(name))));
        fields.extend([("consumer_count", consumers.into()), ("amqp", self.server.url().into())]);
        let absent = [
            "id",
            "selector",
            "backlog",
            "unacknowledged",
            "delivered",
            "acknowledged",
            "expired",
            "dead",
            "lost",
            "is_full",
            "why",
        ];
        fields.extend(
            absent
                .map(|name| (name, Value::Null))
                .into_iter()
                .chain([("consumers", Value::List(Vec::new()))])
                .filter(|_| self.kind == "topic"),
        );
        item(&self.subscription, &fields)
    }
}
