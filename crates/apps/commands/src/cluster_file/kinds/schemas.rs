//! The section `schemas`: subjects with their settings. `schema_versions` compares their versions.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use operations::workers::json::member;
use operations::workers::{items, text};
use record_formats::registry::failure;
use registry_client::{Setting, in_context_of};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::Value;

use super::known_versions::Subject;
use super::registry::{Config, LEVEL, READWRITE, Registry, Version};
use super::schema_versions::{self, VERSION};
use crate::cluster_file::kind::{Kind, entry, flag, is_same_json, value_of};
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::{Action, Phase, Plan, detail};
use crate::cluster_file::session::Session;
use crate::cluster_file::shape::{Field, Shape, one_of, optional};

pub(super) const KIND: Kind = Kind {
    section: optional(
        "schemas",
        Shape::List(&Shape::Object(FIELDS)),
        "The subjects of the schema registry. Pruning only soft-deletes versions, so their records stay readable.",
    ),
    export: |session| Box::pin(export(session)),
    plan: |session, section, plan| Box::pin(compare(session, section, plan)),
};

#[rustfmt::skip]
const FIELDS: &[Field] = &[
    one_of("subject", Shape::Name, "A subject, such as orders-value, or a context, such as :.lab:."),
    one_of("global", Shape::True, "This entry has the defaults of the registry."),
    optional(LEVEL, Shape::Word(&["BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE", "NONE"]), "Which schemas may follow each other."),
    optional("mode", Shape::Word(&[READWRITE, "READONLY", "READONLY_OVERRIDE", "IMPORT"]), "Which changes the registry accepts. A mode other than READWRITE is set last."),
    optional("config", Shape::Map(&Shape::Any), "Other fields of the registry's /config, such as compatibilityPolicy, normalize or alias."),
    optional("versions", Shape::List(&Shape::Object(VERSION)), "The versions, oldest first. If omitted, they are unchanged."),
];

async fn open(session: &Session) -> Result<Option<Registry>, Failure> {
    session.registry().await?.map(|found| Registry::new(found, session.cluster.timeout)).transpose()
}

async fn export(session: &Session) -> Result<Option<Value>, Failure> {
    let Some(registry) = open(session).await? else { return Ok(None) };
    // The permissions on a topic also decide who sees its subjects.
    Session::expect_all_topics(&session.admin).await?;
    let mut subjects = BTreeMap::<Option<String>, Vec<Value>>::from([(None, Vec::new())]);
    for ((subject, number), version) in registry.versions().await? {
        subjects.entry(Some(in_context_of(&subject, "")).filter(|context| !context.is_empty())).or_default();
        subjects.entry(Some(subject)).or_default().push(exported(number, &version));
    }
    let mut entries = Vec::new();
    for (subject, versions) in subjects {
        let subject = subject.as_deref();
        let (mut config, mode) = (registry.config(subject).await?, registry.mode(subject).await?);
        if versions.is_empty() && config.is_empty() && mode.is_none() {
            continue;
        }
        entries.push(entry(&[
            ("subject", subject.into()),
            ("global", flag(subject.is_none())),
            (LEVEL, config.remove(LEVEL).as_ref().map(value_of).into()),
            ("mode", mode.filter(|mode| subject.is_some() || mode != READWRITE).into()),
            ("config", value_of(&Json::Object(config.into_iter().collect()))),
            ("versions", (!versions.is_empty()).then_some(Value::List(versions)).into()),
        ]));
    }
    Ok(Some(Value::List(entries)))
}

fn exported(number: i32, version: &Version) -> Value {
    let reference = |it| entry(&["name", "subject", "version"].map(|key| (key, value_of(member(it, key)))));
    let references = Vec::from_iter(items(&version.json, "references").iter().map(reference));
    entry(&[
        ("version", number.into()),
        ("id", version.id.into()),
        ("deleted", flag(version.is_deleted)),
        ("type", version.schema_type().name().into()),
        ("schema", text(&version.json, "schema").into()),
        ("references", (!references.is_empty()).then_some(Value::List(references)).into()),
        ("metadata", value_of(member(&version.json, "metadata"))),
        ("ruleSet", value_of(member(&version.json, "ruleSet"))),
    ])
}

