//! Which versions of the file a registry lacks, and in which order they can be added.

use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

use operations::workers::object;
use record_formats::registry::failure;
use registry_client::{Deletion, SchemaType, Setting};
use schemas::json::Json;
use terminal::failure::Failure;

use super::known_versions::{Subject, Versions, subject_of};
use super::registry::{Place, READWRITE, Registry, Version};
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::{Action, Phase, Plan, Task};
use crate::cluster_file::shape::{Field, POSITIVE, Shape, one_of, optional, required};
use crate::schema::file;

#[rustfmt::skip]
pub(super) const VERSION: &[Field] = &[
    one_of("schema", Shape::Name, "The text of the schema."),
    one_of("file", Shape::Name, "The file with the schema, relative to this file."),
    optional("type", Shape::Word(&["AVRO", "JSON", "PROTOBUF"]), "If omitted, a text is Avro, and the name or content of a file decides."),
    optional("version", POSITIVE, "The number of the version. It is required with an id."),
    optional("id", Shape::Integer(0, i32::MAX as i64), "The id in records. A version with an id is imported without a compatibility check. If omitted, the registry chooses the id."),
    optional("deleted", Shape::Flag, "The version is soft-deleted, and only decodes old records."),
    optional("references", Shape::List(&Shape::Object(REFERENCE)), "The schemas that this one uses."),
    optional("metadata", Shape::Map(&Shape::Any), "The metadata of the data contract."),
    optional("ruleSet", Shape::Map(&Shape::Any), "The rules of the data contract."),
];

const REFERENCE: &[Field] = &[
    required("name", Shape::Name, "The Avro type, the $ref or the import."),
    required("subject", Shape::Name, "Its subject."),
    required("version", POSITIVE, "Its version."),
];

pub(super) async fn compare<'a>(
    registry: &Rc<Registry>,
    subjects: &[Subject<'a>],
    plan: &mut Plan<'a>,
) -> Result<(), Failure> {
    let mut known = Versions::new(registry.versions().await?);
    let (mut queues, mut new, mut hidden) = (Vec::new(), Vec::new(), Vec::new());
    for subject in subjects {
        let read = |node| read(node).map(|version| (node, version)).map_err(|it| plan.reject(it)).ok();
        queues.push((subject, VecDeque::from_iter(subject.entry.items("versions").iter().filter_map(read))));
    }
    // Each round takes the versions whose references are known by then.
    let mut has_advanced = true;
    while std::mem::take(&mut has_advanced) {
        for (subject, queue) in &mut queues {
            while let Some((node, version)) =
                queue.pop_front_if(|it| known.missing(subject.name, &it.1).is_none())
            {
                has_advanced = true;
                match known.add(registry, subject, node, &version).await {
                    Ok((place, true)) => new.push((node, place, version)),
                    Ok((place, false)) if version.is_deleted => hidden.push(place),
                    Ok(_) => {}
                    Err(mistake) => plan.reject(mistake),
                }
            }
        }
        queues.retain(|(_, queue)| !queue.is_empty());
    }
    for (subject, queue) in queues {
        let (name, number) = known.missing(subject.name, &queue[0].1).expect("it would have been taken");
        let reason =
            format!("the reference to version {number} of {name} is in neither the registry nor the file");
        plan.reject(queue[0].0.at("references").mistake(reason));
    }
    // The registry must not choose an id that an import needs.
    new.sort_by_key(|(.., version)| version.id.is_none());
    let deleted = Vec::from_iter(new.iter().rev().filter(|it| it.2.is_deleted).map(|it| it.1.clone()));
    for (node, place, version) in new {
        plan.show(
            Action::Create,
            subject_of(&place),
            Vec::from_iter(version.id.map(|id| format!("id: {id}"))),
        );
        let registry = registry.clone();
        plan.step(
            Phase::Change,
            Box::pin(async move { registry.register(&place, &version).await.map_err(|it| node.blame(it)) }),
        );
    }
    deleted.into_iter().for_each(|place| plan.step(Phase::Change, delete(registry, place)));
    let unmanaged = BTreeSet::from_iter(
        subjects.iter().filter(|it| it.entry.get("versions").is_none()).map(|it| it.name),
    );
    let others =
        known.all.keys().filter(|it| !known.needed.contains(it) && !unmanaged.contains(it.0.as_str()));
    let mut others =
        Vec::from_iter(others.cloned().chain(hidden).filter(|place| !known.all[place].is_deleted));
    // A schema is newer than those that it refers to, and has to be deleted before them.
    others.sort_by_key(|place| std::cmp::Reverse(known.all[place].id));
    for place in others {
        let is_locked = match subjects.iter().find(|it| it.name == place.0) {
            _ if !plan.may_prune() => false,
            Some(subject) => subject.obstacle.is_some(),
            None => {
                registry.client.setting(Some(&place.0), Setting::Mode).await.map_err(failure)? != READWRITE
            }
        };
        if plan.prunes(
            &subject_of(&place),
            is_locked.then_some("not pruned, because their mode is not READWRITE"),
        ) {
            plan.show(Action::Delete, subject_of(&place), Vec::new());
            plan.step(Phase::Removal, delete(registry, place));
        }
    }
    Ok(())
}

fn delete<'a>(registry: &Rc<Registry>, (subject, number): Place) -> Task<'a, ()> {
    let (client, version) = (registry.client.clone(), Some(registry_client::Version::Number(number)));
    Box::pin(async move { client.delete(&subject, version, Deletion::Soft).await.map(drop).map_err(failure) })
}

fn read(node: &Node) -> Result<Version, Failure> {
    let given = node.text("type").map(SchemaType::named);
    let (schema_type, text) = match node.text("file") {
        Some(path) => file::read(&node.path(path), given)
            .map(|it| (it.schema_type, it.text))
            .map_err(|it| node.blame(it))?,
        None => (given.unwrap_or_default(), node.name("schema").to_owned()),
    };
    let reference = |it: &Node| {
        let [name, subject] = ["name", "subject"].map(|key| (key, it.name(key).into()));
        object(&[name, subject, ("version", it.at("version").as_json())])
    };
    let references = Json::Array(node.items("references").iter().map(reference).collect());
    let mut members = vec![
        ("schemaType", schema_type.name().into()),
        ("schema", text.as_str().into()),
        ("references", references),
    ];
    members
        .extend(["metadata", "ruleSet"].into_iter().filter_map(|key| Some((key, node.get(key)?.as_json()))));
    Ok(Version { id: node.number("id"), is_deleted: node.is("deleted"), json: object(&members) })
}
