//! The section `settings`: the dynamic settings of brokers, groups and subscriptions to client metrics.

use std::collections::BTreeMap;

use client::admin::{Admin, ConfigResource, Effect, FencedBrokers, ResourceType};
use config::{KnownKey, NodeKey};
use operations::arguments::resource::ResourceArgument;
use terminal::failure::Failure;
use terminal::output::Value;

use crate::cluster_file::configs;
use crate::cluster_file::kind::{Kind, entry};
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::{Action, Phase, Plan};
use crate::cluster_file::session::{Session, warn};
use crate::cluster_file::shape::{Field, Shape, one_of, optional, required};
use crate::config::resource::expect_broker;

pub(super) const KIND: Kind = Kind {
    section: optional(
        "settings",
        Shape::List(&Shape::Object(FIELDS)),
        "Dynamic settings, as milena config set changes them. The settings in a node's own file are not included.",
    ),
    export: |session| Box::pin(export(session)),
    plan: |session, section, plan| Box::pin(compare(session, section, plan)),
};

const FIELDS: &[Field] = &[
    one_of("broker", Shape::Name, "The id of a broker, or all for the defaults of all brokers."),
    one_of("group", Shape::Name, "A group, which need not exist."),
    one_of("clientMetrics", Shape::Name, "A subscription to client metrics."),
    required("config", Shape::Map(&Shape::Setting), "The settings. A sensitive one must be a reference."),
];

const RESOURCES: [(&str, ResourceArgument, ResourceType); 3] = [
    ("broker", ResourceArgument::Broker, ResourceType::Broker),
    ("group", ResourceArgument::Group, ResourceType::Group),
    ("clientMetrics", ResourceArgument::ClientMetrics, ResourceType::ClientMetrics),
];

/// Everything that can have settings. A broker that is down is included, because only it can report its settings.
async fn resources(admin: &Admin) -> Result<Vec<ConfigResource>, Failure> {
    let cluster = match admin.describe_cluster(FencedBrokers::Included).await.map_err(Failure::from) {
        Err(failure) if failure.is_unsupported() => admin.describe_cluster(FencedBrokers::Excluded).await?,
        cluster => cluster?,
    };
    let brokers = [String::new()].into_iter().chain(cluster.nodes.iter().map(|node| node.id.to_string()));
    let mut all = Vec::from_iter(brokers.map(|id| ConfigResource::new(ResourceType::Broker, id)));
    for kind in [ResourceType::Group, ResourceType::ClientMetrics] {
        match admin.list_config_resources(&[kind]).await.map_err(Failure::from) {
            Err(failure) if failure.is_unsupported() => {
                warn(format!("these brokers are too old to list the settings of the type {}", kind.name()));
            }
            listed => all.extend(listed?),
        }
    }
    Ok(all)
}

async fn export(session: &Session) -> Result<Option<Value>, Failure> {
    let mut entries = Vec::new();
    for (resource, settings) in configs::read(&session.admin, &resources(&session.admin).await?).await? {
        let config = configs::export(session, &resource, &settings?);
        let field = RESOURCES.iter().find(|it| it.2 == resource.resource_type).map_or("", |it| it.0);
        if config.keys().next().is_some() {
            let name = if resource.name.is_empty() { "all" } else { &resource.name };
            entries.push(entry(&[(field, name.into()), ("config", config)]));
        }
    }
    Ok(Some(Value::List(entries)))
}

async fn compare<'a>(session: &'a Session, section: &'a Node, plan: &mut Plan<'a>) -> Result<(), Failure> {
    let (admin, mut entries) = (&session.admin, BTreeMap::new());
    for entry in section.as_items() {
        let Some(named) = RESOURCES.iter().find_map(|it| Some(it.1.named(entry.text(it.0)?))) else {
            continue;
        };
        let Some(resource) = plan.checked(entry, named) else { continue };
        if plan.is_first(entry, &configs::subject(&resource))
            && plan.checked(entry, expect_broker(admin, &resource).await).is_some()
        {
            entries.insert(resource, entry);
        }
    }
    if plan.may_prune() {
        for resource in resources(admin).await? {
            entries.entry(resource).or_insert(section);
        }
    }
    let mut changes = Vec::new();
    for (resource, present) in configs::read(admin, &Vec::from_iter(entries.keys().cloned())).await? {
        let (entry, is_broker) = (entries[&resource], resource.resource_type == ResourceType::Broker);
        let Some(present) = plan.checked(entry, present.map_err(Failure::from)) else { continue };
        let difference = configs::compare(plan, &resource, (entry.members("config"), &present), protection);
        // Brokers accept any key, because it may belong to a plugin.
        for (key, node) in
            entry.members("config").iter().filter(|it| is_broker && NodeKey::of_broker(&it.0).is_none())
        {
            if let Some(meant) = KnownKey::nearest(key) {
                warn(format!("{}: brokers have no setting {key}; did you mean {meant}?", node.place()));
            }
        }
        plan.show(Action::Change, configs::subject(&resource), difference.details);
        changes.push((resource, difference.changes));
    }
    plan.config_changes.extend(changes.iter().cloned());
    let send = async move |effect| {
        let rejected = configs::alter(admin, changes.clone(), effect).await?.into_iter();
        Failure::of_all(rejected.map(|(resource, failure)| entries[&resource].blame(failure)))
    };
    plan.mistakes.extend(send(Effect::ValidateOnly).await.err());
    plan.step(Phase::Change, Box::pin(async move { send(Effect::Apply).await }));
    Ok(())
}

fn protection(key: &str) -> Option<&'static str> {
    let is_of_listeners = ["listener", "advertised.", "ssl.", "sasl."].iter().any(|it| key.starts_with(it));
    match key {
        _ if is_of_listeners => {
            Some("not pruned, because connections depend on them (use milena config unset)")
        }
        "min.insync.replicas" => Some("not pruned, because the controller needs a value"),
        _ if key.ends_with(".replication.throttled.rate") => Some("not pruned, because a move may use them"),
        _ => None,
    }
}