async fn compare<'a>(session: &'a Session, section: &'a Node, plan: &mut Plan<'a>) -> Result<(), Failure> {
    let Some(registry) = open(session).await?.map(Rc::new) else {
        if !section.as_items().is_empty() {
            plan.reject(
                section.mistake("the cluster has no schema registry: start one, or name it with --registry"),
            );
        }
        return Ok(());
    };
    let global = section.as_items().iter().find(|it| it.is("global"));
    let mut subjects = Vec::new();
    // The default mode may have to become READWRITE before a subject can change.
    for entry in global
        .into_iter()
        .chain(section.as_items().iter().filter(|it| global.is_none_or(|global| !std::ptr::eq(*it, global))))
    {
        let name = entry.text("subject");
        if !plan.is_first(entry, &subject_of(name)) {
            continue;
        }
        let (present, own_mode) = (registry.config(name).await?, registry.mode(name).await?);
        let mode = registry.client.setting(name, Setting::Mode).await.map_err(failure)?;
        let opening =
            entry.text("mode").or(global.and_then(|it| it.text("mode")).filter(|_| own_mode.is_none()));
        let obstacle = (mode.starts_with("READONLY") && opening != Some(READWRITE))
            .then(|| format!("{} has the mode {mode}: set mode: READWRITE to change it", subject_of(name)));
        let mut config = compare_settings(&registry, entry, (present, own_mode), obstacle.as_deref(), plan);
        for (key, value) in global.map(wanted_config).unwrap_or_default() {
            config.entry(key).or_insert(value);
        }
        match name {
            Some(name) => subjects.push(Subject { name, entry, config, obstacle }),
            None if entry.get("versions").is_some() => {
                plan.reject(entry.mistake("only a subject has versions"))
            }
            None => {}
        }
    }
    schema_versions::compare(&registry, &subjects, plan).await
}

fn subject_of(name: Option<&str>) -> String {
    name.map_or("the registry".to_owned(), |name| format!("subject {name}"))
}

fn wanted_config(entry: &Node) -> Config {
    let others = entry.members("config").iter().map(|(key, value)| (key.clone(), value.as_json()));
    others.chain(entry.text(LEVEL).map(|level| (LEVEL.to_owned(), level.into()))).collect()
}

/// Plans the config and the mode of an entry. Returns its own config after the plan.
fn compare_settings<'a>(
    registry: &Rc<Registry>,
    entry: &'a Node,
    (present, own_mode): (Config, Option<String>),
    obstacle: Option<&str>,
    plan: &mut Plan<'a>,
) -> Config {
    let (name, mut config, mut details) = (entry.text("subject"), wanted_config(entry), Vec::new());
    let (subject, mut replaces) = (subject_of(name), false);
    let shown =
        |json: Option<&Json>| json.map(|it| it.as_str().map_or_else(|| it.to_string(), str::to_owned));
    for key in BTreeSet::from_iter(config.keys().chain(present.keys()).cloned()) {
        let (before, after) = (present.get(&key), config.get(&key));
        match after {
            Some(after) if is_same_json(before.unwrap_or(&Json::Null), after) => {}
            None if name.is_none() || !plan.prunes(&format!("{key} of {subject}"), None) => {
                config.extend(before.map(|value| (key, value.clone())));
            }
            _ => {
                replaces |= after.is_none();
                details.push(detail(&key, shown(before).as_deref(), shown(after).as_deref()));
            }
        }
    }
    let new_config = (!details.is_empty()).then(|| config.clone());
    if let Some(obstacle) = obstacle.filter(|_| new_config.is_some()) {
        plan.reject(entry.mistake(obstacle));
    }
    let mode = entry.text("mode");
    let is_pruned = |plan: &mut Plan<'_>| name.is_some() && plan.prunes(&format!("mode of {subject}"), None);
    if mode != own_mode.as_deref() && (mode.is_some() || is_pruned(plan)) {
        details.push(detail("mode", own_mode.as_deref(), mode));
        let (registry, phase) =
            (registry.clone(), if mode == Some(READWRITE) { Phase::Change } else { Phase::Last });
        plan.step(
            phase,
            Box::pin(async move { registry.set_mode(name, mode).await.map_err(|it| entry.blame(it)) }),
        );
    }
    if let Some(config) = new_config {
        let registry = registry.clone();
        // A request can only add keys, or remove all of them.
        let set = async move {
            if replaces {
                registry.client.set(name, Setting::Compatibility, None).await.map_err(failure)?;
            }
            if config.is_empty() { Ok(()) } else { registry.set_config(name, config).await }
        };
        plan.step(Phase::Change, Box::pin(async move { set.await.map_err(|it| entry.blame(it)) }));
    }
    plan.show(Action::Change, subject, details);
    config
}
