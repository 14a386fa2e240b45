//! The section `quotas`.

use std::collections::BTreeMap;

use client::admin::{Admin, Effect, QuotaEntity, QuotaFilter};
use terminal::failure::Failure;
use terminal::output::Value;

use crate::cluster_file::kind::{Kind, entry};
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::{Action, Phase, Plan, detail};
use crate::cluster_file::session::Session;
use crate::cluster_file::shape::{Field, Shape, any_of, optional, required};
use crate::quota::entity::entity_name;
use crate::quota::set::one_quota;

pub(super) const KIND: Kind = Kind {
    section: optional(
        "quotas",
        Shape::List(&Shape::Object(FIELDS)),
        "Quotas of users, client ids and IP addresses.",
    ),
    export: |session| Box::pin(export(session)),
    plan: |session, section, plan| Box::pin(compare(session, section, plan)),
};

#[rustfmt::skip]
const FIELDS: &[Field] = &[
    any_of("user", Shape::Text, "A user name, without User:."),
    any_of("userDefaults", Shape::True, "The default for users without their own quota."),
    any_of("clientId", Shape::Text, "A client id; with user or userDefaults, only for that user."),
    any_of("clientDefaults", Shape::True, "The default for client ids without their own quota."),
    any_of("ip", Shape::Name, "An IP address. It cannot be combined with a user or a client id."),
    any_of("ipDefaults", Shape::True, "The default for addresses without their own quota."),
    required("config", Shape::Map(&Shape::Text), "The quotas, such as producer_byte_rate: 1MB. See milena quota set --help."),
];

/// Kafka's type of entity, the field with its name, and the field for its default.
const PARTS: [(&str, &str, &str); 3] = [
    ("user", "user", "userDefaults"),
    ("client-id", "clientId", "clientDefaults"),
    ("ip", "ip", "ipDefaults"),
];

const ENTITIES_PER_REQUEST: usize = 500;

/// `None` removes a quota.
type Changes<'a> = Vec<(QuotaEntity, BTreeMap<String, Option<f64>>, &'a Node)>;

async fn read(admin: &Admin) -> Result<BTreeMap<QuotaEntity, BTreeMap<String, f64>>, Failure> {
    Ok(admin.describe_quotas(&BTreeMap::new(), QuotaFilter::Loose).await?.into_iter().collect())
}

async fn export(session: &Session) -> Result<Option<Value>, Failure> {
    let entries = read(&session.admin).await?.into_iter().map(|(entity, values)| {
        let part = |(kind, named, default): (&str, &'static str, &'static str)| {
            Some(entity.get(kind)?.as_deref().map_or((default, true.into()), |name| (named, name.into())))
        };
        let mut fields = Vec::from_iter(PARTS.into_iter().filter_map(part));
        fields
            .push(("config", Value::Object(values.into_iter().map(|(key, it)| (key, it.into())).collect())));
        entry(&fields)
    });
    Ok(Some(Value::List(entries.collect())))
}

fn entity_of(entry: &Node) -> Result<QuotaEntity, Failure> {
    let mut entity = QuotaEntity::new();
    for (kind, named, default) in PARTS {
        match (entry.text(named), entry.is(default)) {
            (Some(_), true) => return Err(entry.mistake(format!("{named} and {default} cannot be combined"))),
            (None, false) => {}
            (name, _) => drop(entity.insert(kind.to_owned(), name.map(str::to_owned))),
        }
    }
    Ok(entity)
}

async fn compare<'a>(session: &'a Session, section: &'a Node, plan: &mut Plan<'a>) -> Result<(), Failure> {
    let (admin, mut entries) = (&session.admin, BTreeMap::new());
    let mut present = read(admin).await?;
    let subject = |entity: &QuotaEntity| format!("quota of {}", entity_name(entity));
    for entry in section.as_items() {
        match entity_of(entry) {
            Ok(entity) if plan.is_first(entry, &subject(&entity)) => drop(entries.insert(entity, entry)),
            other => plan.mistakes.extend(other.err()),
        }
    }
    for entity in present.keys() {
        entries.entry(entity.clone()).or_insert(section);
    }
    let mut changes = Changes::new();
    for (entity, entry) in entries {
        let mut own = present.remove(&entity).unwrap_or_default();
        let (before, mut values) = (own.clone(), BTreeMap::new());
        for (key, node) in entry.members("config") {
            match one_quota(&format!("{key}={}", node.as_text().unwrap_or_default())) {
                Ok((key, value)) if own.remove(&key) != Some(value) => drop(values.insert(key, Some(value))),
                Ok(_) => {}
                Err(reason) => plan.reject(node.mistake(reason)),
            }
        }
        let others =
            own.into_keys().filter(|key| plan.prunes(&format!("{key} of {}", entity_name(&entity)), None));
        values.extend(others.map(|key| (key, None)));
        if values.is_empty() {
            continue;
        }
        let text = |value: Option<f64>| value.map(|it| it.to_string());
        let line = |(key, after): (&String, &Option<f64>)| {
            detail(key, text(before.get(key).copied()).as_deref(), text(*after).as_deref())
        };
        let action = match () {
            () if before.is_empty() => Action::Create,
            () if entry.members("config").is_empty() => Action::Delete,
            () => Action::Change,
        };
        plan.show(action, subject(&entity), values.iter().map(line).collect());
        changes.push((entity, values, entry));
    }
    plan.mistakes.extend(alter(admin, &changes, Effect::ValidateOnly).await.err());
    plan.step(Phase::Change, Box::pin(async move { alter(admin, &changes, Effect::Apply).await }));
    Ok(())
}

async fn alter(admin: &Admin, changes: &Changes<'_>, effect: Effect) -> Result<(), Failure> {
    let mut failures = Vec::new();
    for some in changes.chunks(ENTITIES_PER_REQUEST) {
        let request = some.iter().map(|(entity, values, _)| (entity.clone(), values.clone())).collect();
        let mut outcomes = admin.alter_quotas(&request, effect).await?;
        failures.extend(some.iter().filter_map(|it| Some(it.2.blame(outcomes.remove(&it.0)?.err()?))));
        failures.extend(outcomes.into_values().filter_map(Result::err).map(Failure::from));
    }
    Failure::of_all(failures)
}
